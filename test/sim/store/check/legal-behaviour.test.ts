/** Legal behaviour that few seeds reach. Each test also has the nearest case that its check must not accept. */

import { expect, it } from 'vitest';
import { emptyRadixArray, radixSet } from '../../../../core/collections/radix-array.js';
import { NO_NODE, nodeId } from '../../../../core/machine/units.js';
import { checkPreVoteChangesNothing } from '../../../../sim/store/check/effect-rules.js';
import { isPageOfRanges } from '../../../../sim/store/check/outcome-rules.js';
import { createReachRules } from '../../../../sim/store/check/reach-rules.js';

const inGroupOne = (value: unknown) => radixSet(emptyRadixArray(), 1, value);

it('the identity record may join another write in the turn of a pre-vote, but not cause one', () => {
  const state = { groups: emptyRadixArray(), receiving: [], durableWrite: 0 };
  const message = { type: 'Group', group: 1, message: { type: 'PreVoteRequest' } };
  const turn = { now: { monotonic: 0 }, events: [{ type: 'MessageReceived', message }] };
  const writing = (...types: string[]) => {
    const changes = types.map((type) => ({ type: 'Put', key: type, value: { type } }));
    const step = { state, effects: [{ type: 'Persist', changes }] };
    return () => checkPreVoteChangesNothing(nodeId(1), state as never, turn as never, step as never);
  };

  expect(writing('ClusterVersion', 'Identity')).not.toThrow();
  expect(writing('Identity')).toThrow('wrote to its disk');
});

it('a leader may write in the turn of a pre-vote if it applies an entry, but not for a new term', () => {
  const stateOf = (applied: number, term: number) => {
    const group = { partition: { applied }, raft: { term, vote: 1 } };
    return { groups: inGroupOne(group), receiving: [], durableWrite: 0 };
  };
  const message = { type: 'Group', group: 1, message: { type: 'PreVoteRequest' } };
  const turn = { now: { monotonic: 0 }, events: [{ type: 'MessageReceived', message }] };
  const effects = [{ type: 'Persist', changes: [{ type: 'Put', key: 'log', value: { type: 'Other' } }] }];
  const reaching = (state: object) => () =>
    checkPreVoteChangesNothing(nodeId(1), stateOf(5, 2) as never, turn as never, { state, effects } as never);

  expect(reaching(stateOf(6, 2))).not.toThrow();
  expect(reaching(stateOf(5, 2))).toThrow('wrote to its disk');
  expect(reaching(stateOf(6, 3))).toThrow('wrote to its disk');
});

it('a scan may show a bucket with a longer name once its key space has been unregistered', () => {
  const [registered, none] = [{ ranges: [{ keySpace: 'timed' }] }, { ranges: [] }];
  const isOfRanges = (...versions: object[]) =>
    isPageOfRanges(
      { ranges: { spaces: new Set(['timed']), versions } } as never,
      {} as never,
      { type: 'Scan', prefix: 'timed' } as never,
      { items: [{ key: 'timed-too/0' }] } as never,
    );

  expect([isOfRanges(none, registered, none), isOfRanges(none, registered)]).toEqual([false, true]);
});

it('a node that hears nobody may keep a request waiting if its replica is being moved away', () => {
  const raft = { group: 1, self: 1, role: 'follower', config: { voters: [1, 2, 3], outgoing: [] } };
  const waiting = (isWanted: boolean) => () => {
    const state = {
      hosting: { placed: inGroupOne(isWanted) },
      groups: inGroupOne({ raft }),
      requests: inGroupOne({ group: 1, requestId: 'r', sentTo: NO_NODE, retryAt: Infinity }),
    };
    const rules = createReachRules(() => undefined);
    rules.started(1, 0);
    for (let monotonic = 100; monotonic <= 1_000; monotonic += 100)
      rules.stepped(1, { now: { monotonic }, events: [] } as never, state as never, 100);
  };

  expect(waiting(false)).not.toThrow();
  expect(waiting(true)).toThrow('still waits there for a leader');
});
