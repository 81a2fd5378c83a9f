import { deserialize, serialize } from 'node:v8';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { dataCodec, defineEntity, type Entity, type EntityDefinition } from '../../../core/index.js';
import { handleMessage, stateInRecord } from '../../../core/entities/handle.js';
import type { EntityInput } from '../../../core/entities/input.js';
import { NO_ENTITY_RECORD } from '../../../core/entities/record.js';
import {
  decodeEntityRecord,
  encodeEntityRecord,
  hasTimers,
} from '../../../core/wire/records/entity-record.js';
import { entityRecord } from './arbitraries.js';

type Definition = EntityDefinition<Record<string, unknown>, unknown, unknown>;

const { encode } = dataCodec();
const entityOf = (changes: Partial<Definition>) =>
  defineEntity({
    name: 'e',
    initial: { n: 0 },
    maxBytes: 100,
    receive: (state) => void (state.n = 1),
    ...changes,
  } as Definition) as unknown as Entity;
const INPUT: EntityInput = { id: 'a', message: encode('m'), wallMs: 1_000, ids: 'a' };
const ONE = handleMessage(entityOf({}), NO_ENTITY_RECORD, INPUT);

describe('a message that fails changes neither the state nor the timers', () => {
  it.each<[string, Definition['receive']]>([
    [
      'no way',
      () => {
        throw new Error('no way');
      },
    ],
    [
      'has no text',
      () => {
        throw Object.create(null);
      },
    ],
    ['the state cannot be stored: value.f is a function', (state) => void (state.f = () => 1)],
    [
      'the reply cannot be stored: value.at is an instance of RegExp',
      (_s, _m, { reply }) => reply({ at: /a/ }),
    ],
    ['contains itself', (state) => void (state.self = state)],
    ['the limit is 100', (state) => void (state.text = 'x'.repeat(100))],
    ['the state with its 5 timers', (_s, _m, { after }) => [1, 2, 3, 4].forEach((ms) => after(ms, 0))],
    ['but got NaN', (_s, _m, { after }) => after(NaN, 0)],
    ['called twice', (_s, _m, { reply }) => [1, 2].forEach(reply)],
    ['returned a value', () => 7],
    ['remove `async`', (): unknown => Promise.reject(new Error('late'))],
  ])('%s', (error, mistake) => {
    const entity = entityOf({
      receive(state, message, context) {
        state.n = 2;
        context.after(5, 'timer');
        return mistake(state, message, context);
      },
    });

    expect(handleMessage(entity, ONE, INPUT)).toEqual({ ...ONE, error: expect.stringContaining(error) });
  });
});

it('a change of the state after the handler has returned throws, because it would not be stored', () => {
  let kept = { list: [0] };
  const receive: Definition['receive'] = (state) => void (kept = state as typeof kept);
  handleMessage(entityOf({ initial: { list: [1] }, receive }), NO_ENTITY_RECORD, INPUT);

  expect(() => kept.list.push(2)).toThrow(TypeError);
});

describe('a timer', () => {
  const set = handleMessage(entityOf({ receive: (_s, _m, { after }) => after(700, 't') }), ONE, INPUT);
  const fired = { ...INPUT, timer: set.timers[0], wallMs: 5 };

  it('sees at least its own time, whatever the wall clock shows, and later messages no earlier one', () => {
    const record = handleMessage(entityOf({}), set, fired);

    expect(record).toMatchObject({ now: 1_700, timers: [] });
    expect(handleMessage(entityOf({}), record, INPUT).now).toBe(1_700);
  });

  it('is set again with back-off when its handler fails', () => {
    expect(handleMessage(entityOf({ receive: () => 1 }), set, fired).timers).toEqual([
      {
        number: 2,
        delayMs: 1_400,
        dueAt: 1_700,
        message: encode('t'),
        error: expect.stringContaining('returned a value'),
      },
    ]);
  });
});

