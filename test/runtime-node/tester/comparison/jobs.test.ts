import { expect, it } from 'vitest';
import type { Sent } from '../../../../runtime-node/tester/comparison/dialects.js';
import { Polls } from '../../../../runtime-node/tester/comparison/polls.js';
import { MAX_WRITES, Senders } from '../../../../runtime-node/tester/comparison/senders.js';
import { Causes } from '../../../../runtime-node/tester/programs/kernel/causes.js';

it('a write belongs to the request that has set its timer or asked the question before', () => {
  const [inbound, database] = [false, true].map((isClient, id) => ({ ends: { id, isClient } })) as [
    never,
    never,
  ];
  const causes = new Causes();
  const senders = new Senders((client) => `request ${client}`);
  const job = causes.bind(() => causes.writes(database, 20));
  senders.add({ connection: 0, offset: 0, cause: { client: 2, tab: 1 } });
  causes.reads(inbound, 50);
  const timer = causes.bind(() => causes.writes(database, 0));
  causes.finishTurn();

  for (const turn of [timer, () => (causes.reads(database, 5), causes.writes(database, 10)), job]) {
    turn();
    for (const write of causes.finishTurn()) senders.add(write);
  }

  expect([0, 15, 20].map((offset) => senders.at(1, offset))).toEqual(['request 2', 'request 2', undefined]);
});

it('only the newest writes of a connection are kept', () => {
  const senders = new Senders((client) => client);

  for (let offset = 0; offset <= MAX_WRITES; offset += 1)
    senders.add({ connection: 1, offset, cause: { client: offset, tab: 1 } });

  expect([senders.at(1, 0), senders.at(1, 1)]).toEqual([undefined, 1]);
});

const sent = (more: Partial<Sent>) => ({ kind: 'sql', rows: 1, answer: '', writes: false, ...more }) as Sent;

it.each<[string, boolean, Partial<Sent>, Partial<Sent>]>([
  ['finds a row', true, { rows: 0 }, {}],
  ['reads the same cursor', false, { answer: '7' }, { answer: '7' }],
  ['writes a heartbeat', false, { writes: true, answer: '1' }, { writes: true, answer: '2' }],
])('a poll that %s is work: %s', (_, isWork, idle, now) => {
  const polls = new Polls();
  for (const atUs of [1e6, 2e6]) polls.learn('poll', sent(idle), 1, atUs);

  expect(polls.isWork('poll', sent(now))).toBe(isWork);
});

it('a poll is slow if only the long watch has seen its period', () => {
  const polls = new Polls();
  polls.adopt([{ shape: 'slow' }]);
  for (const atUs of [1e6, 2e6]) polls.learn('quick', sent({}), 1, atUs);

  expect(['slow', 'quick', 'no poll'].map((shape) => polls.isSlow(shape))).toEqual([true, false, false]);
});

it('a chore whose answer keeps changing is no work', () => {
  const polls = new Polls();
  for (const second of [0, 1, 2, 3, 4])
    polls.learn('chore', sent({ writes: true, rows: second % 2 }), 1, second * 1e6);

  expect(polls.isWork('chore', sent({ writes: true }))).toBe(false);
});

it("the keys of a queue are those of an idle script, and not all with the service's prefix", () => {
  const polls = new Polls();

  for (const prefix of ['app:mails:', 'app:'])
    polls.learn(
      prefix,
      sent({ words: ['EVALSHA', 'hash', '4', ...[...'abcd'].map((name) => prefix + name)] }),
      1,
      0,
    );

  expect([...polls.queues]).toEqual(['app:mails:']);
});
