import fc from 'fast-check';
import { expect, it } from 'vitest';
import { findRoundedNumber } from '../../../../runtime-node/service/http/exact-numbers.js';

it.each([
  '1234567890123456789',
  '-9007199254740993',
  '9007199254740993.0',
  '1e999',
  '1e-999',
  '0.12345678901234567891',
])('finds %s, but not in a string', (number) => {
  expect(findRoundedNumber(`{"a\\"${number}": ["${number}\\\\", ${number}]}`)).toBe(number);
  expect(findRoundedNumber(`["\\"${number}"]`)).toBeUndefined();
});

it.each(['0.10000000000000001', '1.500000000000000000000', '1E21', '0e5', '9007199254740992'])(
  'takes %s',
  (number) => {
    expect(findRoundedNumber(number)).toBeUndefined();
  },
);

it('takes whatever JavaScript writes, and finds every integer that would be written differently', () => {
  fc.assert(
    fc.property(fc.jsonValue(), fc.bigInt({ min: -(10n ** 20n), max: 10n ** 20n }), (value, integer) => {
      const isKept = String(Number(integer)) === String(integer);
      expect(findRoundedNumber(`[${JSON.stringify(value)},${integer}]`)).toBe(
        isKept ? undefined : String(integer),
      );
    }),
    { numRuns: 500 },
  );
});
