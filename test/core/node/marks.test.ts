/** A write whose retry record is gone never runs again, and one that never ran is not held up. */

import { describe, expect, it } from 'vitest';
import { KeyValueCode, type ClientAnswer, type ClientCall } from '../../../core/index.js';
import { NO_MARK, type Mark } from '../../../core/operations/mark.js';
import { acquire, call, createSequence, ephemeral } from './operations.js';
import { Ranged } from './ranging.js';
import { get, revisionOf, set, startReadyCluster, textOf, type InFlight } from './support.js';

const WINDOW = 8;
const TOO_OLD = { isTooOld: true };

function start() {
  const cluster = startReadyCluster(3, { partitions: 1, retryWindow: WINDOW, requestTimeoutMs: 5_000 });
  let token = 0;
  let passes: (one: InFlight) => boolean = () => true;
  const send = (node: number, request: ClientCall): (() => ClientAnswer) => {
    const own = (token += 1);
    cluster.ask(node, own, request);
    return () => {
      cluster.settle(passes);
      for (let ms = 0; ms < 6_000 && !cluster.node(node).answers.has(own); ms += 10) cluster.pass(10, passes);
      return cluster.node(node).answers.get(own) as ClientAnswer;
    };
  };
  const ask = (node: number, request: ClientCall): ClientAnswer => send(node, request)();
  const leader = cluster.leader().id;
  const [follower, third] = cluster.ids.filter((id) => id !== leader) as [number, number];
  return {
    cluster,
    leader,
    follower,
    third,
    send,
    ask,
    markFor: (write: ClientCall, node = leader) => ask(node, { ...write, mark: NO_MARK }).servedAt as Mark,
    passWindow(storage: (write: ClientCall) => ClientCall = (write) => write): void {
      for (let i = 0; i <= WINDOW; i += 1) ask(leader, storage(set('other', `${i}`)));
    },
    cutOff: (node: number) => void (passes = ({ from, to }) => from !== node && to !== node),
  };
}

const WRITE = set('k', 'v', 'c:1');
const STORAGES: readonly (readonly [string, (write: ClientCall) => ClientCall])[] = [
  ['persistent', (write) => write],
  ['ephemeral', (write) => ephemeral(write)],
];

describe.each(STORAGES)('a write of a %s key', (_name, storage) => {
  const write = storage(WRITE);

  it('is not executed without a mark of its partition, and is told one', () => {
    const { ask, follower } = start();

    const refused = ask(follower, { ...write, mark: NO_MARK });

    expect(refused).toMatchObject({ code: KeyValueCode.mustRetry, isUnexecuted: true, ...TOO_OLD });
    expect(ask(follower, storage(get('k'))).code).toBe(KeyValueCode.doesNotExist);
    expect(revisionOf(ask(follower, { ...write, mark: refused.servedAt as Mark }))).toBe(0);
  });

  it('with a mark does not take the late refusal of an attempt without one', () => {
    const { cluster, follower, send, markFor } = start();
    const isRefusal = ({ message }: InFlight): boolean => message.type === 'ForwardAnswer';
    const first = send(follower, { ...write, mark: NO_MARK });
    let late: InFlight | undefined;
    cluster.settle((one) => ((late ??= isRefusal(one) ? one : undefined), true));
    expect(first()).toMatchObject(TOO_OLD);

    const second = send(follower, { ...write, mark: markFor(write) });
    cluster.network.unshift(late as InFlight);

    expect(second().code).toBe(KeyValueCode.set);
  });

  it('gets its first outcome within the window, and is refused by every node after it', () => {
    const { ask, cluster, leader, follower, markFor, passWindow } = start();
    const marked = { ...write, mark: markFor(write) };
    ask(leader, marked);
    expect(revisionOf(ask(follower, marked))).toBe(0);

    passWindow(storage);

    for (const node of cluster.ids) expect(ask(node, marked)).toMatchObject(TOO_OLD);
    expect(revisionOf(ask(leader, storage(get('k'))))).toBe(0);
  });

  it('runs once, however many writes come before its repetition', () => {
    for (let between = 0; between <= WINDOW + 2; between += 1) {
      const { ask, leader, markFor } = start();
      const marked = { ...write, mark: markFor(write) };
      ask(leader, marked);
      for (let i = 0; i < between; i += 1) ask(leader, storage(set('other', `${i}`)));

      ask(leader, marked);

      expect(revisionOf(ask(leader, storage(get('k'))))).toBe(0);
    }
  });

  it('always gets a usable mark, while other writes use up the window', () => {
    const { ask, leader, markFor } = start();
    let mark = markFor(write);

    for (let i = 0; i < 5 * WINDOW; i += 1) {
      const answer = ask(leader, { ...storage(set('k', 'v', `c:${i}`)), mark });
      expect(revisionOf(answer)).toBe(i);
      mark = answer.servedAt as Mark;
    }
  });

  it('is refused after all nodes have restarted', () => {
    const { ask, cluster, leader, markFor, passWindow } = start();
    const marked = { ...write, mark: markFor(write) };
    ask(leader, marked);
    passWindow();

    for (const node of cluster.ids) cluster.restart(node);

    expect(ask(leader, marked)).toMatchObject(TOO_OLD);
  });
});

