import fc from 'fast-check';
import { expect, it } from 'vitest';
import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { isHandled, withHandled } from '../../../core/entities/handled.js';
import { idBefore, idPrefix, messageId } from '../../../core/entities/message-ids.js';
import type { Handled } from '../../../core/entities/record.js';
import { plainEnvelope } from '../../../core/operations/entity-command.js';

const idOf = (number: number) => messageId(idPrefix(ZERO_TIMESTAMP, number), 1);

it('knows exactly the handled messages, in any order, with one interval more than there are gaps', () => {
  const numbers = Array.from({ length: 40 }, (_, i) => i);
  fc.assert(
    fc.property(fc.shuffledSubarray(numbers), fc.nat(40), (order, searching) => {
      const waiting = new Set(numbers);
      let handled: readonly Handled[] = [];
      order.forEach((number, step) => {
        const earlier = numbers.findLast((other) => other < number && waiting.has(other));
        const known = earlier === undefined ? '' : idOf(earlier);
        const previous = step < searching ? idBefore(idOf(number)) : known;
        handled = withHandled(handled, { ...plainEnvelope('send', idOf(number)), previous });
        waiting.delete(number);
      });

      const unhandled = numbers.filter((number) => !isHandled(handled, plainEnvelope('send', idOf(number))));
      expect(unhandled).toEqual([...waiting]);
      expect(handled.length).toBeLessThanOrEqual(waiting.size + 1 + searching);
      expect(isHandled(handled, { ...plainEnvelope('send', idOf(order[0] ?? 0)), channel: 2 })).toBe(false);
    }),
    { seed: 1 },
  );
});
