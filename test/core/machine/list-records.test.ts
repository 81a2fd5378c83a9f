import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  createMachine,
  monotonicMs,
  wallMs,
  type Actor,
  type Machine,
  type StorageChange,
} from '../../../core/index.js';
import { withListsByEntry } from '../../../core/machine/list-layout.js';
import { joinLists, writeList } from '../../../core/machine/list-records.js';

type Edit = (state: { log: unknown[] }) => unknown;
const TURN = { now: { monotonic: monotonicMs(0), wall: wallMs(0) }, entropy: 1 };
const FIELD = { key: 'keeper.log', field: 'log' };
const numbers = (length: number) => Array.from({ length }, (_, i) => i);
const recordsOf = (disk: Map<string, unknown>) =>
  [...disk].map(([key, value]) => ({ key, value })).sort((a, b) => (a.key < b.key ? -1 : 1));

function start(
  disk: Map<string, unknown>,
  durability: object = { durableFields: ['log'] },
  wrap = <M extends object>(inner: M): M => inner,
) {
  const keeper: Actor<{ log: unknown[] }, never, Edit> = {
    initial: { log: [] },
    ...durability,
    request: (state, edit) => void edit(state),
  };
  const machine = withListsByEntry(wrap(createMachine({ actors: { keeper } })));
  let step = machine.start({ ...TURN, incarnation: 'a', stored: recordsOf(disk) });
  const write = () => {
    const changes = step.effects.flatMap((effect): readonly StorageChange<unknown>[] =>
      effect.type === 'Persist' ? effect.changes : [],
    );
    for (const change of changes) {
      if (change.type === 'Put') disk.set(change.key, change.value);
      else if (change.type === 'Drop') disk.delete(change.key);
    }
    return changes.length;
  };
  write();
  return {
    log: () => step.state.actors.keeper.log,
    edit(request: Edit) {
      step = machine.step(step.state, { ...TURN, events: [{ type: 'RequestReceived', token: 1, request }] });
      return write();
    },
  };
}

it('a restart finds each list as it was, and no other record stays', () => {
  const splice = fc.tuple(
    fc.nat(40),
    fc.nat(12),
    fc.array(fc.option(fc.nat(5), { nil: undefined }), { maxLength: 40, size: 'max' }),
  );
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.array(splice, { maxLength: 3 }), fc.boolean())), (turns) => {
      const disk = new Map<string, unknown>();
      let node = start(disk);
      for (const [splices, restarts] of turns) {
        node.edit(({ log }) => splices.map(([at, count, items]) => log.splice(at, count, ...items)));

        expect(start(disk).log()).toEqual(node.log());
        expect(disk.size).toBeLessThanOrEqual(node.log().length + 1);
        if (restarts) node = start(disk);
      }
    }),
  );
});

it.each<[string, Edit, number]>([
  ['push', ({ log }) => log.push({}), 1],
  ['shift', ({ log }) => log.shift(), 1],
  ['unshift', ({ log }) => log.unshift({ length: log.length }), 1],
  ['a change at both ends', ({ log }) => (log[1] = log[498] = {}), 4],
  ['a removal in the middle', ({ log }) => log.splice(200, 1), 1],
  ['a move to the front', ({ log }) => log.unshift(log.pop()), 2],
  ['an insertion at one place', ({ log }) => log.splice(250, 0, {}), 10],
])('%s costs what it changes', (_, edit, records) => {
  const disk = new Map<string, unknown>();
  const node = start(disk);
  node.edit((state) => (state.log = numbers(500)));

  expect(numbers(50).reduce((sum) => sum + node.edit(edit), 0)).toBeLessThanOrEqual(50 * records);
  expect(start(disk).log()).toEqual(node.log());
});

it('a step reads the places only of the entries that it changes', () => {
  const entries = numbers(500);
  const places = writeList([], FIELD, { entries: [], places: [] }, entries);
  let reads = 0;
  const counted = new Proxy(places, {
    get: (list, name) =>
      name === Symbol.iterator ? () => list.values() : ((reads += 1), Reflect.get(list, name) as unknown),
  });

  writeList([], FIELD, { entries, places: counted }, [...entries.with(100, -1), 500]);

  expect(reads).toBeLessThan(5);
});

