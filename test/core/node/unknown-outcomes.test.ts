import { expect, it } from 'vitest';

import { ScriptCode } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import { nodeId } from '../../../core/machine/units.js';
import {
  isUnknownOutcome,
  LEFT_IN_LOG,
  wasNotExecuted,
  withUnknownOutcome,
} from '../../../core/operations/unknown-outcome.js';
import type { Forward } from '../../../core/messages/node-message.js';
import { PlacedCluster } from './placed-cluster.js';
import { get, set, type InFlight } from './support.js';

function started(group = 1) {
  const placed = new PlacedCluster(3, { placementIntervalMs: 0 });
  placed.pass(1_000);
  placed.call(1, set('k', 'old'));
  return { placed, follower: (placed.cluster.leader(group).id % 3) + 1 };
}
const script = (text: string) =>
  ({
    transaction: { type: 'RunScript', script: utf8Bytes(text), parameters: [], priority: 'normal' },
  }) as const;

it.each(['set "k" "new"', 'delete "k"', 'extend "k" 1', 'set "k" "new" set "l" "new"'])(
  'the outcome of `%s` is unknown when the answers of the leader are lost',
  (text) => {
    const { placed, follower } = started();
    placed.loses = ({ message }) => message.type === 'ForwardAnswer';

    placed.cluster.ask(follower, 900, script(text));
    const { said } = placed.cluster.node(follower);
    for (let seconds = 0; seconds < 70 && !said.has(900); seconds += 1) placed.pass(1_000);

    expect(said.get(900)).toMatchObject({
      code: ScriptCode.errored,
      reason: expect.stringMatching(/; whether it took effect is not known$/),
    });
    expect(placed.call(placed.cluster.leader(1).id, get('k'))).not.toMatchObject({ value: utf8Bytes('old') });
  },
);

it('a command that was sent nowhere may be repeated', () => {
  const { placed, follower } = started();
  placed.silent.add(follower);
  placed.pass(2_000);

  const answer = placed.transact(follower, script('set "k" "new"'));

  expect([answer.code, isUnknownOutcome(answer)]).toEqual([ScriptCode.mustRetry, false]);
});

it.each(['a; whether it took effect is not known', 'whether the transaction was committed is not known'])(
  'a script that throws "%s" has a known outcome',
  (text) => {
    const answer = started().placed.transact(1, script(`throw "${text}"`));

    expect([answer.code, isUnknownOutcome(answer)]).toEqual([ScriptCode.errored, false]);
  },
);

it('a change that was forwarded stays unknown when its node loses the leader', () => {
  const { placed, follower } = started(0);
  placed.loses = ({ to }) => to === follower;

  const answer = placed.changeMembers({ priorities: [{ node: nodeId(1), priority: 7 }] }, follower);

  expect(answer.outcome).toBe('Unknown');
});

it('a leader that is overloaded does not speak for an attempt in the log of the one before', () => {
  const { placed, follower } = started();
  const { cluster } = placed;
  cluster.ask(follower, 900, script('set "k" "new"'));

  for (const [reason, overloaded] of [
    [LEFT_IN_LOG, false],
    ['busy; nothing was executed: retry it later', true],
  ] as const) {
    const { to, message } = cluster.network.findLast((one) => one.message.type === 'Forward') as InFlight;
    const { group, requestId } = message as Forward;
    const result = { type: 'TryAgain', leader: nodeId(6 - follower - to), reason, overloaded } as const;
    cluster.turn(follower, {
      type: 'MessageReceived',
      from: nodeId(to),
      message: { type: 'ForwardAnswer', group, requestId, result },
    });
  }

  expect(cluster.node(follower).said.get(900)).toMatchObject({
    code: ScriptCode.errored,
    reason: 'busy; whether it took effect is not known',
  });
});

it.each([
  'nothing was executed',
  'nothing was done here',
  'nothing was written',
  'the operation was not proposed now',
  'the operation was not handed to any and has not taken effect',
])('the released phrase "%s" marks a write without effect', (words) => {
  const reason = `busy; ${words}: retry it`;

  expect(wasNotExecuted({ code: 99, reason })).toBe(true);
  expect(wasNotExecuted({ code: 99, reason: withUnknownOutcome(reason) })).toBe(false);
});
