/** Uses the timers, effects and watches of a replicated service, a named idempotency key, and its checks. */

import { mkdtempSync } from 'node:fs';
import fc from 'fast-check';
import {
  defineEffect,
  defineReplicated,
  startReplicated,
  type CommandContext,
  type ReplicatedDefinition,
  type Result,
} from 'wavetank';
import { createReplicatedClient } from 'wavetank/client';
import { check } from 'wavetank/test';

const page = defineEffect({
  name: 'page',
  timeoutMs: 120_000,
  idempotencyKey: { from: (host: string) => `page-${host}` },
  run: async (_: string, { key }) => key,
  fake: { initial: { pages: 0 }, receive: (fake, _, key) => ((fake.pages += 1), key) },
});

type Command = { type: 'Beat' | 'Silent'; host: string } | { type: 'Paged'; result: Result<string> };
type Alarm = { pages: string[]; sender: string };

function apply(alarm: Alarm, command: Command, { after, call, caller }: CommandContext<Command>): void {
  if (command.type === 'Beat') {
    alarm.sender = caller?.user ?? 'nobody';
    after(10, { ...command, type: 'Silent' }, command.host);
  }
  if (command.type === 'Silent') call(page, command.host, { type: 'Paged' });
  if (command.type === 'Paged' && command.result.ok) alarm.pages = [command.result.value];
}

const reads = { all: ({ pages, sender }: Alarm) => [...pages, sender] };
const definition: ReplicatedDefinition<Alarm, Command, void, typeof reads> = {
  name: 'alarm',
  initial: { pages: [], sender: '' },
  effects: [page],
  idempotencyKeyMs: 60_000,
  apply,
  reads,
  commands: fc.record({ type: fc.constant('Beat' as const), host: fc.constant('web') }),
  callers: fc.constant({ user: 'ada' }),
  always: { 'only the last page is kept': ({ pages }) => pages.length <= 1 },
  eventually: { 'a silent host is paged': ({ pages, sender }) => sender === '' || pages.length === 1 },
  atEnd: { 'the service got each page': ({ pages }, { fake }) => fake(page).pages >= pages.length },
};
const system = defineReplicated(definition);
await check(system, { seeds: 1 });

const double: Pick<CommandContext<Command>, 'now'> = { now: 0 };
const remote = createReplicatedClient<typeof system>({ endpoints: ['http://127.0.0.1:1'], version: 1 });
await remote.close();

const alarm = await startReplicated(system, { dataFolder: mkdtempSync('data-'), timeoutMs: 120_000 });
await alarm.send({ type: 'Beat', host: 'web' }, { idempotencyKey: 'once' });
for await (const all of alarm.watch('all')) if (all.length > 1) break;
console.log(...(await alarm.read('all')), double.now);
await alarm.close();
