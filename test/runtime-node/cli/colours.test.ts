import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';

const MODULE = new URL('../../../dist/runtime-node/adapter/support/colours.js', import.meta.url).href;

it.each([
  [{}, 'no'],
  [{ CI: 'true' }, 'no'],
  [{ FORCE_COLOR: '0' }, 'no'],
  [{ FORCE_COLOR: '1', NO_COLOR: '1' }, 'no'],
  [{ FORCE_COLOR: '1' }, '\x1b[31mno\x1b[39m'],
])('output into a pipe has colours only when they are forced: %j', (env, expected) => {
  const program = `import('${MODULE}').then(({ pc }) => process.stdout.write(pc.red('no')))`;

  expect(execFileSync(process.execPath, ['-e', program], { env, encoding: 'utf8' })).toBe(expected);
});