it('a long list is written as its copy is', () => {
  const splice = fc.tuple(fc.nat(90), fc.nat(3), fc.array(fc.nat(5), { maxLength: 3 }));
  fc.assert(
    fc.property(fc.array(fc.array(splice, { maxLength: 3 })), (turns) => {
      let entries = numbers(80).map((number) => [number % 7]);
      let places = writeList([], FIELD, { entries: [], places: [] }, entries);
      for (const splices of turns) {
        const after = splices.reduce(
          (list, [at, count, items]) => list.toSpliced(at, count, ...items.map((item) => [item])),
          entries,
        );
        const [ofShared, ofCopy]: [StorageChange<unknown>[], StorageChange<unknown>[]] = [[], []];

        const copied = writeList(ofCopy, FIELD, { entries, places }, structuredClone(after));
        places = writeList(ofShared, FIELD, { entries, places }, after);

        expect([ofShared, places]).toEqual([ofCopy, copied]);
        entries = after;
      }
    }),
  );
});

it('a list that a release stored whole opens, and converts in each direction', () => {
  const disk = new Map<string, unknown>([['keeper.log', { log: numbers(30) }]]);
  start(disk).edit(({ log }) => log.push(30));
  expect(joinLists(recordsOf(disk)).records).toEqual([{ key: 'keeper.log', value: { log: numbers(31) } }]);

  const other = new Map(disk);
  start(other).edit((state) => Object.assign(state, { log: null }));
  expect([...other]).toEqual([['keeper.log', { log: null }]]);
  start(disk, { durable: true });
  expect([...disk]).toEqual([['keeper', { log: numbers(31) }]]);
});

it.each<[string, (inner: Machine<unknown, unknown, unknown, unknown, unknown>) => object]>([
  ['with its own step', (inner) => ({ ...inner, step: inner.step.bind(inner) })],
  ['with its own start', (inner) => ({ ...inner, start: inner.start.bind(inner) })],
  ['that changes the machine', (inner) => Object.assign(inner, { step: inner.step.bind(inner) })],
])('a wrapper %s has each list whole, also one that was stored by entry', (_, wrap) => {
  const disk = new Map<string, unknown>();
  start(disk).edit((state) => (state.log = numbers(30)));
  expect(disk.size).toBe(31);

  const wrapped = start(disk, undefined, wrap as never);

  expect([...disk]).toEqual([['keeper.log', { log: numbers(30) }]]);
  wrapped.edit(({ log }) => log.push(30));
  expect([...disk]).toEqual([['keeper.log', { log: numbers(31) }]]);
});

it('a list is written alike whether its entries are shared objects or copies', () => {
  const shared = [{ type: 'NoOp' }, { type: 'Put' }, { type: 'Drop' }];
  const picks = fc.array(fc.nat(2), { maxLength: 30, size: 'max' });
  fc.assert(
    fc.property(picks, picks, (before, after) => {
      const diskOf = (entryOf: (pick: number) => unknown) => {
        const disk = new Map<string, unknown>();
        const node = start(disk);
        for (const each of [before, after]) node.edit((state) => (state.log = each.map(entryOf)));
        return disk;
      };

      expect(diskOf((pick) => ({ ...shared[pick] }))).toEqual(diskOf((pick) => shared[pick]));
    }),
  );
});

it('copies of the entries cost no writes when the head of a list is dropped', () => {
  const node = start(new Map());
  const entries = (from: number) =>
    numbers(40)
      .slice(from)
      .map((index) => ({ index }));
  node.edit((state) => (state.log = entries(0)));

  expect(node.edit((state) => (state.log = entries(3)))).toBe(3);
});

it('two writes from one state have the same result', () => {
  const [short, long] = [numbers(100), numbers(101)];
  const first = writeList([], FIELD, { entries: [], places: [] }, short);
  const before = { entries: long, places: writeList([], FIELD, { entries: short, places: first }, long) };

  writeList([], FIELD, before, long.slice(1));

  expect(writeList([], FIELD, before, [...long, 0]).slice(0, -1)).toEqual(before.places);
});
