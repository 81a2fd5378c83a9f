import { expect, it } from 'vitest';
import { FIRST_ROUND, isCloseEnough } from '../../../core/actors/ranges/rounds.js';

const MIB = 1 << 20;

it.each([
  ['one batch', { copied: 100, bytes: MIB }, true],
  ['many keys', { copied: 101, bytes: MIB }, false],
  ['few keys with a long history', { copied: 1, bytes: 50 * MIB }, false],
  ['a round that is half of the one before', { copied: 1, bytes: 25 * MIB, bytesBefore: 50 * MIB }, false],
  ['a round that is as large as the one before', { copied: 1, bytes: 45 * MIB, bytesBefore: 50 * MIB }, true],
  ['the last round', { number: 8, copied: 101, bytes: MIB }, true],
])('whether a range is frozen after %s', (_, round, expected) => {
  expect(isCloseEnough({ ...FIRST_ROUND, ...round }, 100, 8)).toBe(expected);
});
