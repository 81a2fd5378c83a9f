import { inspect } from 'node:util';
import { current, isDraft, original, produce } from 'immer';
import { expect, it } from 'vitest';
import { openDraft, withoutDrafts } from '../../../core/data/drafts.js';

function changed<State extends object>(state: State, change: (draft: State) => unknown): State {
  const opened = openDraft(state);
  change(opened.draft as State);
  return opened.finish() as State;
}

it('a read of a date or of bytes gives no new state', () => {
  const state = { list: [{ at: new Date(1) }], map: new Map([[1, Uint8Array.of(1)]]) };

  expect(changed(state, ({ list, map }) => [list[0]?.at.getTime(), map.get(1)?.[0]])).toBe(state);
});

it('a change looks at no part that the handler has not read, and shares those parts', () => {
  const untouchable = new Proxy({}, { get: () => expect.unreachable(), ownKeys: () => expect.unreachable() });
  const state = { far: [untouchable], near: { at: new Date(1), bytes: new Uint8Array(9) } };

  const next = changed(state, ({ near }) => near.at.setTime(2));

  expect(next.near.at).toEqual(new Date(2));
  expect(next.near.bytes).toBe(state.near.bytes);
  expect(next.far === state.far).toBe(true);
});

it.each<[string, () => ArrayBuffer | ArrayBufferView]>([
  ['Buffer', () => Buffer.from([0, 0])],
  ['Float64Array', () => new Float64Array(2)],
  ['DataView', () => new DataView(new ArrayBuffer(4), 1, 2)],
  ['ArrayBuffer', () => new ArrayBuffer(2)],
])('a change inside a %s goes only into the next state, which keeps the class', (name, make) => {
  const bytesOf = (value: ArrayBuffer | ArrayBufferView): Uint8Array =>
    ArrayBuffer.isView(value) ? new Uint8Array(value.buffer, value.byteOffset, 2) : new Uint8Array(value);
  const state = { value: make() };

  const next = changed(state, ({ value }) => bytesOf(value).fill(7));

  expect([...bytesOf(state.value)]).toEqual([0, 0]);
  expect([...bytesOf(next.value)]).toEqual([7, 7]);
  expect(next.value.constructor.name).toBe(name);
  expect(changed(state, ({ value }) => value)).toBe(state);
});

it.each([{ n: 1 }, new Map([[1, 1]]), new Set([1])])(
  'two places that have shared %o give two members of a Set, as they do after a restart',
  (shared) => {
    const state = { one: shared, two: shared, set: new Set<object>() };

    const next = changed(state, ({ one, two, set }) => set.add(one).add(two));

    expect([...next.set]).toEqual([shared, shared]);
  },
);

it('the functions of immer work on a draft, and see a changed date', () => {
  const state = { jobs: new Map([[1, { at: new Date(1) }]]), counts: { n: 1 } };

  const next = changed(state, (draft) => {
    draft.jobs.get(1)?.at.setTime(2);
    expect(isDraft(draft.jobs)).toBe(true);
    expect(original(draft.jobs)).toBe(state.jobs);
    expect(structuredClone(current(draft.jobs))).toEqual(new Map([[1, { at: new Date(2) }]]));
    draft.counts = produce(draft.counts, (counts) => void (counts.n += 1));
  });

  expect(next.counts).toEqual({ n: 2 });
});

it('console.log shows the contents of a draft', () => {
  const state = { list: [1], map: new Map([[1, 2]]) };

  changed(state, (draft) =>
    expect(inspect([draft, draft.list, draft.map])).toBe(inspect([state, state.list, state.map])),
  );
});

it('a value without drafts shares what has not changed', () => {
  const state = { log: [{ n: 1 }] };

  changed(state, ({ log }) => expect(withoutDrafts({ log }).log).toBe(state.log));
});

it.each<[string, (draft: { map: Map<number, number>; inner: object }) => unknown]>([
  ['Object.freeze cannot change a part of the state', ({ inner }) => Object.freeze(inner)],
  ['Object.defineProperty cannot change', ({ inner }) => Object.defineProperty(inner, 'n', { value: 1 })],
  ['cannot store the field "key": use set or add', ({ map }) => Object.assign(map, { key: 1 })],
])('%s', (error, change) => {
  expect(() => changed({ map: new Map<number, number>(), inner: {} }, change)).toThrow(error);
});

it('a draft that a frozen object has kept says so at its next use', () => {
  const next = changed({ inner: { n: 1 }, kept: {} }, (draft) => (draft.kept = Object.freeze([draft.inner])));

  expect(() => JSON.stringify(next)).toThrow('is used after its step. It is a draft: do not keep it');
});
