/**
 * Batches take turns: a node works on a bounded number of their rows at a time, and each batch in line starts a few before
 * it goes to the end of the line. So a large batch delays neither single requests nor small batches by its own length.
 */

export interface Turns {
  /** Why a batch of so many rows is refused as a whole; undefined where it may get in line. */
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
  /** Bytes that it carries, or brings back. */
  readonly sizeOf: (item: Item) => number;
  readonly work: (item: Item) => Promise<Result>;
  /** Without it, every item is done. */
  readonly rest?: {
    /** Asked before each turn: when it is false, nothing more is done. */
    readonly isWanted: () => boolean;
    /** The result of what is not done. */
    readonly skip: (item: Item) => Result;
  };
}

interface InLine {
  /** Starts some rows. False when there are no more to start. */
  readonly takeTurn: () => boolean;
}

/** What one batch starts in its turn. */
const ROWS_PER_TURN = 32;
const BYTES_PER_TURN = 1 << 20;
/** Bytes of rows that are worked on at a time, unless a single row has more. */
const MAX_BYTES_UNDER_WAY = 16 << 20;

export interface TurnsOptions {
  /** Rows that are worked on at a time. */
  readonly maxRows: number;
  /** Rows that may wait when another batch comes. */
  readonly maxWaiting: number;
}

export function createTurns({ maxRows, maxWaiting }: TurnsOptions): Turns {
  const line: InLine[] = [];
  let rows = 0;
  let bytes = 0;
  let waiting = 0;
  let isDue = false;

  function hasRoom(): boolean {
    return rows < maxRows && bytes < MAX_BYTES_UNDER_WAY;
  }

  function advance(): void {
    isDue = false;
    while (hasRoom()) {
      const next = line.shift();
      if (next === undefined) return;
      if (next.takeTurn()) line.push(next);
    }
  }

  /** Once for all rows that end together: rows that start together share a write. */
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
            (count >= ROWS_PER_TURN || size >= BYTES_PER_TURN || !hasRoom())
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
        : `overloaded: ${waiting} rows of batches wait on this node, and ${count} more are too many ` +
          '(maxBatchRowsWaiting); nothing was executed: retry it later',
    run,
    underWay: () => rows,
    waiting: () => waiting,
  };
}
