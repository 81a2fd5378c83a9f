import { expect, it } from 'vitest';
import { dataCodec } from '../../../core/data/codec.js';
import { createMachine } from '../../../core/machine/actor-machine.js';
import type { Actor } from '../../../core/machine/actor.js';
import type { StoredRecord } from '../../../core/machine/machine.js';
import { monotonicMs, wallMs } from '../../../core/machine/units.js';
import { createGuard } from '../../../sim/system/guard.js';
import { carrierOf, dataKeptBy, type Codec } from '../../../sim/world/encoding.js';

interface Own {
  object: Record<string, unknown>;
  map: Map<string, unknown>;
}

const KEEPERS = {
  object: (own: Own, name: string, entry: unknown) => void (own.object[name] = entry),
  map: (own: Own, name: string, entry: unknown) => void own.map.set(name, entry),
};
const FIELDS = ['object', 'map'] as const;
const TIME = { now: { monotonic: monotonicMs(0), wall: wallMs(0) }, entropy: 0 };

/** A guarded node that has stored 100 entries in a field. */
function nodeWith(field: keyof Own, first: unknown, codec: Codec<unknown> | undefined) {
  const entries = [first];
  const keeper: Actor<Own, never, number, never> = {
    initial: { object: {}, map: new Map() },
    durableFields: [field],
    request: (own, i) => KEEPERS[field](own as Own, `k${i}`, entries[i]),
  };
  const machine = createGuard({
    system: 'keeper',
    nodes: 1,
    messages: carrierOf(codec),
    stored: carrierOf(codec),
    storedData: dataKeptBy(codec),
    checksPurity: true,
    shares: { Send: false, Persist: false },
  }).watch(1, () => createMachine({ actors: { keeper } }));
  let stored: readonly StoredRecord<unknown>[] = [];
  const start = () => machine.start({ ...TIME, incarnation: 'a', stored }).state;
  let state = start();
  function step(request: number): void {
    const taken = machine.step(state, {
      ...TIME,
      events: [{ type: 'RequestReceived', token: request, request }],
    });
    for (const effect of taken.effects)
      if (effect.type === 'Persist') stored = effect.changes.filter((change) => change.type === 'Put');
    state = taken.state;
  }
  const add = (entry: unknown): void => step(entries.push(entry) - 1);
  step(0);
  for (let i = 1; i < 100; i += 1) add({ i });
  return { add, start };
}

it.each(FIELDS)('a write of a large %s does not look into its old entries', (field) => {
  let looks = 0;
  const watched = new Proxy({ i: 0 }, { ownKeys: (target) => ((looks += 1), Reflect.ownKeys(target)) });
  const { add } = nodeWith(field, watched, dataCodec());
  looks = 0;

  for (let i = 0; i < 20; i += 1) add({ i });

  expect(looks).toBe(0);
});

it.each(FIELDS)('a start gets a copy of a large %s', (field) => {
  const constant = { i: 0 };

  const { object, map } = nodeWith(field, constant, dataCodec()).start().actors.keeper;

  const restored = field === 'map' ? map.get('k0') : object.k0;
  expect(restored).toEqual(constant);
  expect(restored).not.toBe(constant);
});

it.each(FIELDS)('a new entry of a large %s must be data', (field) => {
  const { add } = nodeWith(field, 0, dataCodec());

  expect(() => add({ list: [new URL('a:b')] })).toThrow('an instance of URL');
});

it('without a codec, a large record may have no Map', () => {
  const { add } = nodeWith('object', 0, undefined);

  expect(() => add(new Map())).toThrow('an instance of Map');
});