describe('a state of an older version', () => {
  it('is migrated once', () => {
    const newer = entityOf({ version: 3, migrate: (old, from) => ({ old, from }), receive: () => undefined });

    const record = handleMessage(newer, handleMessage(newer, ONE, INPUT), INPUT);

    expect([record.version, stateInRecord(newer, record)]).toEqual([3, { old: { n: 1 }, from: 1 }]);
  });

  it('leaves `initial` as it is, although migrate has taken parts of it', () => {
    const initial = { n: 0, list: [] };
    const newer = entityOf({
      version: 2,
      initial,
      migrate: (old) => ({ ...initial, ...(old as object) }),
      receive: (state) => void (state.list as number[]).push(1),
    });

    expect(stateInRecord(newer, handleMessage(newer, ONE, INPUT))).toEqual({ n: 1, list: [1] });
    expect(initial.list).toEqual([]);
  });

  it('stays when the migration fails', () => {
    const newer = entityOf({ version: 2, migrate: () => undefined as never });

    expect(handleMessage(newer, ONE, INPUT)).toEqual({ ...ONE, error: 'migrate must return the new state' });
  });
});

describe('after a rollback of the code', () => {
  const withField = {
    initial: { n: 0, more: 0 },
    receive: (state) => void (state.more = 7),
  } satisfies Partial<Definition>;

  it('a field that the older code does not know stays', () => {
    const newer = entityOf(withField);

    const record = handleMessage(entityOf({}), handleMessage(newer, NO_ENTITY_RECORD, INPUT), INPUT);

    expect(stateInRecord(newer, record)).toEqual({ n: 1, more: 7 });
    expect(handleMessage(newer, record, INPUT).error).toBe('');
  });

  it('the state of a newer version stays, and the message fails', () => {
    const record = handleMessage(entityOf({ ...withField, version: 2 }), NO_ENTITY_RECORD, INPUT);

    expect(handleMessage(entityOf({}), record, INPUT)).toEqual({
      ...record,
      error: expect.stringContaining('use the newer code'),
    });
  });
});

it('a handler does not change an earlier record through a codec that gives views of its bytes', () => {
  const entity = entityOf({
    initial: { bytes: Uint8Array.of(1) },
    codec: {
      encode: (state) => Uint8Array.from((state as { bytes: Uint8Array }).bytes),
      decode: (bytes) => ({ ok: true, value: { bytes } }),
    },
    receive: (state) => void (state.bytes as Uint8Array).set((state.bytes as Uint8Array).map((n) => n + 1)),
  });

  const first = handleMessage(entity, NO_ENTITY_RECORD, INPUT);
  const second = handleMessage(entity, first, INPUT);

  expect([first.state, second.state]).toEqual([Uint8Array.of(2), Uint8Array.of(3)]);
});

it('another codec gets plain values', () => {
  const entity = entityOf({
    initial: { at: new Date(5) },
    codec: { encode: serialize, decode: (bytes) => ({ ok: true, value: deserialize(bytes) }) },
    receive: (state, _message, { reply }) => reply([state]),
  });

  const { reply } = handleMessage(entity, NO_ENTITY_RECORD, { ...INPUT, message: serialize(1) });

  expect(deserialize(reply as Uint8Array)).toEqual([{ at: new Date(5) }]);
});

it.each([
  [{ name: 'a:b' }, 'name must have'],
  [{ initial: 0 }, 'such as { count: 0 }'],
  [{ initial: { at: /a/ } }, 'initial cannot be stored'],
  [{ version: 0 }, 'version must be'],
  [{ maxBytes: 1e9 }, 'maxBytes must be'],
  [{ receive: undefined }, '"receive" is missing'],
])('the definition %j is refused', (changes, problem) => {
  expect(() => entityOf(changes as Definition)).toThrow(problem);
});

describe('a record', () => {
  it('is read back as it was, and its length tells whether it has timers', () => {
    fc.assert(
      fc.property(entityRecord, (value) => {
        const encoded = new Uint8Array(encodeEntityRecord(value));

        expect(decodeEntityRecord(encoded)).toEqual({ ok: true, value });
        expect(hasTimers(encoded.length)).toBe(value.timers.length > 0);
      }),
    );
  });

  it('that is damaged makes no exception', () => {
    fc.assert(
      fc.property(entityRecord, fc.nat(), fc.nat(255), (value, place, byte) => {
        const encoded = new Uint8Array(encodeEntityRecord(value));
        encoded[place % encoded.length] = byte;

        expect(() => decodeEntityRecord(encoded)).not.toThrow();
      }),
    );
  });
});
