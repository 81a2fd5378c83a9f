/** An entity does not handle a message with a state that was stored for another `initial`. */

import { expect, it } from 'vitest';
import { dataCodec, defineEntity, type Entity } from '../../../core/index.js';
import { handleMessage, stateInRecord } from '../../../core/entities/handle.js';
import { NO_ENTITY_RECORD, type EntityRecord } from '../../../core/entities/record.js';
import { decodeEntityRecord, encodeEntityRecord } from '../../../core/wire/records/entity-record.js';

type Fields = Record<string, unknown>;

/** A message sets fields, and deletes those that it gives as null. */
const entityOf = (initial: object, more: object = {}) =>
  defineEntity<Fields, Fields>({
    name: 'note',
    initial: initial as Fields,
    receive(state, message) {
      for (const [field, value] of Object.entries(message))
        if (value === null) Reflect.deleteProperty(state, field);
        else state[field] = value;
    },
    ...more,
  }) as unknown as Entity;

function after(entity: Entity, before: EntityRecord, message: Fields = {}): EntityRecord {
  const input = { id: 'a', message: dataCodec().encode(message), wallMs: 1, ids: 'a' };
  const stored = decodeEntityRecord(encodeEntityRecord(handleMessage(entity, before, input)));
  if (!stored.ok) throw new Error(stored.reason);
  return stored.value;
}

const first = entityOf({ count: 0, owner: null });
const STORED = after(first, NO_ENTITY_RECORD, { count: 5 });
const { shape: _, ...OF_RELEASE_7 } = STORED;
const grown = { count: 0, owner: null, total: 0 };

it.each([
  ['a new field', STORED, entityOf(grown), 'total is new'],
  ['a new field beside an earlier record', OF_RELEASE_7, entityOf(grown), 'total is new'],
  ['a new version without `migrate`', STORED, entityOf(grown, { version: 2 }), 'total is new'],
  ['another kind', STORED, entityOf({ count: [], owner: null }), 'count went from number to Array'],
  ['a Map in place of the object', STORED, entityOf(new Map()), 'the Map is new'],
])('%s fails the message, and the state stays', (_, before, changed, reason) => {
  const failed = after(changed, before, { count: 6 });

  expect(failed.error).toMatch(new RegExp(`${reason}.*\`version\` above 1 and a \`migrate\``));
  expect(stateInRecord(first, failed)).toEqual({ count: 5, owner: null });
  expect(after(changed, failed).error).toBe(failed.error);
});

it('`migrate` lets the entity go on', () => {
  const second = entityOf(grown, { version: 2, migrate: (old: object) => ({ ...grown, ...old }) });

  const record = after(second, after(second, after(entityOf(grown), STORED)));

  expect([record.error, stateInRecord(second, record)]).toEqual(['', { count: 5, owner: null, total: 0 }]);
});

it.each([{ count: null }, { count: 'many' }, { more: 1 }])(
  'the same code goes on after its handler has stored %o',
  (change) => {
    expect(after(entityOf({ owner: null, count: 7 }), after(first, STORED, change)).error).toBe('');
  },
);

it('a state that has all fields of a changed `initial` goes on', () => {
  expect(after(entityOf({ count: 0 }), STORED).error).toBe('');
  expect(after(entityOf({ count: 0, owner: '' }), STORED).error).toBe('');
});

it('an earlier record may have a field of another kind', () => {
  expect(after(first, { ...OF_RELEASE_7, state: after(first, STORED, { count: 'many' }).state }).error).toBe(
    '',
  );
});
