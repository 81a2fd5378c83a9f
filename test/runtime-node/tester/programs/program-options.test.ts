import { expect, it } from 'vitest';
import type { ProgramOptions } from '../../../../runtime-node/processes/index.js';
import { useFolder } from './support.js';

const folder = useFolder();

it.each<[unknown, string]>([
  [{ argv: '--port 80' }, `argv is '--port 80', but must be a list`],
  [{ faults: 'kill' }, `faults is 'kill', but must be a list`],
  [{ env: 'PORT=80' }, `env is 'PORT=80', but must have variables by name`],
  [{ env: ['PORT=80'] }, 'must have variables by name'],
  [{ files: { 'a.json': { b: 1 } } }, 'must have a text or bytes for each path'],
  [{ files: ['a.json'] }, 'must have a text or bytes for each path'],
])('a program refuses the options %j, also in `with`', async (given, problem) => {
  const options = given as ProgramOptions;
  const plain = await folder.program('');

  await expect(folder.program('', options)).rejects.toThrow(problem);
  expect(() => plain.with(options)).toThrow(problem);
});
