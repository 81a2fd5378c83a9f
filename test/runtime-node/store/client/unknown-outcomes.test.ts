/** `isOutcomeUnknown` is false only if no attempt had an effect. */

import { describe, expect, it } from 'vitest';

import { refusal } from '../../../../core/operations/operation.js';
import { createBrowserClient } from '../../../../runtime-node/browser/index.js';
import { failure } from '../../../../runtime-node/cli/shared/service.js';
import { changeMembers } from '../../../../runtime-node/store/client/cluster-client.js';
import type { WavetankClient } from '../../../../runtime-node/client/index.js';
import { batchJson } from '../../../../runtime-node/store/rest/answers/rows.js';
import { LockCode, SequenceCode } from '../../../../core/index.js';
import { fakeNode, type FakeAnswer } from '../../adapter/support/fake-node.js';
import { clientOf, failureOf, STAMP } from './support.js';

async function told(...answers: readonly FakeAnswer[]) {
  const node = await fakeNode(...answers);
  return { ...node, client: clientOf([node.endpoint]) };
}
const REFUSED = { outcome: 'Refused', refusal: 'UnknownNode', reason: 'no' };
const TIMED_OUT =
  'no answer; whether the operation took effect is not known: retry it with the same operation id';

it.each<[string, FakeAnswer, (client: WavetankClient) => Promise<unknown>]>([
  ['a set', 400, ({ keys }) => keys.set('k', 'v')],
  ['an extension', { type: LockCode.invalidOwner }, ({ locks }) => locks.extend('l', 'me', 1_000)],
  ['a reservation', { type: SequenceCode.maxValueExceeded }, ({ sequences }) => sequences.next('s')],
  ['an update', { type: SequenceCode.notFound }, ({ sequences }) => sequences.update('s', { increment: 2 })],
  ['a history hold', { type: 100 }, ({ historyHolds }) => historyHolds.release(['h'])],
  ['an admin call', 403, (client) => client.setReplicationFactor(1, 3)],
])('the refusal of %s is certain, unless an earlier answer was lost', async (_name, refused, call) => {
  const flags = [];
  for (const before of [[], ['hang up'], [502]] as const)
    flags.push((await failureOf(call((await told(...before, refused)).client))).isOutcomeUnknown);

  expect(flags).toEqual([false, true, true]);
});

it.each([
  [99, 'this node is stopping; whether it took effect is not known'],
  [99, 'whether the transaction was committed could not be found out: no answer'],
  [101, TIMED_OUT],
])('a script is not repeated after %i "%s"', async (type, reason) => {
  const { client, asked } = await told({ type, reason });

  const error = await failureOf(client.script('set "k" 1').run());

  expect([error.isOutcomeUnknown, asked.length]).toEqual([true, 1]);
  expect(failure(error)).toMatchObject({ exitCode: 3, text: expect.stringMatching(/^unknown whether/) });
});

it.each([
  [TIMED_OUT, true, 1],
  ['busy; nothing was executed: retry it later', false, 2],
])('a batch is repeated only if none of its writes was executed: %s', async (last, isUnknown, attempts) => {
  const rows = ['nothing was done here', last].map((reason) => ({
    key: 'k',
    durability: 1,
    routeIndex: 0,
    answer: { ...refusal(101), reason },
  }));
  const { client, asked } = await told(
    JSON.parse(batchJson('Delete', { rows, isRefused: false, routes: [] }, 0) as string),
    400,
  );

  const error = await failureOf(client.keys.deleteMany(['a', 'b']));

  expect([error.isOutcomeUnknown, asked.length]).toEqual([isUnknown, attempts]);
});

it('the error of a write that is in doubt does not say that nothing was executed', async () => {
  const reason = 'the key is locked; nothing was executed: retry it later';
  const { client } = await told('hang up', { type: 101, reason });

  const { message } = await failureOf(client.keys.set('k', 'v', { timeoutMs: 1_000 }));

  expect(message).toMatch(/the key is locked\); whether it took effect is not known$/);
});

describe('a transaction', () => {
  const BEGUN = { type: 0, transactionId: STAMP };

  it('does not run again after its own commit', async () => {
    const { client, asked } = await told(BEGUN, { type: 8 });

    const error = await failureOf(client.transaction((tx) => tx.commit().then(() => tx.get('k'))));

    expect([error.isOutcomeUnknown, asked.length]).toEqual([true, 2]);
  });

  it('stays unknown at a second commit and a failed rollback', async () => {
    const session = await (await told(BEGUN, { type: 99 })).client.begin();

    for (const end of ['commit', 'commit', 'rollback'] as const)
      expect((await failureOf(session[end]())).isOutcomeUnknown).toBe(true);
  });

  it('does not commit a write that has failed', async () => {
    const { client, asked } = await told(BEGUN, 'hang up', 400, { type: 9 });
    const session = await client.begin({ locking: 'optimistic' });
    await failureOf(session.set('k', 'v'));

    expect(await failureOf(session.commit())).toMatchObject({ code: 'aborted', isOutcomeUnknown: false });
    expect(asked.at(-1)?.path).toContain('rollback');
  });
});

it('a change that is refused after an unknown attempt is unknown', async () => {
  const answers = [{ outcome: 'Unknown', reason: 'late' }, REFUSED];
  const [one, other] = [await told(...answers), await told(...answers)];

  const result = await changeMembers({ endpoints: [one.endpoint], timeoutMs: 10_000 }, { remove: [3] });
  const error = await failureOf(other.client.moveReplica({ partitionId: 1, fromNodeId: 1, toNodeId: 2 }));

  expect([result.type, error.isOutcomeUnknown]).toEqual(['Unknown', true]);
});

it.each<[FakeAnswer[], boolean]>([
  [[429, 422], false],
  [['hang up', 403], true],
  [[503, 422], true],
  [[410], true],
])('the browser client, told %j, gives the flag %s', async (answers, isOutcomeUnknown) => {
  const client = createBrowserClient({ endpoints: [(await fakeNode(...answers)).endpoint] });

  await expect(client.entity('counter', 'a').ask(1 as never)).rejects.toMatchObject({ isOutcomeUnknown });
});
