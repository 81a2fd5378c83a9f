import { runInNewContext } from 'node:vm';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { readValue, writeValue } from '../../../core/data/tagged-json.js';
import { runs } from '../../support/tiers.js';

const read = (text: unknown): unknown => readValue(JSON.stringify({ $date: text }));

it('every date comes back as it was, also an invalid one', () => {
  const edges = [NaN, 8.64e15, -8.64e15, -62_167_219_200_000, -62_167_219_200_001, -60e12];

  fc.assert(
    fc.property(fc.date(), (date) => void expect(readValue(writeValue(date))).toEqual(date)),
    { numRuns: runs(2_000), examples: edges.map((ms): [Date] => [new Date(ms)]) },
  );
});

it('a date of another realm is a date', () => {
  expect(writeValue(runInNewContext('new Date(5)'))).toBe('{"$date":"1970-01-01T00:00:00.005Z"}');
});

it.each([
  '2028-02-29',
  '2030-01-31T12:00:00Z',
  '2030-01-31T12:00:00.5-08:30',
  '2030-01-31T00:00:00.123456+01:00',
])('a client may write %s', (text) => expect(read(text)).toEqual(new Date(text)));

it.each([
  '2030-02-29',
  '2030-13-01',
  '2030-01-00',
  '2030-01-31T24:00:00Z',
  '2030-01-31T12:00:00',
  '+275760-09-13T00:00:00.001Z',
  'tomorrow',
  '',
])('"%s" is refused', (text) => {
  expect(() => read(text)).toThrow('the value of "$date" must be a day or a time with its zone');
});

it('records with the field `$date` stay records', () => {
  const stored = '{"$record":{"$date":"2030-01-31T12:00:00.000Z"}}';

  expect(readValue(stored)).toEqual({ $date: '2030-01-31T12:00:00.000Z' });
  expect(writeValue(readValue(stored))).toBe(stored);
  expect([read(5), readValue('{"$date":"2030-01-31","a":1}')]).toEqual([
    { $date: 5 },
    { $date: '2030-01-31', a: 1 },
  ]);
});
