import { join } from 'node:path';
import { expect, it } from 'vitest';
import { assemble } from '../../../../../runtime-node/tester/requests/recording/assemble.js';
import { MOST } from '../../../../../runtime-node/tester/requests/recording/preload/stubs.js';
import { runTests } from '../../../../../runtime-node/tester/requests/recording/run-tests.js';
import { writeProject } from '../../programs/projects.js';
import { ROOT } from '../../programs/support.js';

/** As in Hapi, the injected response does not know its request. */
const testWith = (tool: string) => `test('login', async () => {
  ${tool}.spyOn(auth.api, 'get').mockResolvedValueOnce({ at: new Date(0) }).mockReturnValueOnce('x'.repeat(${MOST.resultChars}));
  for (const url of ['/small', '/large']) {
    Object.assign(new (require('stream').Readable)(), { method: 'GET', url, headers: {} });
    const response = new (require('http').ServerResponse)({ method: 'GET' });
    response.assignSocket(new (require('stream').PassThrough)());
    await auth.api.get();
    response.end();
  }
}, 600_000);`;

it.each([
  [
    'jest/bin/jest.js -i --transform={}',
    'exports.api',
    `const auth = require('./auth.js'); ${testWith('jest')}`,
  ],
  [
    'vitest/vitest.mjs run --globals',
    'export const api',
    `import * as auth from './auth.js'; ${testWith('vi')}`,
  ],
])(
  'an injected request keeps the result of a spy of %s, unless that is large',
  async (runner, exported, test) => {
    const folder = writeProject({ 'auth.js': `${exported} = { get() {} };`, 'a.test.js': test });

    const { threads } = await runTests(folder, `node ${join(ROOT, 'node_modules', runner)}`, 'ignore');

    expect(assemble(folder, threads).lines.flatMap((line) => ('path' in line ? [line.stubs] : []))).toEqual([
      { './auth.js#api.get': { type: 'resolves', value: { at: { $date: '1970-01-01T00:00:00.000Z' } } } },
      undefined,
    ]);
  },
  600_000,
);
