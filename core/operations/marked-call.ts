/**
 * A client's side of marks (`mark.ts`): the newest mark of each partition, and the mark of one call. Our clients and the simulated
 * ones share these rules.
 *
 * An attempt is in doubt from its sending until an answer says that it was not executed. While any attempt of a call is in doubt,
 * the call keeps a mark from before that attempt. Otherwise it takes the newest. So a call fails only if an attempt may have taken
 * effect, and the records since then are gone.
 */

import { keySpaceOf } from '../keys/partition-of-key.js';
import type { GroupId } from '../machine/units.js';
import type { ClientAnswer } from './command.js';
import { NO_MARK, type Mark } from './mark.js';

/** Where a write goes, as far as a client can tell. */
export interface Destination {
  /** Its partition by hash, among this number of partitions. */
  readonly hashedTo: (partitions: number) => GroupId;
  /** Its key, if that may lie in a range of another partition. */
  readonly key?: string | undefined;
}

/** What the end of an attempt says about marks. `Told` explains the last three fields. */
export interface MarkNews {
  /** A mark for later calls. */
  readonly mark?: Mark | undefined;
  /** The number of partitions over which names are hashed. It comes with `mark`. */
  readonly partitions?: number | undefined;
  readonly sentAfter?: Mark | undefined;
  readonly isUnexecuted?: boolean | undefined;
  readonly isTooOld?: boolean | undefined;
}

export function newsOf(answer: ClientAnswer, partitions: number): MarkNews {
  const { servedAt, sentAfter, isUnexecuted, isTooOld } = answer;
  return { mark: servedAt, partitions, sentAfter, isUnexecuted, isTooOld };
}

/** The keys from `from` on, up to the next stretch, seem to be in this partition. */
interface Stretch {
  readonly from: string;
  readonly group: GroupId;
}

/**
 * An older mark is not used. It may have left the retry window, and a call that begins with such a mark fails if its first answer
 * is lost. Asking for a fresh one costs a round trip.
 */
const MARK_LIFE_MS = 30_000;
/** With more, all stretches are forgotten and learnt again. */
const MAX_STRETCHES = 4_096;

/** The marks that a client has learnt. A wrong guess of a partition costs a round trip, and is never unsafe. */
export class Marks {
  private partitions: number | undefined;
  private readonly newest = new Map<GroupId, { readonly mark: Mark; readonly atMs: number }>();
  /** By key space, in the order of keys. Only key spaces with ranges have any. */
  private readonly stretches = new Map<string, readonly Stretch[]>();
  private stretchCount: number = 0;

  /** @param now monotonic milliseconds. */
  constructor(private readonly now: () => number) {}

  markFor(destination: Destination): Mark {
    const group = this.groupOf(destination);
    const known = group === undefined ? undefined : this.newest.get(group);
    return known !== undefined && this.now() - known.atMs < MARK_LIFE_MS ? known.mark : NO_MARK;
  }

  /** @param sent the mark of the attempt that was answered. */
  learn(destination: Destination, sent: Mark, { mark, partitions }: MarkNews): void {
    if (mark === undefined || partitions === undefined) return;
    this.partitions = partitions;
    // A lower index replaces a higher one too, because the log of a restored cluster begins anew.
    this.newest.set(mark.group, { mark, atMs: this.now() });
    const { key } = destination;
    if (key !== undefined && mark.group !== sent.group && mark.group !== this.groupOf(destination))
      this.addStretch({ from: key, group: mark.group });
  }

  private groupOf({ hashedTo, key }: Destination): GroupId | undefined {
    if (this.partitions === undefined) return undefined;
    if (key === undefined || this.stretchCount === 0) return hashedTo(this.partitions);
    const stretch = this.stretches.get(keySpaceOf(key))?.findLast(({ from }) => from <= key);
    return stretch?.group ?? hashedTo(this.partitions);
  }

  private addStretch(added: Stretch): void {
    if (this.stretchCount >= MAX_STRETCHES) {
      this.stretches.clear();
      this.stretchCount = 0;
    }
    const keySpace = keySpaceOf(added.from);
    const known = this.stretches.get(keySpace) ?? [];
    const above = known.filter(({ from }) => from > added.from);
    const all = [
      ...known.filter(({ from }) => from < added.from),
      added,
      ...(above[0]?.group === added.group ? above.slice(1) : above),
    ];
    this.stretches.set(keySpace, all);
    this.stretchCount += all.length - known.length;
  }
}

/**
 * - `renewed`: the attempt only lacked a fresh mark, and the next one has it. It can follow at once.
 * - `forgotten`: the outcome of the call is unknown, and no further attempt would be executed.
 */
export type MarkVerdict = 'renewed' | 'forgotten' | undefined;

/** The attempts of one call. */
export class MarkedCall {
  private mark: Mark = NO_MARK;
  private inDoubt: number = 0;

  constructor(
    private readonly marks: Marks,
    private readonly destination: Destination,
  ) {}

  /** The mark for an attempt that is sent now. */
  send(): Mark {
    if (this.inDoubt === 0) this.mark = this.marks.markFor(this.destination);
    if (this.mark.index > 0) this.inDoubt += 1;
    return this.mark;
  }

  /** Takes the end of the attempt that had the mark `sent`. Call it at most once for an attempt. */
  ended(sent: Mark, news: MarkNews): MarkVerdict {
    const { mark, sentAfter, isUnexecuted = false, isTooOld = false } = news;
    this.marks.learn(this.destination, sent, news);
    if (sent.index > 0 && isUnexecuted) this.inDoubt -= 1;
    // The node has told a mark from before this attempt. No other attempt needs an earlier one.
    else if (sent.index > 0 && this.inDoubt === 1 && sentAfter !== undefined && isAfter(sentAfter, sent))
      this.mark = sentAfter;
    if (!isTooOld) return undefined;
    if (this.inDoubt > 0) return sent === this.mark ? 'forgotten' : undefined;
    return mark !== undefined && (mark.group !== sent.group || isAfter(mark, sent)) ? 'renewed' : undefined;
  }
}

function isAfter(mark: Mark, other: Mark): boolean {
  return mark.group === other.group && mark.index > other.index;
}

/** The reason of a call that ends as `forgotten`. */
export const FORGOTTEN_CALL =
  'an attempt got no answer, and its partition no longer remembers the writes since then (retryWindow), so it was not repeated';

/** How often an attempt is sent again at once with a fresh mark, before the client pauses. */
export const RENEWALS_AT_ONCE = 3;
