import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { isInSpan } from '../../../core/keys/key-span.js';
import type { WatchScope } from '../../../core/watches/frames.js';
import { covers, touches } from '../../../core/watches/scope.js';
import { runs } from '../../support/tiers.js';

/** All texts of these characters, up to the length. */
function texts(length: number): string[] {
  return length === 0 ? [''] : ['', ...texts(length - 1).flatMap((text) => [...'/ab'].map((c) => c + text))];
}

const KEYS = texts(6).slice(1);
const name = fc.constantFrom(...texts(3).slice(1));
const maybe = fc.option(name, { nil: undefined });
const scope = fc.oneof<fc.Arbitrary<WatchScope>[]>(
  fc.record({ key: name }),
  fc.record({ prefix: fc.constantFrom(...texts(3)) }),
  fc.record({ keySpace: fc.constantFrom('a', 'ab', 'a/a'), start: maybe, end: maybe }),
);
const border = fc.constantFrom('', 'a', 'ab', 'b');
const span = fc.tuple(fc.constantFrom('a', 'ab', 'a/a'), border, border).map(([keySpace, start, end]) => ({
  keySpace,
  start: start && `${keySpace}/${start}`,
  end: end && `${keySpace}/${end}`,
}));

it('a span touches every scope with which it has a key in common', () => {
  fc.assert(
    fc.property(scope, span, (scope, span) => {
      if (KEYS.some((key) => covers(scope, key) && isInSpan(span, key)))
        expect(touches(scope, span)).toBe(true);
    }),
    { numRuns: runs(1_000) },
  );
});

it.each<WatchScope>([
  { key: 'users/a' },
  { key: 'users/n/mail' },
  { prefix: 'users/a' },
  { prefix: 'users/n/' },
  { prefix: 'users2' },
  { keySpace: 'users', end: 'users/m' },
  { keySpace: 'users/n' },
])('the upper half of a key space does not touch %j', (scope) => {
  expect(touches(scope, { keySpace: 'users', start: 'users/m', end: '' })).toBe(false);
});
