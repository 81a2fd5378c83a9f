import { expect, it } from 'vitest';
import { guessProject } from '../../runtime-node/tester/init/guess.js';
import { readProject } from '../../runtime-node/tester/init/project.js';
import { runCalm } from '../../runtime-node/tester/init/trial/calm-run.js';
import { writeProject, type Files } from '../runtime-node/tester/programs/projects.js';

function evidenceOf(files: Files) {
  const folder = writeProject({
    'server.cjs': "require('http').createServer((_, answer) => answer.end()).listen(3000);",
    ...files,
  });
  return runCalm(folder, guessProject(readProject(folder, 'server.cjs'), {}), {
    isWhole: false,
    prefixes: [],
  });
}

it('the words in the error of a schema do not make Postgres seem missing', async () => {
  const { isOfSchema, lacksServer } = await evidenceOf({
    '.env': 'DATABASE_URL=postgres://localhost/a',
    'schema.sql': "do $$ begin raise 'it finds no tenant'; end $$;",
  });

  expect([isOfSchema, lacksServer]).toEqual([true, undefined]);
});

it('a worker that ends fails the trial', async () => {
  const { failure } = await evidenceOf({ Procfile: 'worker: node once.cjs', 'once.cjs': '' });

  expect(failure).toBe('the host "worker" ends with exit code 0');
});

it("the failure has the message of the service's last error, and none of its fields", async () => {
  const { failure } = await evidenceOf({
    'server.cjs': `console.error(Object.assign(new Error('no column'), { severity: 'ERROR' })); process.exit(1);`,
  });

  expect(failure).toBe('the service ends with exit code 1, after "Error: no column"');
});
