import { expect, it } from 'vitest';
import { partsOfFile, unreachedIn } from './limit-goals.js';

it.each(partsOfFile(2))('the limits of %s', (_name, part) => {
  expect(unreachedIn(part)).toEqual([]);
});
