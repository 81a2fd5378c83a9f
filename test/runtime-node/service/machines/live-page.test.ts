import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';

import { failuresIn } from '../../../../runtime-node/service/machines/live-views.js';
import { serveMachine, type MachineServerOptions } from '../../../../runtime-node/service/machines/server.js';
import {
  createMachine,
  defineReplicated,
  defineSystem,
  type Actor,
} from '../../../../runtime-node/wavetank.js';
import type { LiveReport } from '../../../../sim/live/report.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { ANY_PORT, loneOptions } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { fetchAs, writeFiles } from '../security/secure-node.js';

const USERS = {
  admin: ['*'],
  asker: ['machine:ask'],
  monitor: ['monitoring:read'],
  both: ['machine:ask', 'monitoring:read'],
};

const NOTES = {
  name: 'notes',
  initial: { note: '' },
  apply(state: { note: string }, note: string) {
    if (note.endsWith('!')) throw new Error(note);
    state.note = note;
  },
  reads: { note: ({ note }: { note: string }) => note },
  commands: fc.string(),
};
const notes = defineReplicated(NOTES);

const echo: Actor<object, never, number, number> = {
  initial: {},
  request: (_own, request, token, { reply }) => reply(token, request),
};
const echoes = defineSystem({
  name: 'echoes',
  settings: () => ({}),
  paceMs: () => 100,
  roles: { server: { count: 1, machine: () => createMachine({ actors: { echo } }) } },
  leads: { server: () => true },
  clients: { ask: () => 1, settles: (answer: number) => answer > 0 },
  properties: () => [],
});

async function start(system: unknown, more: Partial<MachineServerOptions> = {}) {
  const folder = await temporaryFolder();
  const file = join(folder, 'page.html');
  writeFileSync(file, '<meta name="wavetank-source" content="">');
  const { partitions: _partitions, tuning: _tuning, ...options } = loneOptions(folder);
  const server = await serveMachine(system as AnySystem, {
    ...options,
    security: await writeFiles(folder, USERS),
    // `serve` gives this option, which is not public.
    ...{ page: { address: ANY_PORT, file } },
    ...more,
  });
  onTestFinished(server.stop);
  const api = `https://127.0.0.1:${server.clientAddress.port}/`;
  const page = (server as { pageUrl?: string }).pageUrl ?? '';
  await expect.poll(async () => (await fetchAs(undefined, 'GET', `${api}readyz`)).status).toBe(200);
  return {
    api,
    page,
    accessFile: join(folder, 'access.json'),
    ask: (request: unknown) => fetchAs('asker', 'POST', `${api}v1/ask`, request),
    report: async () => JSON.parse((await fetchAs('monitor', 'GET', `${page}live.json`)).body) as LiveReport,
  };
}

it('the page of a replicated service counts served and refused requests apart, and has none of their data', async () => {
  const { api, ask, report } = await start(notes);

  for (const request of [{ command: 'SECRET!' }, { read: 'note' }, { read: 'SECRET' }, { SECRET: 1 }])
    await ask(request);
  await fetchAs('monitor', 'POST', `${api}v1/ask`, { command: 'SECRET' });
  const live = await report();

  expect(live).toMatchObject({
    system: { type: 'replicated', name: 'notes', reads: ['note'] },
    members: [{ node: 1, status: 'voter', isReachable: true }],
    partitions: [{ leader: 1, replicas: [1] }],
    latencies: [{ operation: 'read note' }],
    failures: [
      { operation: 'any', code: 'invalidInput' },
      { operation: 'any', code: 'permissionDenied' },
      { operation: 'command', code: 'handlerFailed' },
      { operation: 'read', code: 'invalidInput' },
    ],
  });
  expect(JSON.stringify(live)).not.toContain('SECRET');
  expect((await fetchAs('monitor', 'GET', `${api}metrics`)).body).toContain(
    'wavetank_request_duration_seconds_count{result="served"} 1\n',
  );
});

it('each command of a batch is counted by its own outcome', () => {
  const outcomes = [{ type: 'Done' }, { type: 'Refused', code: 'limitReached', reason: '' }] as const;

  expect(failuresIn({ type: 'Batch', outcomes, index: 1, leader: 1 }, 2)).toEqual([
    undefined,
    'limitReached',
  ]);
  expect(failuresIn({ type: 'Retry', reason: '', isOutcomeUnknown: false }, 2)).toEqual([
    'unavailable',
    'unavailable',
  ]);
});

it('the page needs monitoring:read, a read on it also machine:ask, and it takes nothing else', async () => {
  const { page, ask } = await start(notes);
  const post = (user: string | undefined, body: object, headers = {}) =>
    fetchAs(user, 'POST', `${page}v1/ask`, body, headers);
  const read = { read: 'note' };
  await ask({ command: 'SECRET' });

  for (const path of ['', 'live.json', 'history.json']) {
    const answers = await Promise.all(
      [undefined, 'asker', 'monitor'].map((user) => fetchAs(user, 'GET', page + path)),
    );
    expect(answers.map(({ status }) => status)).toEqual([401, 403, 200]);
  }
  const refused = [
    await post(undefined, read),
    await post('monitor', read),
    await post('asker', read),
    await post('both', read, { origin: 'https://other.test' }),
    await post('both', { command: 'changed' }),
    await post('both', { ...read, seen: '' }),
    await post('both', { ...read, command: 'changed' }),
    await fetchAs('both', 'GET', `${page}metrics`),
  ];
  expect(refused.map(({ status }) => status)).toEqual([401, 403, 403, 403, 403, 403, 400, 404]);
  expect(JSON.parse((await post('both', read)).body)).toMatchObject({ value: 'SECRET' });
});

it('a page that the network can reach without authentication is refused', async () => {
  const open = { security: {}, page: { address: { host: '0.0.0.0', port: 0 } } };

  await expect(start(notes, open)).rejects.toThrow('the page port 0.0.0.0:0 without authentication');
});

it('the page has the warnings of the status, and one about security hides no other', async () => {
  const { api, accessFile, ask, report } = await start(defineReplicated({ ...NOTES, maxBytes: 1_000 }));
  const warnings = async () =>
    (JSON.parse((await fetchAs('monitor', 'GET', `${api}v1/status`)).body) as { warnings: string[] })
      .warnings;

  await ask({ command: 'x'.repeat(900) });
  writeFileSync(accessFile, 'no JSON');
  await fetchAs('admin', 'POST', `${api}v1/access/reload`);

  const expected = [expect.stringContaining('access.json'), expect.stringContaining('(maxBytes)')];
  expect(await warnings()).toEqual(expect.arrayContaining(expected));
  expect((await report()).notices.map(({ text }) => text)).toEqual(expect.arrayContaining(expected));
});

it("the page of a user's machine has its roles, counts answers that are not final apart, and takes no request", async () => {
  const { page, ask, report } = await start(echoes);

  await ask(0);

  expect(await report()).toMatchObject({
    system: { type: 'machine', name: 'echoes', isLeader: true },
    members: [{ node: 1, kind: 'server', isReachable: true }],
    latencies: [],
    failures: [{ operation: 'request', code: 'notFinal' }],
  });
  expect((await fetchAs('both', 'POST', `${page}v1/ask`, 1)).status).toBe(405);
});
