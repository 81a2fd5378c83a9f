/**
 * The laws that real nodes keep while one of them is sick:
 *
 * - Leaders settle.
 * - A majority is ready.
 * - Clients are no worse off than with that node dead.
 */

import type { Case } from './conditions.js';

export const CALL_KINDS = ['put', 'get', 'script', 'transaction'] as const;
export type CallKind = (typeof CALL_KINDS)[number];

export interface Calls {
  readonly all: number;
  readonly succeeded: number;
  /** Of all calls. A failed one counts with the time that it took. */
  readonly medianMs: number;
  readonly p90Ms: number;
}

export interface Measured {
  readonly name: Case;
  readonly node: number;
  readonly seconds: number;
  /** Over all groups. */
  readonly newTerms: number;
  /** The nodes that were ready at nearly each look. */
  readonly ready: readonly number[];
  readonly calls: Readonly<Record<CallKind, Calls>>;
}

const TERMS_PER_MINUTE = 2;
const LOST_SHARE = 0.01;
const SLOWER_BY = 2;
/** Real calls take a few milliseconds, so the scheduler alone can double their time. Each condition delays by more than this. */
const NOISE_MS = 50;

/** The broken laws, as text. */
export function brokenLaws(sick: Measured, dead: Measured, nodes: number): readonly string[] {
  const broken: string[] = [];
  if (sick.newTerms > Math.ceil((TERMS_PER_MINUTE * sick.seconds) / 60))
    broken.push(`leaders do not settle: ${sick.newTerms} new terms in ${sick.seconds} s`);
  if (2 * sick.ready.length <= nodes) broken.push(`only ${sick.ready.length} of ${nodes} nodes are ready`);
  for (const kind of CALL_KINDS) {
    const [own, twin] = [sick.calls[kind], dead.calls[kind]];
    const worse = (how: string): number => broken.push(`a ${kind} is worse than with a dead node: ${how}`);
    if (twin.succeeded === 0) broken.push(`no ${kind} has succeeded with a dead node`);
    else if (own.succeeded < Math.floor(own.all * (twin.succeeded / twin.all - LOST_SHARE)))
      worse(`${own.succeeded} of ${own.all} succeed, against ${twin.succeeded} of ${twin.all}`);
    else if (own.medianMs > SLOWER_BY * twin.medianMs + NOISE_MS)
      worse(`its median is ${own.medianMs} ms, against ${twin.medianMs}`);
    else if (own.p90Ms > SLOWER_BY * twin.p90Ms + NOISE_MS)
      worse(`its p90 is ${own.p90Ms} ms, against ${twin.p90Ms}`);
  }
  return broken.map((law) => `${sick.name} of node ${sick.node}: ${law}`);
}
