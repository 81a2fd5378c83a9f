import { expect, it } from 'vitest';
import { systemText } from '../../../../runtime-node/tester/init/files.js';
import { guessWithRequests } from '../../../../runtime-node/tester/init/as-tested.js';
import { readProject } from '../../../../runtime-node/tester/init/project.js';
import { withinLimits } from '../../../../runtime-node/tester/init/request-files.js';
import { gatherRequests, testCommandsOf } from '../../../../runtime-node/tester/init/requests.js';
import { MAX_REQUESTS } from '../../../../runtime-node/tester/requests/format.js';
import { writeProject, type Files } from '../programs/projects.js';

const project = (scripts: object, files: Files = {}) =>
  readProject(writeProject({ 'package.json': JSON.stringify({ scripts }), 'server.js': '', ...files }));

it('no test runs unless the user asks', async () => {
  const tests = project({ test: 'exit 1' });
  const questions: string[] = [];
  const refuse = (question: string) => Promise.resolve(questions.push(question) < 0);

  expect(await gatherRequests(tests, {}, undefined)).toBeUndefined();
  expect(await gatherRequests(tests, { record: false }, refuse)).toBeUndefined();
  expect(await gatherRequests(tests, {}, refuse)).toBeUndefined();
  expect(questions).toEqual([
    expect.stringMatching(/`npm test`.*only a database on this computer.*test data and tokens/s),
  ]);
});

it('init records the scripts that can have HTTP tests, each once', async () => {
  const scripts = {
    test: 'npm run test:api',
    'test:api': 'jest',
    'test:integration': 'jest',
    'test:e2e': 'playwright test',
    'test:watch': 'jest',
  };

  expect(testCommandsOf(project(scripts))).toEqual([
    { command: 'npm test', isExpected: true },
    { command: 'npm run test:integration', isExpected: false },
  ]);
  await expect(gatherRequests(project({}), { record: true }, undefined)).rejects.toThrow('--test-command');
});

it('a recording that is too long keeps its beginning, and says so', () => {
  const lines = Array.from({ length: MAX_REQUESTS + 2 }, () => ({ path: '/' }));

  const kept = withinLimits({ source: '', lines, settings: {}, notes: [] });

  expect([kept.lines.length, kept.notes]).toEqual([
    MAX_REQUESTS,
    [expect.stringContaining('the last 2 requests')],
  ]);
});

it("the system file takes the tests' secret from the recording, and not the start script's", () => {
  const service = project({ start: 'JWT_SECRET=dev MODE=a node server.js' });

  const text = systemText(guessWithRequests(service, {}, { sequences: [] }, { JWT_SECRET: 'test' }));

  expect(text).toContain("env: { ...recordedEnv(recorded), MODE: 'a', PORT: '3000' }");
});

it('the system file reads a private prefix from its variable', () => {
  const guess = guessWithRequests(
    project({}),
    {},
    { sequences: [], envFrom: { DOOR: '.env' } },
    { DOOR: 'sesame' },
  );

  const text = systemText({ ...guess, path: '/sesame', prefix: { '*': '/sesame/v1', 'GET /a/sesame': '' } });

  expect(text).toContain("'*': '/' + recordedEnv(recorded)['DOOR'] + '/v1',");
  expect(text).not.toContain('sesame');
});

it('on a terminal, a script that nobody has named needs a yes', async () => {
  const questions: unknown[] = [];
  const refuse = (...question: unknown[]) => Promise.resolve(questions.push(question) < 0);

  const gathered = await gatherRequests(project({ 'test-e2e': 'exit 1' }), { record: true }, refuse);

  expect([gathered?.source, questions]).toEqual(['', [[expect.stringContaining('npm run test-e2e'), false]]]);
});
