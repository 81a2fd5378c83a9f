import fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { freezeDeep } from '../../../sim/system/freeze.js';
import { runs } from '../../support/tiers.js';

const stateOf = (length: number) => ({ actor: { log: Array.from({ length }, (_, i) => ({ items: [i] })) } });

function isAllFrozen(value: unknown): boolean {
  return (
    typeof value !== 'object' ||
    value === null ||
    (Object.isFrozen(value) && Object.values(value).every(isAllFrozen))
  );
}

it('freezes all of a state, whatever it was made from', () => {
  const splices = fc.array(fc.tuple(fc.nat(100), fc.nat(2), fc.nat(2)), { maxLength: 3 });

  fc.assert(
    fc.property(fc.constantFrom(5, 100), fc.boolean(), splices, (length, isFrozen, edits) => {
      const before = isFrozen ? freezeDeep(stateOf(length)) : stateOf(length);
      const log = edits.reduce(
        (list, [at, count, added]) => list.toSpliced(at, count, ...stateOf(added).actor.log),
        before.actor.log,
      );

      expect(isAllFrozen(freezeDeep({ actor: { log } }, before))).toBe(true);
    }),
    { numRuns: runs(500) },
  );
});

it('does not look at the items that a list has kept', () => {
  const before = freezeDeep(stateOf(1_000));
  const after = { actor: { log: [...before.actor.log.with(500, { items: [] }), { items: [] }] } };
  const looks = vi.spyOn(Object, 'isFrozen');

  freezeDeep(after, before);

  const count = looks.mock.calls.length;
  looks.mockRestore();
  expect(count).toBeLessThan(30);
});
