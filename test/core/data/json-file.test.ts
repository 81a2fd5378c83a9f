import fc from 'fast-check';
import { expect, it } from 'vitest';

import { parseJsonFile, UnreadableJson } from '../../../core/data/json-file.js';

it('reads what JSON.parse reads, with the same names in different objects', () => {
  fc.assert(
    fc.property(fc.jsonValue(), fc.nat(2), (value, indent) => {
      const text = JSON.stringify([{ a: value, '"\\': { a: '{"a":1,"a":2}' } }, { a: 1 }], null, indent);
      expect(parseJsonFile(text)).toEqual(JSON.parse(text));
    }),
  );
});

it.each([
  ['{\n"a": {"b": 1},\r\n"\\u0061": 2}', 'line 3 has the name "a" again, after line 2'],
  ['{\n  // old\n  "a": 1\n}', '(line 2): JSON has no comments'],
  ['[1,\n/* two */ 2]', '(line 2): JSON has no comments'],
  ['[1,\n2,\n]', 'it is not valid JSON (line'],
  ['{"a":\nsecret}', 'it is not valid JSON (line 2)'],
  ['{"a":\n[1', '(line 2); was the file cut off?'],
])('refuses %j with its line', (text, message) => {
  expect(() => parseJsonFile(text)).toThrow(message);
});

it('gives a value or its own error for any text', () => {
  const text = fc.string({ unit: fc.constantFrom(...'{}[]":,\\/ \n1a') });
  fc.assert(
    fc.property(text, (given) => {
      try {
        expect(parseJsonFile(given)).toEqual(JSON.parse(given));
      } catch (error) {
        expect(error).toBeInstanceOf(UnreadableJson);
      }
    }),
  );
});
