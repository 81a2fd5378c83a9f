/**
 * How much work a node may have under way without a standing queue. No fixed number fits, because requests and computers differ a
 * hundredfold.
 *
 * A slow answer alone proves no queue: a script may sleep, or a partition may have no leader. So there is a limit only while most
 * answers are slow and the node is busy. It then falls to the work that the node ends within `maxQueueingMs`. It falls gradually,
 * so that a single burst is served whole.
 */

/** What a node has seen since the last interval. Work is counted in requests, or in the commands of a batch. */
export interface Interval {
  readonly intervalMs: number;
  /** A thread of the node, or a peer, had no idle time. */
  readonly isBusy: boolean;
  /** The work that has ended, and the part of it that took longer than `targetMs`. */
  readonly work: number;
  readonly slow: number;
  /** The most work that was under way. */
  readonly peak: number;
  readonly refused: number;
}

/** A shorter delay may be a garbage collection. */
const SLOW_FOR_MS = 180;
/** The multiple of `maxQueueingMs` that is allowed until the first refusal. */
const TOLERANCE = 3;
/** The first limit is at least this. */
const BURST = 512;
const HALVES_MS = 150;
/** While the node is busy. With idle time, the limit grows as fast as it falls. */
const DOUBLES_MS = 700;
/** The limit ends after this time without a slow interval or a refusal. */
const FORGOTTEN_MS = 1_000;
/** So little work may take longer, because a node would otherwise refuse a handful of heavy requests. */
const SMALL_LIMIT = 32;
const LEAST_LIMIT = 4;
/** The multiple of `maxQueueingMs` that is allowed for a small limit, and while refusals take the node's time. */
const LENIENCE = 4;
const RATE_HALVES_MS = 200;
const BEST_RATE_HALVES_MS = 30_000;

export class WorkLimit {
  value: number = Infinity;
  private workPerMs: number = 0;
  private bestWorkPerMs: number = 0;
  private slowMs: number = 0;
  private calmMs: number = 0;
  /** The limit has refused something since it began. */
  private hasRefused: boolean = false;

  /** @param maxQueueingMs 0 for no limit. */
  constructor(private readonly maxQueueingMs: number) {}

  /** A request that takes longer is slow. A fixed number of callers may cause a moderate delay for good, and that is no overload. */
  get targetMs(): number {
    return this.hasRefused ? this.maxQueueingMs : TOLERANCE * this.maxQueueingMs;
  }

  /** @returns whether the node has a standing queue. */
  adapt({ intervalMs: ms, isBusy, work, slow, peak, refused }: Interval): boolean {
    this.hasRefused = this.value < Infinity && (this.hasRefused || refused > 0);
    const { targetMs } = this;
    if (targetMs === 0) return false;
    this.workPerMs += (work / ms - this.workPerMs) * (1 - 0.5 ** (ms / RATE_HALVES_MS));
    this.bestWorkPerMs = Math.max(this.workPerMs, this.bestWorkPerMs * 0.5 ** (ms / BEST_RATE_HALVES_MS));
    const fitting = this.workPerMs * targetMs;
    // Long iterations of the event loop leave intervals without any answer.
    const isSlow = isBusy && (work > 0 ? 2 * slow > work : peak > 0);
    this.slowMs = isSlow ? this.slowMs + ms : 0;
    this.calmMs = isSlow || refused > 0 ? 0 : this.calmMs + ms;
    if (this.calmMs >= FORGOTTEN_MS) this.value = Infinity;
    else if (!isSlow)
      this.value = Math.max(fitting, this.value * 2 ** (ms / (isBusy ? DOUBLES_MS : HALVES_MS)));
    if (this.slowMs < Math.max(SLOW_FOR_MS, this.maxQueueingMs)) return false;

    const fallen = this.value === Infinity ? Math.max(BURST, peak) : this.value * 0.5 ** (ms / HALVES_MS);
    // Clients that repeat each refusal at once slow the node down. A limit that followed that rate would cause more refusals.
    const lenient = Math.max(SMALL_LIMIT, refused > work ? this.bestWorkPerMs * targetMs : 0);
    this.value = Math.max(
      LEAST_LIMIT,
      Math.min(this.value, Math.max(fitting, fallen)),
      Math.min(lenient, LENIENCE * this.workPerMs * this.maxQueueingMs),
    );
    return true;
  }
}
