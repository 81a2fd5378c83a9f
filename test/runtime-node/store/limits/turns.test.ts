import fc from 'fast-check';
import { expect, it } from 'vitest';

import { createTurns, type Turns } from '../../../../runtime-node/service/http/turns.js';
import { runs } from '../../../support/tiers.js';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** A batch with the given number of rows. Each is logged when it begins, and ends a turn later. */
function batch(
  turns: Turns,
  name: string,
  rows: number,
  begun: string[],
  bytes = 1,
): Promise<readonly number[]> {
  return turns.run({
    items: Array.from({ length: rows }, (_, at) => at),
    sizeOf: () => bytes,
    work: async (at) => {
      begun.push(name);
      await turn();
      return at;
    },
  });
}

it('serves a small batch between the rows of a large one', async () => {
  const turns = createTurns({ maxRows: 100, maxWaiting: 1_000_000 });
  const begun: string[] = [];

  const large = batch(turns, 'large', 10_000, begun);
  await batch(turns, 'small', 3, begun);

  expect(begun.indexOf('small')).toBeLessThan(400);
  expect(await large).toHaveLength(10_000);
});

it('works on a bounded number of rows and bytes, and gives every result its place', async () => {
  const batches = fc.array(fc.tuple(fc.nat(300), fc.nat(20 << 20)), { minLength: 1, maxLength: 5 });
  const check = async (shapes: readonly (readonly [number, number])[]): Promise<void> => {
    const turns = createTurns({ maxRows: 50, maxWaiting: 0 });
    let underWay = 0;
    let bytesUnderWay = 0;
    const done = await Promise.all(
      shapes.map(([rows, bytes]) =>
        turns.run({
          items: Array.from({ length: rows }, (_, at) => at),
          sizeOf: () => bytes,
          work: async (at) => {
            // One row may always begin, however large it is.
            expect(bytesUnderWay).toBeLessThan(16 << 20);
            underWay += 1;
            bytesUnderWay += bytes;
            expect(underWay).toBeLessThanOrEqual(50);
            await turn();
            underWay -= 1;
            bytesUnderWay -= bytes;
            return at;
          },
        }),
      ),
    );

    expect(done).toEqual(shapes.map(([rows]) => Array.from({ length: rows }, (_, at) => at)));
    expect([turns.underWay(), turns.waiting()]).toEqual([0, 0]);
  };
  await fc.assert(fc.asyncProperty(batches, check), { numRuns: runs(30) });
});

it('does no more than was begun when nobody waits any longer', async () => {
  const turns = createTurns({ maxRows: 10, maxWaiting: 0 });
  let done = 0;

  const results = await turns.run({
    items: Array.from({ length: 1_000 }, (_, at) => at),
    sizeOf: () => 1,
    work: async () => {
      done += 1;
      await turn();
      return 'done';
    },
    rest: { isWanted: () => done < 20, skip: () => 'skipped' },
  });

  expect(done).toBe(20);
  expect(results.filter((result) => result === 'skipped')).toHaveLength(980);
});

it('refuses a batch when too many rows wait, but takes one of any size when none do', async () => {
  const turns = createTurns({ maxRows: 1, maxWaiting: 10 });
  expect(turns.refusal(1_000)).toBeUndefined();

  const first = batch(turns, 'first', 6, []);

  expect(turns.refusal(5)).toBeUndefined();
  expect(turns.refusal(6)).toMatch(/^5 rows .*maxBatchRowsWaiting/);
  await first;
});
