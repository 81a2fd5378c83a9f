/**
 * The layout of the picture of a counterexample: a row for each client, and a column for each invocation or answer. Columns are
 * as wide as the labels over them need.
 */

export interface Bar {
  readonly client: string;
  readonly invokedAt: number;
  readonly answeredAt: number | undefined;
  readonly text: string;
  /** `placed`: part of the legal prefix. `blocked`: cannot come next. `idle`: would have no effect. */
  readonly kind: 'placed' | 'blocked' | 'idle';
  /**
   * The bar's label: for a `placed` operation its position in the legal order, by which the bars are sorted; otherwise a letter.
   */
  readonly mark: string;
}

export interface PlacedBar extends Bar {
  /** The bar's text, shortened to the length that is drawn. */
  readonly label: string;
  readonly row: number;
  /** The left edge of the bar, in pixels from the left edge of the timeline. */
  readonly x: number;
  readonly width: number;
  /** The x position of the bar's mark. For the operations of the legal prefix, these positions follow their order. */
  readonly pointX: number;
}

export interface Track {
  readonly client: string;
  readonly firstRow: number;
  /** The number of the client's rows. It is more than one if the client's operations overlap. */
  readonly rows: number;
}

export interface Layout {
  readonly bars: readonly PlacedBar[];
  readonly tracks: readonly Track[];
  readonly rows: number;
  readonly labelWidth: number;
  readonly width: number;
}

const shownLetters = 36;
const leastColumn = 14;
/** The width of a bar beyond its text: the mark on the left, and a small margin on the right. */
const padding = 34;
const gap = 6;

export function layOut(bars: readonly Bar[], letterWidth: number): Layout {
  const rankOf = ranks(bars);
  const columns = columnsFor(bars, rankOf, letterWidth);
  const labelWidth = Math.max(0, ...bars.map(({ client }) => client.length * letterWidth)) + 16;
  const leftOf = leftEdges(columns, labelWidth);
  const { tracks, rowOf, rows } = assignRows(bars);
  let latestPoint = -Infinity;
  const placed = bars.map((bar, index): PlacedBar => {
    const x = leftOf(rankOf.start(bar));
    const width = leftOf(rankOf.end(bar)) - x - gap;
    const earliest = x + 14;
    if (bar.kind === 'placed') {
      latestPoint = Math.min(Math.max(earliest, latestPoint + 10), Math.max(earliest, x + width - 10));
    }
    const pointX = bar.kind === 'placed' ? latestPoint : earliest;
    return { ...bar, label: labelOf(bar), row: rowOf[index] ?? 0, x, width, pointX };
  });
  return { bars: placed, tracks, rows, labelWidth, width: leftOf(columns.length) };
}

interface Ranks {
  start(bar: Bar): number;
  /** The column that begins where the bar ends, or the last column if the operation was never answered. */
  end(bar: Bar): number;
  readonly count: number;
}

/**
 * Assigns a column to each distinct time of an invocation or an answer. An invocation comes before an answer at the same time, so
 * that the two operations overlap.
 */
function ranks(bars: readonly Bar[]): Ranks {
  const keys = bars.flatMap(({ invokedAt, answeredAt }) => [
    invokedAt * 2,
    ...(answeredAt === undefined ? [] : [answeredAt * 2 + 1]),
  ]);
  const distinct = [...new Set(keys)].sort((a, b) => a - b);
  const rank = new Map(distinct.map((key, index) => [key, index]));
  return {
    start: ({ invokedAt }) => rank.get(invokedAt * 2) ?? 0,
    end: ({ answeredAt }) =>
      answeredAt === undefined ? distinct.length : (rank.get(answeredAt * 2 + 1) ?? 0),
    count: distinct.length,
  };
}

/**
 * Widens the columns for the labels, beginning with the operations that span the fewest. The width that a label still lacks is
 * spread over its columns.
 */
function columnsFor(bars: readonly Bar[], rankOf: Ranks, letterWidth: number): readonly number[] {
  const columns = Array.from({ length: rankOf.count }, () => leastColumn);
  const spanOf = (bar: Bar): number => rankOf.end(bar) - rankOf.start(bar);
  for (const bar of bars.toSorted((a, b) => spanOf(a) - spanOf(b))) {
    const start = rankOf.start(bar);
    const span = Math.max(1, spanOf(bar));
    const held = columns.slice(start, start + span).reduce((sum, column) => sum + column, 0);
    const lacking = labelOf(bar).length * letterWidth + padding - held;
    if (lacking <= 0) continue;
    for (let column = start; column < start + span; column++) {
      columns[column] = (columns[column] ?? 0) + lacking / span;
    }
  }
  return columns;
}

function leftEdges(columns: readonly number[], labelWidth: number): (column: number) => number {
  const edges = [labelWidth];
  for (const column of columns) edges.push((edges.at(-1) ?? 0) + column);
  return (column) => edges[column] ?? 0;
}

/** Sorts the clients by name. Each operation takes the first free row of its client. */
function assignRows(bars: readonly Bar[]): {
  readonly tracks: readonly Track[];
  readonly rowOf: readonly number[];
  readonly rows: number;
} {
  const clients = [...new Set(bars.map(({ client }) => client))].sort(byName);
  const rowOf = bars.map(() => 0);
  const tracks: Track[] = [];
  let rows = 0;
  for (const client of clients) {
    const freeFrom: number[] = [];
    const own = bars.map((bar, index) => ({ bar, index })).filter(({ bar }) => bar.client === client);
    for (const { bar, index } of own.sort((a, b) => a.bar.invokedAt - b.bar.invokedAt)) {
      const free = freeFrom.findIndex((time) => time < bar.invokedAt);
      const row = free === -1 ? freeFrom.length : free;
      freeFrom[row] = bar.answeredAt ?? Infinity;
      rowOf[index] = rows + row;
    }
    tracks.push({ client, firstRow: rows, rows: freeFrom.length });
    rows += freeFrom.length;
  }
  return { tracks, rowOf, rows };
}

/** Compares client names with their trailing numbers as numbers, so that `process 9` comes before `process 10`. */
function byName(a: string, b: string): number {
  const [numberOfA, numberOfB] = [a, b].map((name) => Number(/\d+$/.exec(name)?.[0] ?? -1)) as [
    number,
    number,
  ];
  const [stemA, stemB] = [a, b].map((name) => name.replace(/\d+$/, '')) as [string, string];
  if (stemA !== stemB) return stemA < stemB ? -1 : 1;
  return numberOfA - numberOfB;
}

function labelOf({ text }: Bar): string {
  return text.length <= shownLetters ? text : `${text.slice(0, shownLetters - 1)}…`;
}
