/**
 * The laws that hold while a condition lasts. Each is measured after the system has had time to adapt, so one failover costs
 * nothing. Each has a wide margin, because a false alarm is worse than a small loss of speed that goes unnoticed.
 */

import type { NodeId } from '../../core/machine/units.js';
import type { Operation } from '../check/linearizability/history.js';
import { rounded } from './costs.js';

export const LEADERS_SETTLE = 'leaders settle';
export const NO_WORSE = 'sick is no worse than dead';
export const READY = 'a healthy majority is ready';

/** A group may get this many new leaders. A late failover and a hand-over make two. */
const MAX_NEW_LEADERS = 2;

/** Counts how often a node becomes the leader of each group. */
export class LeaderChanges {
  readonly #leading = new Set<string>();
  readonly #elected = new Map<number, NodeId[]>();
  isCounting: boolean = false;

  see(node: NodeId, group: number, leads: boolean): void {
    const key = `${node} ${group}`;
    if (!leads) return void this.#leading.delete(key);
    if (this.#leading.has(key)) return;
    this.#leading.add(key);
    if (!this.isCounting) return;
    if (!this.#elected.has(group)) this.#elected.set(group, []);
    this.#elected.get(group)?.push(node);
  }

  /** Describes the breach of `LEADERS_SETTLE`; undefined if there is none. */
  breach(measureMs: number, hasGroups: boolean): string | undefined {
    const [group, nodes = []] = [...this.#elected].toSorted(([, a], [, b]) => b.length - a.length)[0] ?? [];
    if (nodes.length <= MAX_NEW_LEADERS) return undefined;
    const first = `${nodes.slice(0, 8).join(', ')}${nodes.length > 8 ? ', …' : ''}`;
    return `${hasGroups ? `group ${group}` : 'the cluster'} got a new leader ${nodes.length} times in ${measureMs} ms (nodes ${first})`;
  }
}

/** How well the clients were served in the measured time. */
export interface Service {
  /** For each operation, in ascending order. One without an answer has Infinity. */
  readonly waitsMs: readonly number[];
  readonly successes: number;
}

type AnyOperation = Operation<unknown, unknown>;

export function serviceOf(
  history: readonly AnyOperation[],
  fromUs: number,
  isSuccess: (operation: AnyOperation) => boolean,
): Service {
  const begun = history.filter(({ invokedAt }) => invokedAt >= fromUs);
  // The last operation of a client may be under way.
  const last = new Set(new Map(begun.map((each) => [String(each.client).split('.')[0], each])).values());
  const measured = begun.filter((each) => each.answeredAt !== undefined || !last.has(each));
  return {
    waitsMs: measured
      .map(({ invokedAt, answeredAt = Infinity }) => (answeredAt - invokedAt) / 1_000)
      .sort((a, b) => (a === b ? 0 : a - b)),
    successes: measured.filter((each) => each.answeredAt !== undefined && isSuccess(each)).length,
  };
}

/** With fewer operations, chance decides. */
const ENOUGH = 12;

/**
 * Describes the breach of `NO_WORSE`; undefined if there is none.
 *
 * @param withNodeDown runs the twin, which is done only if the service looks bad. It gives undefined if the node may not be down.
 */
export function breachOfNoWorse(
  sick: Service,
  slackMs: number,
  withNodeDown: () => Service | undefined,
): string | undefined {
  const count = sick.waitsMs.length;
  const laterThan = (ms: number): number => sick.waitsMs.filter((wait) => wait > ms).length;
  const areManyLate = (ms: number): boolean => count >= ENOUGH && 5 * laterThan(ms) > count;
  if (count >= ENOUGH && 4 * sick.successes > count && !areManyLate(slackMs)) return undefined;
  const dead = withNodeDown();
  if (dead === undefined || dead.successes < ENOUGH) return undefined;
  if (3 * sick.successes < dead.successes)
    return `${sick.successes} operations succeeded in time, but ${dead.successes} do with that node down`;
  const usualMs = dead.waitsMs[Math.floor(0.9 * (dead.waitsMs.length - 1))] ?? Infinity;
  const limitMs = 2 * usualMs + slackMs;
  // Quick refusals are no better service than late successes.
  if (!areManyLate(limitMs) || dead.successes < sick.successes) return undefined;
  return (
    `${laterThan(limitMs)} of ${count} operations took more than ${rounded(limitMs)} ms. ` +
    `With that node down, nine in ten take at most ${rounded(usualMs)} ms`
  );
}

/** Collects what the health checks of the nodes say from time to time. */
export class Readiness {
  #looks = 0;
  readonly #unready = new Map<NodeId, { readonly count: number; readonly why: string }>();

  see(nodes: readonly NodeId[], whyUnready: (node: NodeId) => string | undefined): void {
    this.#looks += 1;
    for (const node of nodes) {
      const why = whyUnready(node);
      if (why !== undefined)
        this.#unready.set(node, { count: (this.#unready.get(node)?.count ?? 0) + 1, why });
    }
  }

  /**
   * Describes the breach of `READY`; undefined if there is none. A cut link has two victims, and either may be stranded. But if
   * both are, three nodes have no ready majority.
   */
  breach(size: number, victims: readonly number[]): string | undefined {
    const unready = [...this.#unready].filter(([, { count }]) => 2 * count > this.#looks);
    if (2 * unready.length < size && unready.every(([node]) => victims.includes(node))) return undefined;
    return unready.map(([node, { why }]) => `node ${node} is not ready: ${why}`).join('; ');
  }
}
