import { expect, it } from 'vitest';
import {
  dataCodec,
  defineEntity,
  KeyValueCode,
  type ClientCall,
  type RequestId,
} from '../../../core/index.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import { entityKey } from '../../../core/operations/entity-command.js';
import { problemWith } from '../../../core/operations/validate.js';
import { commandsAfter } from './operations.js';
import {
  get,
  limited,
  set,
  startReadyCluster,
  startReadyNode,
  textOf,
  type InFlight,
  type TestCluster,
} from './support.js';

type Message = 'add' | 'later' | 'take';

const counter = defineEntity<{ n: number }, Message, number>({
  name: 'counter',
  initial: { n: 0 },
  maxBytes: 100,
  receive(state, message, { reply, after }) {
    if (message === 'take' && state.n === 0) throw new Error('empty');
    if (message === 'later') after(10_000, 'add');
    else state.n += message === 'add' ? 1 : -1;
    reply(state.n);
  },
});
const entities = { types: [counter] };
const KEY = entityKey('counter', 'a');

function call(message: string, requestId: string, key = KEY): ClientCall {
  return {
    requestId: requestId as RequestId,
    operation: { type: 'AskEntity', key, message: dataCodec().encode(message) },
  };
}

let token = 0;
function answerTo(cluster: TestCluster, request: ClientCall, node = 1) {
  token += 1;
  cluster.ask(node, token, request);
  cluster.settle();
  return cluster.node(node).answers.get(token);
}

it('a repeated request gets its first reply, also from another owner', () => {
  const cluster = startReadyCluster(3, { entities });
  for (const id of ['1', '2']) answerTo(cluster, call('add', id));
  cluster.restart(cluster.leader().id);
  cluster.pass(4_000);

  expect(['1', '2', '3'].map((id) => textOf(answerTo(cluster, call('add', id), 2)))).toEqual(['1', '2', '3']);
});

it('another message under the id of a waiting request is refused', () => {
  const cluster = startReadyCluster(3, { entities });
  const leader = cluster.leader();

  cluster.ask(leader.id, 1, call('add', 'same'));
  cluster.ask(leader.id, 2, call('take', 'same'));
  cluster.settle();

  expect(textOf(leader.answers.get(1))).toBe('1');
  expect(leader.answers.get(2)).toMatchObject({ reason: expect.stringContaining('another message') });
});

it('a late copy of a message that has failed fails too', () => {
  const cluster = startReadyCluster(1, { entities });
  answerTo(cluster, call('take', '1'));
  answerTo(cluster, call('add', '2'));

  expect(answerTo(cluster, call('take', '1'))).toMatchObject({ code: KeyValueCode.notSet, reason: 'empty' });
});

it('messages are proposed without waiting for each other, and answered after the commit; then the entity is evicted', () => {
  const cluster = startReadyCluster(3, { entities, maxEntityMessages: 3 });
  const leader = cluster.leader();
  const { lastIndex } = leader.group();

  for (const each of [1, 2, 3, 4]) cluster.ask(leader.id, each, call('add', `${each}`));

  expect(leader.group().lastIndex).toBe(lastIndex + 3);
  expect([...leader.answers]).toMatchObject([
    [4, { reason: expect.stringContaining('(maxEntityMessages)') }],
  ]);
  cluster.settle();
  expect([1, 2, 3].map((each) => textOf(leader.answers.get(each)))).toEqual(['1', '2', '3']);
  expect(leader.state.entities && radixGet(leader.state.entities.partitions, 1)?.active.size).toBe(0);
});

it('beyond the share of waiting messages, only an entity without any takes one', () => {
  const cluster = startReadyCluster(3, { entities, ...limited({ waitingMessageBytes: 1_500 }) });
  const leader = cluster.leader();

  ['a', 'a', 'a', 'b', 'b'].forEach((id, i) => cluster.ask(leader.id, i, call('add', `${i}`, KEY + id)));
  cluster.settle();

  expect([0, 1, 2, 3, 4].filter((i) => leader.answers.get(i)?.code !== KeyValueCode.set)).toEqual([2, 4]);
  expect(leader.answers.get(2)?.reason).toContain('have used up their 1500 bytes');
  expect(leader.state.entities && radixGet(leader.state.entities.partitions, 1)?.waitingBytes).toBe(0);
});

it.each([1e9, 0])(
  'a new owner with %d bytes for keys finds all timers without a message',
  (maxKeyBytesInMemory) => {
    const cluster = startReadyCluster(3, { entities, maxKeyBytesInMemory });
    for (let i = 0; i < 70; i += 1) answerTo(cluster, call('later', `${i}`, KEY + i));
    const { id, now: setAt } = cluster.leader();
    const isOfOthers = ({ from, to }: InFlight) => from !== id && to !== id;
    cluster.succeed(1, isOfOthers);
    cluster.pass(200, isOfOthers);
    const { applied } = cluster.leader().group();
    const fired = () =>
      commandsAfter(cluster.leader(), applied).filter(({ operation }) => operation.type === 'Set');

    cluster.pass(setAt + 10_000 - cluster.leader().now, isOfOthers);
    expect(fired()).toHaveLength(0);
    cluster.pass(4_000, isOfOthers);
    expect(fired()).toHaveLength(70);
  },
);

it.each([
  ['hosts no entity "other" (it hosts: counter)', call('add', '1', entityKey('other', 'a'))],
  ['the id of the entity is empty', call('add', '1', entityKey('counter', ''))],
  ['at most 1024 characters', call('add', '1', KEY + 'x'.repeat(1_024))],
  ['the name of an entity', call('add', '1', 'a-key-of-a-client:counter:a')],
  ['the limit of "counter" is 100', call('x'.repeat(100), '1')],
  ['already used for another operation', call('add', 'used')],
  ['are reserved', set(KEY, 'forged')],
])('refused: %s', (reason, request) => {
  const cluster = startReadyCluster(1, { entities });
  answerTo(cluster, set('k', 'v', 'used'));

  expect(answerTo(cluster, request)).toMatchObject({
    code: KeyValueCode.invalidInput,
    reason: expect.stringContaining(reason),
  });
});

it('transactions and scripts cannot read the key of an entity, so they cannot lock it', () => {
  expect(problemWith(get(KEY).operation)).toContain('reserved');
});

it('a type whose handlers time out again and again waits, and other types do not', () => {
  let isLooping = true;
  const timeLimit = (work: () => void) => {
    if (!isLooping) work();
    return !isLooping;
  };
  const node = startReadyNode({ entities: { types: [counter, { ...counter, name: 'other' }], timeLimit } });
  const keys = [KEY + 0, KEY + 1, KEY + 2, entityKey('other', 'a')];
  const pass = (ms: number) => {
    node.now += ms;
    node.turn({ type: 'TimerFired' });
    node.complete();
    return [...node.answers.keys()];
  };
  node.turn(
    ...keys.map(
      (key, each) => ({ type: 'RequestReceived', token: each, request: call('add', key, key) }) as const,
    ),
  );

  expect(pass(100)).toEqual([0, 1]);
  isLooping = false;
  expect(pass(100)).toEqual([0, 1, 3]);
  expect(pass(100)).toEqual([0, 1, 3, 2]);
});
