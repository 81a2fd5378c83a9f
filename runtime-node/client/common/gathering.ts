/**
 * Decides when the calls that wait for one node leave as one request. A request costs the node far more than a further call in it,
 * and it needs a connection of its own. So the slower the node is, the more calls must share a request.
 *
 * Calls leave at the end of this turn of the event loop. While many requests are under way, they wait until one of those ends. That
 * wait is short in any case, because those requests may be held up by something else than the node's load.
 */

const FEW_REQUESTS = 8;
const WAIT_MS_PER_REQUEST = 1;
const LONGEST_WAIT_MS = 50;

export class Gathering {
  private underWay: number = 0;
  /** A request has ended since the last one began. */
  private hasEnded: boolean = false;
  private waiting: (() => void)[] = [];
  private timer: ReturnType<typeof setTimeout> | undefined;

  /** Calls `leave` when the next request should be sent. */
  whenDue(leave: () => void): void {
    if (this.timer === undefined && (this.underWay < FEW_REQUESTS || this.hasEnded))
      return void setImmediate(leave);
    this.waiting.push(leave);
    this.timer ??= setTimeout(
      () => this.release(),
      Math.min(LONGEST_WAIT_MS, WAIT_MS_PER_REQUEST * this.underWay),
    );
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

  private release(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    for (const leave of this.waiting.splice(0)) setImmediate(leave);
  }
}