it.each([
  ['a lock', acquire('ada')],
  ['a sequence', createSequence()],
])('a late attempt to write %s is refused', (_name, { operation }) => {
  const { ask, follower, markFor, passWindow } = start();
  const write = call(operation, 'c:1');
  const mark = markFor(write);

  passWindow();

  expect(ask(follower, { ...write, mark })).toMatchObject(TOO_OLD);
});

it('a new leader refuses the ephemeral writes that the old one may have executed', () => {
  const { ask, cluster, leader, follower, markFor, cutOff } = start();
  const write = ephemeral(WRITE);
  const marked = { ...write, mark: markFor(write) };
  ask(leader, marked);

  cutOff(leader);
  cluster.succeed(1, ({ from, to }) => from !== leader && to !== leader);

  expect(ask(follower, marked)).toMatchObject(TOO_OLD);
  expect(revisionOf(ask(follower, { ...write, mark: markFor(write, follower) }))).toBe(0);
});

it('a write with an old mark does not hold up the others of its batch', () => {
  const { ask, send, leader, follower, markFor, passWindow } = start();
  const old = markFor(WRITE);
  passWindow();
  const fresh = markFor(WRITE);

  const answers = [fresh, old, fresh].map((mark, i) =>
    send(follower, { ...set(`k${i}`, 'v', `c:${i}`), mark }),
  );

  expect(answers.map((answer) => answer())).toMatchObject([{ revision: 0, code: 0 }, TOO_OLD, { code: 0 }]);
  expect(ask(leader, get('k1')).code).toBe(KeyValueCode.doesNotExist);
});

it('only the node that executes a write knows that its refusal covers all copies', () => {
  const { ask, leader, follower, markFor, passWindow } = start();
  const marked = { ...WRITE, mark: markFor(WRITE) };
  passWindow();

  const [local, forwarded] = [ask(leader, marked), ask(follower, marked)];

  expect([local.isUnexecuted, forwarded.isUnexecuted]).toEqual([true, undefined]);
  expect(revisionOf(ask(follower, { ...WRITE, mark: forwarded.sentAfter as Mark }))).toBe(0);
});

it('a node without a leader says that it has executed nothing, unless it has passed the write on', () => {
  const { ask, follower, cutOff } = start();
  cutOff(follower);

  const [passedOn, kept] = [ask(follower, WRITE), ask(follower, WRITE)];

  expect([passedOn.code, kept.code]).toEqual([KeyValueCode.mustRetry, KeyValueCode.mustRetry]);
  expect([passedOn.isUnexecuted, kept.isUnexecuted]).toEqual([undefined, true]);
});

it('a mark without an operation id is invalid', () => {
  const { ask, leader } = start();

  expect(ask(leader, { ...set('k', 'v'), mark: NO_MARK })).toMatchObject({
    code: KeyValueCode.invalidInput,
    reason: expect.stringContaining('needs an operation id'),
  });
});

it('a write whose key has moved gets its first outcome, and is refused once the new partition has dropped that', () => {
  const ranged = new Ranged({ retryWindow: 64 });
  const write = set('k/7', 'first', 'c:1');
  ranged.fill(['k/1', 'k/6']);
  const marked = { ...write, mark: ranged.call({ ...write, mark: NO_MARK }).servedAt as Mark };
  ranged.call(marked);

  ranged.split('k/5');
  const early = ranged.call(marked);
  for (let i = 0; i < 70; i += 1) ranged.call(set('k/7', `${i}`));

  expect(early).toMatchObject({ code: KeyValueCode.set, revision: 0 });
  expect(ranged.call(marked)).toMatchObject(TOO_OLD);
  expect(textOf(ranged.call(get('k/7')))).toBe('69');
});
