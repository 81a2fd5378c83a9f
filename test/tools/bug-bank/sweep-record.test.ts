import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { BUGS, type Bug } from './bugs.js';
import { ROOT } from './mutant.js';
import { DEFAULT_SWEEP, describeRecords, formatRecords, SWEEP_SEEDS } from './sweep-record.js';

const bug = (id: string, name: string): Bug => ({ id, name, category: 'node', edits: [] });
const bank = [bug('b', 'a longer mistake'), bug('a', 'short')];
const found = { seed: 17, seconds: 4.2, property: 'one vote a term' };

describe('the record of the default sweep', () => {
  it('has what was found in the order of the bank', () => {
    const json = formatRecords(bank, { a: found, b: { seed: 150 }, c: { seed: 1 } });

    expect(json).toBe(
      '{\n  "b": {"seed":150},\n  "a": {"seed":17,"seconds":4.2,"property":"one vote a term"}\n}\n',
    );
  });

  it('is printed as a table', () => {
    const text = describeRecords(bank, { a: found, b: { seed: 150 } });

    expect(text).toContain(
      `finds 1 of 2 mistakes within ${SWEEP_SEEDS} seeds (50 %): 0 within 3 CPU seconds, 1 within 10`,
    );
    expect(text).toContain(
      [
        '| subject | id  | the mistake      | first seed | CPU seconds | found by        |',
        '| ------- | --- | ---------------- | ---------: | ----------: | --------------- |',
        '| node    | `b` | a longer mistake |      > 150 |           – | –               |',
        '| node    | `a` | short            |         17 |         4.2 | one vote a term |',
      ].join('\n'),
    );
  });

  it('is what the command prints', () => {
    const text = execFileSync(process.execPath, [join(ROOT, 'dist/test/tools/bug-bank/main.js'), '--table'], {
      encoding: 'utf8',
    });
    const rows = [...text.matchAll(/^\| [^|]+ \| `([^`]+)` .* \| +((?:> )?\d+) \|[^|]+\|[^|]+\|$/gm)];

    const seeds = Object.entries(DEFAULT_SWEEP).map(([id, { seed, property }]) => [
      id,
      property === undefined ? `> ${seed}` : String(seed),
    ]);

    expect(rows.map(([, id, seed]) => [id, seed])).toEqual(seeds);
  });

  it('has every mistake', () => {
    const ids = BUGS.map(({ id }) => id);
    const known = Object.keys(DEFAULT_SWEEP);

    // `npm run bank -- --sweep --write --bug ID` measures a new one.
    expect(ids.filter((id) => !known.includes(id))).toEqual([]);
    expect(known.filter((id) => !ids.includes(id))).toEqual([]);
  });
});
