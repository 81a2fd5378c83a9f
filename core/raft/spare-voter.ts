/** Whether a set of voters keeps its quorum if one of them stops. */

import { majorityOf } from './configuration.js';

/** Why the voters need `self`, as the end of a sentence; undefined if they do not. */
export function whyVoterIsNeeded<Node extends number>(
  voters: readonly Node[],
  self: Node,
  {
    isUpToDate,
    name,
  }: { readonly isUpToDate: (node: Node) => boolean; readonly name: (nodes: readonly Node[]) => string },
): string | undefined {
  if (!voters.includes(self)) return undefined;
  const others = voters.filter((node) => node !== self);
  const quorum = majorityOf(voters.length);
  if (others.length < quorum) return 'has fewer than 3 voters, so it needs each of them';
  const missing = others.filter((node) => !isUpToDate(node));
  return others.length - missing.length < quorum
    ? `would lose its quorum: wait for ${name(missing)} to run and catch up`
    : undefined;
}
