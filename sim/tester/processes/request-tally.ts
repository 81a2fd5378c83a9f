/** Counts the outcomes of the requests of `httpClients` in one run, and detects a status of 500 or above that no fault explains. */

import type { Scenario } from '../../scenario/scenario.js';
import { addRequests, type RequestCount, type RequestCounts } from '../../system/outcome.js';
import { PropertyBroken } from '../../world/state.js';
import type { Attempt, ClientsPlan } from './clients.js';

export const NO_SERVER_ERROR = 'no server error without a fault';

const UNAVAILABLE = 503;
const READS = ['GET', 'HEAD', 'OPTIONS'];
const NONE = { sent: 0, succeeded: 0 };

export class RequestTally {
  readonly #counts: Map<string, RequestCount>;
  readonly #isUndisturbed: boolean;

  /** @param describeHost describes the state of a host, with its last log lines. */
  constructor(
    readonly plan: ClientsPlan,
    readonly scenario: Scenario,
    readonly describeHost: (node: number, sentAtMs: number) => string,
    readonly fail: (broken: PropertyBroken) => void,
  ) {
    this.#counts = new Map(
      [...plan.groups].map(([name, group]) => [
        name,
        group === 'requests' ? { ...NONE, underFaults: NONE } : { ...NONE, group },
      ]),
    );
    this.#isUndisturbed = isUndisturbed(scenario);
  }

  /** @param hasGap whether an outside call was not recorded. Its made-up 503 is like a fault. */
  attempted(attempt: Attempt, hasGap: boolean): void {
    const { name, method, status, error = '', isSuccess, isAnswered, isLast, sentAtMs, recorded } = attempt;
    const known = this.#counts.get(name);
    // If there is no answer at all, the lines of the start may say why.
    const example = (): string =>
      `${attempt.describe()}\n${this.describeHost(attempt.node, status === undefined ? 0 : sentAtMs)}`;
    const { beginMs = 0, burstsAtMs } = this.scenario.workload;
    // With 503, a service may shed the load of a burst, or ask a client to repeat a request that has met another.
    const isShed = status === UNAVAILABLE && (burstsAtMs !== undefined || attempt.hasMetAnother);
    const isUnexplained = this.#isUndisturbed && sentAtMs >= beginMs && !isShed && !hasGap;
    const isAllowed = this.plan.serverErrors === 'allow' || recorded?.isKnown === true;
    if (isUnexplained && status !== undefined && !isAnswered && !isAllowed)
      this.fail(new PropertyBroken(NO_SERVER_ERROR, example(), recorded?.route ?? name));
    if (!isLast) return;
    const one = { sent: 1, succeeded: Number(isSuccess) };
    const kind = String(status ?? error);
    const isUnderFaults = known?.group === undefined && sentAtMs < this.scenario.calm.atMs;
    this.#add(name, {
      ...one,
      ...(isUnderFaults && { underFaults: one, ...(!READS.includes(method) && { writesUnderFaults: one }) }),
      ...(isUnderFaults && !isSuccess && status !== undefined && { statuses: { [status]: 1 } }),
      ...(!isSuccess && {
        misses: { [kind]: { count: 1, example: known?.misses?.[kind]?.example ?? example() } },
      }),
    });
  }

  skipped(name: string): void {
    if (this.#counts.get(name)?.skipped === undefined) this.#add(name, { skipped: 1 });
  }

  counts(): RequestCounts {
    return Object.fromEntries(this.#counts);
  }

  #add(name: string, more: Partial<RequestCount>): void {
    this.#counts.set(name, addRequests(this.#counts.get(name) ?? NONE, { ...NONE, ...more }));
  }
}

/**
 * Whether the scenario has no faults at all. Random loss, delays, failed syncs and clock offsets count too, although they are not
 * in `faults`.
 */
function isUndisturbed({ faults, network, disk, clocks }: Scenario): boolean {
  const { slowChance, lossChance, corruptChance, bytesPerSecond } = network;
  const chances = [slowChance, lossChance, corruptChance, bytesPerSecond, disk.slowChance, disk.failChance];
  return faults.length === 0 && clocks.maxWallOffsetMs === 0 && chances.every((each) => each === 0);
}
