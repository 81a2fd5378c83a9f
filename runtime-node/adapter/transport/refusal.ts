/** When a node that its peers refuse says so at `/readyz`. */

import type { Outgoing } from './outgoing.js';

/** A refusal has two sides. It counts against this node, unless this node and the peers that accept it outnumber the others. */
export function whyRefused(links: readonly Pick<Outgoing, 'refusal' | 'isOpen'>[]): string | undefined {
  const refusals = links.flatMap((link) => link.refusal() ?? []);
  const accepting = links.filter((link) => link.isOpen()).length;
  return refusals.length > accepting ? `it cannot talk to ${refusals.join('; nor to ')}` : undefined;
}

/** Adds the refusal to the reason why a node is not ready. */
export function withRefusal(reason: string | undefined, refusal: string | undefined): string | undefined {
  return reason === undefined || refusal === undefined ? reason : `${reason}; ${refusal}`;
}
