/**
 * Most services throw if their database fails while they start, and their supervisor starts them again. So an exception before the first
 * answer of a process is forgiven, if a later process of that host answers. Otherwise it fails the run like any other.
 */

import { oneLine } from '../../story/rows.js';
import { finding, type Finding } from '../../system/findings/finding.js';
import { receiveRequest } from '../../world/turns.js';
import { callAt, failureOf, nodeOf, type Failure, type PropertyBroken } from '../../world/state.js';
import type { HostWorld } from './clients.js';
import { brokenBy, THROWS } from './host-failure.js';
import type { HostStep } from './protocol.js';

/** The delays before each restart of a service that has thrown. They also limit the number of restarts once the faults have ended. */
export const RESTART_DELAYS_MS: readonly number[] = [100, 400, 1_600, 6_400, 25_600, 60_000];
const MAX_ERROR_CHARS = 120;

interface Starts {
  /** Whether the current process has accepted a connection, and whether it has answered. */
  hasAccepted: boolean;
  hasAnswered: boolean;
  /** Whether a process has tried to connect or has changed a file, so that the next start may behave differently. */
  mayDiffer: boolean;
  /**
   * The number of exceptions since the service last answered. `lateThrows` counts those of them that occurred while no faults
   * were injected.
   */
  throws: number;
  lateThrows: number;
  /** The last exception since the service last answered. */
  last?: PropertyBroken | undefined;
}

export function restartLater(world: HostWorld, node: number, delayMs: number): void {
  callAt(world, world.nowUs + delayMs * 1_000, () =>
    receiveRequest(world, nodeOf(world, node), { type: 'Restart' }, () => undefined),
  );
}

export class FailedStarts {
  readonly #hosts = new Map<number, Starts>();
  /** The warning about the first forgiven exception of each host, by the host's number. */
  readonly #warnings = new Map<number, string>();

  constructor(
    readonly world: HostWorld,
    readonly paceMs: number,
    /** Whether the run has no faults. */
    readonly isCalm: boolean,
    readonly isService: (node: number) => boolean,
  ) {}

  /** Returns whether the step has an exception that is forgiven for now. If so, the process is restarted. */
  forgives(node: number, step: HostStep): boolean {
    const starts = this.#follow(node, step);
    const { name, notices } = step.state;
    const failed = notices.find((notice) => notice.type === 'Failed');
    // Only an exception that has ended the main process is forgiven. One in a child process does not end it.
    const hasEnded = notices.some((notice) => notice.type === 'Ended');
    if (failed?.property !== THROWS || !hasEnded || starts.hasAnswered || !this.isService(node)) return false;
    if (this.isCalm && (starts.hasAccepted || !starts.mayDiffer)) return false;
    const { world } = this;
    const isLate = this.isCalm || world.calm;
    const delayMs = isLate
      ? RESTART_DELAYS_MS[starts.lateThrows]
      : Math.min(this.paceMs, RESTART_DELAYS_MS[starts.throws] ?? Infinity);
    if (delayMs === undefined) return false;
    starts.throws += 1;
    starts.lateThrows += Number(isLate);
    starts.last = brokenBy(name, failed);
    const [error = ''] = failed.detail.split('\n', 1);
    if (!this.#warnings.has(node))
      this.#warnings.set(
        node,
        `${name} ended before its first answer, and was started again: ${oneLine(error, MAX_ERROR_CHARS)}`,
      );
    restartLater(world, node, delayMs);
    return true;
  }

  /** Called at the end of a run. Returns an exception after which its host never answered, if there is one. */
  unforgiven(): Failure | undefined {
    const { last } = [...this.#hosts.values()].find((starts) => starts.last !== undefined) ?? {};
    return last && failureOf(last, this.world.nowUs);
  }

  findings(): readonly Finding[] {
    return [...this.#warnings].flatMap(([node, text]) =>
      this.#hosts.get(node)?.last === undefined ? finding('a start fails', text) : [],
    );
  }

  #follow(node: number, { state, effects }: HostStep): Starts {
    let starts = this.#hosts.get(node);
    if (starts === undefined)
      this.#hosts.set(
        node,
        (starts = { hasAccepted: false, hasAnswered: false, mayDiffer: false, throws: 0, lateThrows: 0 }),
      );
    for (const { type } of state.notices) {
      if (type === 'Started') starts.hasAccepted = starts.hasAnswered = false;
      else if (type === 'File') starts.mayDiffer = true;
    }
    if (starts.hasAnswered) return starts;
    for (const { type, toClient } of effects.flatMap((effect) =>
      effect.type === 'Send' ? effect.messages : [],
    )) {
      if (type === 'Connect') starts.mayDiffer = true;
      else if (type === 'Accept') starts.hasAccepted = true;
      else if (type === 'Data' && toClient)
        Object.assign(starts, { hasAnswered: true, throws: 0, lateThrows: 0, last: undefined });
    }
    return starts;
  }
}
