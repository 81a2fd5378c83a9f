/**
 * Decides when the calls that wait for one node leave as one request. A request costs the node far more than a further call in it,
 * and a new connection costs it more again. So the slower the node is, the more calls must share a request.
 *
 * Calls leave at the end of this turn of the event loop. While many requests are under way, they wait until one of those ends. That
 * wait is short in any case, because those requests may be held up by something else than the node's load.
 */

const FEW_REQUESTS = 8;
/** The wait is a millisecond for each request under way, up to this. */
const LONGEST_WAIT_MS = 50;
/** A busy node accepts few connections in a second, and a call that waits to be accepted is lost. So this wait grows faster. */
const LONGEST_WAIT_FOR_CONNECTION_MS = 200;

export class Gathering {
  private underWay: number = 0;
  /** A request has ended since the last one began. */
  private hasEnded: boolean = false;
  private waiting: (() => void)[] = [];
  private timer: ReturnType<typeof setTimeout> | undefined;
  private dueAt: number = 0;

  /** Calls `leave` when the next request should be sent. */
  whenDue(leave: () => void, needsConnection: boolean = false): void {
    const { underWay } = this;
    if (this.timer === undefined && (underWay < FEW_REQUESTS || this.hasEnded))
      return void setImmediate(leave);
    if (this.waiting.push(leave) > 1) return;
    this.releaseAfter(
      needsConnection
        ? Math.min(LONGEST_WAIT_FOR_CONNECTION_MS, underWay ** 2 / FEW_REQUESTS)
        : Math.min(LONGEST_WAIT_MS, underWay),
    );
  }

  /** Shortens the wait for a call that has little time. */
  leaveWithin(ms: number): void {
    if (this.timer !== undefined && performance.now() + ms < this.dueAt) this.releaseAfter(ms);
  }

  begin(): void {
    this.underWay += 1;
    this.hasEnded = false;
  }

  end(): void {
    this.underWay -= 1;
    this.hasEnded = true;
    if (this.timer !== undefined) this.release();
  }

  private releaseAfter(ms: number): void {
    clearTimeout(this.timer);
    this.dueAt = performance.now() + ms;
    this.timer = setTimeout(() => this.release(), ms);
  }

  private release(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    for (const leave of this.waiting.splice(0)) setImmediate(leave);
  }
}
