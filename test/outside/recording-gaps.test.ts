/** An outside call that the recording has no answer for. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { useFolder } from '../runtime-node/tester/programs/support.js';
import { MAIN, projectIn } from './project.js';

vi.setConfig({ testTimeout: 900_000 });
const folder = useFolder();

/** @param checks more fields of the system. */
function swept(routes: string, paths: readonly string[], checks = '') {
  const { cwd, node, serve, write } = projectIn(folder, [
    { outside: 'api', route: 'GET /known', body: {} },
    ...paths.map((path) => ({ method: 'POST', path })),
  ]);
  const system = readFileSync(join(cwd, 'wavetank.system.mjs'), 'utf8')
    .replace(/httpService\(.*/, "recordedService('requests.jsonl', 'api', { faults: [] }),")
    .replace('httpService', 'recordedService')
    .replace('clients: 1', "clients: 1, notReplayed: { 'POST /c': 'its call was not recorded' }")
    .replace("name: 'shop',", `name: 'shop', ${checks}`);
  write('wavetank.system.mjs', system);
  serve(`serve({ ${routes} });`);
  return node([MAIN, 'sim', '--seeds', '1', '--jobs', '1', '--shrink-seconds', '0']);
}

const COUNT = "(await q('update a set n = n + 1 returning n'))[0].n";

it('costs only its trials, and the verdict counts them', () => {
  // The second request would be half done with the answer that is made up for it.
  const { status, text } = swept(
    `async 'POST /a'() { await tx(async (q) => { if (${COUNT} > 1 && !(await fetch('http://api/second')).ok) throw 502; }); },
    'POST /b': () => q('update c set n = 1'),
    async 'POST /c'() { await fetch('http://api/other/7'); await q('update c set n = 2'); }`,
    ['/a', '/b', '/c'],
  );

  expect(text).toMatch(/^valid: .*replayed 2 of 3 .*discarded \d+ trials with an outside call that was not/m);
  expect(text).toContain('POST /c (it calls api GET /other/:id, which was not recorded');
  expect(text).toContain('not compared: POST /a, because it calls api GET /second');
  expect(status).toBe(0);
});

it('makes a seed unknown if that fails afterwards', () => {
  const { text } = swept(
    `async 'POST /a'() { if (${COUNT} > 4 && !(await fetch('http://api/late')).ok) throw 502; }`,
    ['/a'],
    "always: { 'no bad gateway': ({ exchanges }) => exchanges.every(({ status }) => status !== 502) },",
  );

  expect(text).toMatch(/^unknown: /m);
  expect(text).toContain('GET /late was not recorded');
});
