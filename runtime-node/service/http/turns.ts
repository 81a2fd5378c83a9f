/**
 * Round-robin scheduling of batches. A node works on a bounded number of rows at a time, and each queued batch starts a few rows
 * before it goes to the back of the queue. So a large batch does not delay single requests or small batches for its whole length.
 */

export interface Turns {
  /** The reason for refusing a batch with this many rows; undefined if it may be queued. */
  refusal(rows: number): string | undefined;
  /**
   * Does the work for every item, in the order of the items, and resolves to the results in the same order.
   */
  run<Item, Result>(batch: Batch<Item, Result>): Promise<readonly Result[]>;
  /** Rows that are being worked on. */
  underWay(): number;
  /** Rows that wait for their turn. */
  waiting(): number;
}

export interface Batch<Item, Result> {
  readonly items: readonly Item[];
  /** The bytes of the item's request or answer. */
  readonly sizeOf: (item: Item) => number;
  readonly work: (item: Item) => Promise<Result>;
  /** Allows skipping the remaining items. Without it, every item is executed. */
  readonly rest?: {
    /** Checked before each turn. Once it returns false, no more items are started. */
    readonly isWanted: () => boolean;
    /** The result for a skipped item. */
    readonly skip: (item: Item) => Result;
  };
}

interface InLine {
  /** Starts some rows. False when there are no more to start. */
  readonly takeTurn: () => boolean;
}

/** The number of rows that one batch starts in its turn. */
const ROWS_PER_TURN = 32;
const BYTES_PER_TURN = 1 << 20;
/** The maximum total size of the rows in progress, unless a single row is larger. */
const MAX_BYTES_UNDER_WAY = 16 << 20;

export interface TurnsOptions {
  /** The maximum number of rows in progress. */
  readonly maxRows: number;
  /** The maximum number of waiting rows, including those of a new batch. If no row waits, a batch of any size is accepted. */
  readonly maxWaiting: number;
}

export function createTurns({ maxRows, maxWaiting }: TurnsOptions): Turns {
  const line: InLine[] = [];
  let rows = 0;
  let bytes = 0;
  let waiting = 0;
  let isDue = false;

  function hasCapacity(): boolean {
    return rows < maxRows && bytes < MAX_BYTES_UNDER_WAY;
  }

  function advance(): void {
    isDue = false;
    while (hasCapacity()) {
      const next = line.shift();
      if (next === undefined) return;
      if (next.takeTurn()) line.push(next);
    }
  }

  /** Advances once for all rows that end together, because rows that start together share a write. */
  function advanceSoon(): void {
    if (isDue || line.length === 0) return;
    isDue = true;
    setImmediate(advance);
  }

  function run<Item, Result>(batch: Batch<Item, Result>): Promise<readonly Result[]> {
    const { items, sizeOf, work, rest } = batch;
    if (items.length === 0) return Promise.resolve([]);
    return new Promise((resolve, reject) => {
      const results = new Array<Result>(items.length);
      let started = 0;
      let ended = 0;

      const end = (index: number, result: Result): void => {
        results[index] = result;
        ended += 1;
        if (ended === items.length) resolve(results);
      };
      const start = (index: number, item: Item, size: number): void => {
        rows += 1;
        bytes += size;
        work(item)
          .then((result) => end(index, result), reject)
          .finally(() => {
            rows -= 1;
            bytes -= size;
            advanceSoon();
          });
      };
      const takeTurn = (): boolean => {
        const skip = rest === undefined || rest.isWanted() ? undefined : rest.skip;
        let size = 0;
        for (let count = 0; started < items.length; count += 1) {
          if (
            skip === undefined &&
            count > 0 &&
            (count >= ROWS_PER_TURN || size >= BYTES_PER_TURN || !hasCapacity())
          )
            return true;
          const index = started;
          const item = items[index] as Item;
          started += 1;
          waiting -= 1;
          if (skip !== undefined) {
            end(index, skip(item));
            continue;
          }
          const own = sizeOf(item);
          size += own;
          start(index, item, own);
        }
        return false;
      };
      waiting += items.length;
      line.push({ takeTurn });
      advance();
    });
  }

  return {
    refusal: (count) =>
      waiting === 0 || waiting + count <= maxWaiting
        ? undefined
        : `${waiting} rows of batches wait on this node, and ${count} more are too many (maxBatchRowsWaiting)`,
    run,
    underWay: () => rows,
    waiting: () => waiting,
  };
}
