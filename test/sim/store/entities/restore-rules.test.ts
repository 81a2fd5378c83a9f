import { expect, it } from 'vitest';
import { withOutbox, handleMessage } from '../../../../core/entities/handle.js';
import { dataCodec, defineEntity } from '../../../../core/index.js';
import { NO_ENTITY_RECORD, type EntityRecord } from '../../../../core/entities/record.js';
import { entityKey, plainEnvelope } from '../../../../core/operations/entity-command.js';
import type { Entity, RequestId } from '../../../../core/index.js';
import type { WorldProperties } from '../../../../sim/store/entities/application.js';
import { createHistories } from '../../../../sim/store/entities/histories.js';
import { createLostCalls } from '../../../../sim/store/entities/lost-calls.js';
import { createRestoreRules } from '../../../../sim/store/entities/restore-rules.js';

const purse = defineEntity<{ cents: number }, number>({
  name: 'purse',
  initial: { cents: 0 },
  receive(state, cents, { send }) {
    state.cents += cents;
    if (cents < 0) send(purse.of('b'), -cents);
  },
});
const code = purse as unknown as Entity;
const [A, B] = [entityKey('purse', 'a'), entityKey('purse', 'b')];
const SUM: WorldProperties = {
  sum: ({ states }) => [...states(purse).values()].reduce((sum, { cents }) => sum + cents, 0) === 0,
};

/** Revision 0 of "a" sends 5 cents, revision 0 of "b" gets them, and revision 1 of "a" has no outbox. -1 restores no record. */
function restore(a: number, b: number, always: WorldProperties = {}, change = {}, committed: number[] = []) {
  const handle = (cents: number, more: object): EntityRecord =>
    handleMessage(code, NO_ENTITY_RECORD, {
      id: '',
      message: dataCodec().encode(cents),
      wallMs: 0,
      ids: 'x',
      ...more,
    });
  const sent = handle(-5, {});
  const got = handle(5, { envelope: { ...plainEnvelope('send', sent.outbox?.[0]?.id ?? ''), from: A } });
  const histories = createHistories([[code]], 1);
  // The fake counts the commits so far.
  let count = 0;
  const lostCalls = createLostCalls(histories, {
    states: () => new Map([['x', count]]),
    isQuiet: () => true,
  });
  const commits = [
    [A, 0, sent],
    [B, 0, { ...got, ...change }],
    [A, 1, withOutbox(sent, [])],
  ] as const;
  commits.forEach(([key, revision, record], i) => {
    const entry = { group: 1, index: i + 1, timeMs: 0 };
    const commit = {
      key,
      revision,
      record,
      entry,
      requestId: '' as RequestId,
      value: Uint8Array.of(revision),
      proposedAtUs: 0,
    };
    count += 1;
    histories.add(commit);
    lostCalls.committed(commit);
  });
  const restored = [
    [A, a],
    [B, b],
  ] as const;
  const entities = new Map(
    restored.flatMap(([key, revision]) =>
      revision < 0 ? [] : [[key, { revision, value: Uint8Array.of(revision) }]],
    ),
  );
  const rules = createRestoreRules(
    histories,
    { versions: [[code]], options: { always }, outsideAt: (cut) => lostCalls.outsideAt(cut) },
    () => undefined,
  );
  return () => rules.check(entities, committed);
}

it('a message may be unsent, under way, handled, or handled and removed', () => {
  for (const check of [restore(-1, -1), restore(0, -1), restore(0, 0), restore(1, 0)])
    expect(check).not.toThrow();
});

it.each([
  ['is handled, but not sent', restore(-1, 0)],
  ['is lost', restore(1, -1)],
  ['would be handled again', restore(0, 0, {}, { handled: undefined })],
  ['not the record that was committed', restore(2, 0)],
  ['a later one was committed before the backup', restore(0, -1, {}, {}, [0, 2])],
])('finds a restore in which something %s', (problem, check) => {
  expect(check).toThrow(problem);
});

it("the user's properties see the restored states, and whether a message is under way", () => {
  expect(restore(0, 0, SUM)).not.toThrow();
  expect(restore(0, -1, SUM)).toThrow('the property does not hold');
  expect(restore(0, 0, { quiet: ({ isQuiet }) => isQuiet })).not.toThrow();
  expect(restore(0, -1, { busy: ({ isQuiet }) => !isQuiet })).not.toThrow();
});

const fakeHas = (count: number): WorldProperties => ({
  outside: ({ fake }) => fake({ name: 'x', fake: { initial: 0 } }) === count,
});

it('a property sees the fakes as they were at the newest restored commit', () => {
  expect(restore(0, 0, fakeHas(2))).not.toThrow();
  expect(restore(0, 0, fakeHas(3))).toThrow('the property does not hold');
});

it('the fakes are unknown if the backup lacks a call that was made by then', () => {
  const histories = createHistories([[code]], 1);
  const lostCalls = createLostCalls(histories, { states: () => new Map(), isQuiet: () => true });
  const call = { kind: 'effect', id: 'z', to: 'x', message: new Uint8Array(), next: null } as const;
  const commitOf = (key: string, record: EntityRecord) =>
    ({ key, revision: 0, record, requestId: '' as RequestId, value: null, proposedAtUs: 0 }) as const;
  const [calling, later] = [commitOf(A, withOutbox(NO_ENTITY_RECORD, [call])), commitOf(B, NO_ENTITY_RECORD)];

  for (const commit of [calling, later]) lostCalls.committed(commit);

  expect(lostCalls.outsideAt(new Map([[B, later]]))).toBeUndefined();
  expect(lostCalls.outsideAt(new Map([[A, calling]]))).toBeDefined();
});
