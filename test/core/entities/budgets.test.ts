/** A handler or a step that is far beyond a limit fails before all of it is encoded. */

import { expect, it } from 'vitest';
import { dataCodec } from '../../../core/data/codec.js';
import { handleMessage } from '../../../core/entities/handle.js';
import { NO_ENTITY_RECORD } from '../../../core/entities/record.js';
import { defineEntity, type Entity, type HandlerContext } from '../../../core/machine/entity.js';
import { keptInput } from '../../../core/workflows/inputs.js';
import { counted, MANY } from '../../support/huge-values.js';

const TEXT = 'x'.repeat(100_000);
const NULL = dataCodec().encode(null);

type Receive = (items: readonly object[], context: HandlerContext<object, unknown, unknown>) => void;

const other = defineEntity<object, object>({ name: 'other', initial: {}, receive: () => undefined });

function handle(receive: Receive) {
  const { items, visits } = counted(TEXT);
  const entity = defineEntity<object, object, unknown, unknown>({
    name: 'large',
    initial: {},
    receive: (_state, _message, context) => receive(items, context),
  }) as unknown as Entity;
  const input = { id: 'a', message: NULL, wallMs: 1, ids: 'id' };
  return { ...handleMessage(entity, NO_ENTITY_RECORD, input), visits: visits() };
}

it.each<[string, Receive]>([
  ['the reply', (items, { reply }) => reply(items)],
  ['the event', (items, { publish }) => publish(items)],
  ['the message of a timer', (items, { after }) => after(1, items)],
  ['the message to "other"', (items, { send }) => send(other.of('b'), items)],
  ['the list of its events', (items, { publish }) => items.forEach((item) => publish(item))],
  ['the state with its timers', (items, { after }) => items.forEach((item) => after(1, item))],
  ['its outbox', (items, { send }) => items.forEach((item) => send(other.of('b'), item))],
])('%s', (what, receive) => {
  const { error, visits } = handle(receive);

  expect(error).toContain(`${what} has more than`);
  expect(visits).toBeLessThan(MANY / 10);
});

it('a timer that is replaced does not count any more', () => {
  const { error, timers } = handle((items, { after }) =>
    items.slice(0, 20).forEach((item) => after(1, item, 'same')),
  );

  expect([error, timers.length]).toEqual(['', 1]);
});

it('the input of a step is not copied whole', () => {
  const { items, visits } = counted(new Uint8Array(100_000));

  expect(keptInput(items).isCopy).toBeUndefined();
  expect(visits()).toBeLessThan(MANY / 10);
});
