/** Tells all members whether the heap or the disk of this node is full, and keeps the list of such nodes (`actors/full-nodes.ts`). */

import { withFields } from '../../collections/with-fields.js';
import { monotonicMs, type NodeId } from '../../machine/units.js';
import { sendAtOnce } from '../outbox.js';
import type { Turn } from '../turn.js';
import { rosterOf } from '../views.js';
import { isDraining, type MembershipActor } from './state.js';

type Part = 'heap' | 'disk';

/** A report expires, so that a dead node blocks no writes. It outlasts the garbage collection of a large heap. */
const REPORT_LASTS_MS = 15_000;

export function fullnessReported(turn: Turn, own: MembershipActor, part: Part, isFull: boolean): void {
  const { options, isMuted } = turn;
  if (part === 'heap') noteFullness(turn, own, options.node, part, isFull);
  if (isMuted) return;
  const version = own.state.roster?.version ?? 0;
  const draining = isDraining(own.state);
  for (const { node } of rosterOf(turn).members) {
    if (node !== options.node)
      sendAtOnce(turn, node, { type: 'RosterAsk', version, draining, [part]: isFull ? 'full' : 'free' });
  }
}

export function noteFullness(
  { now }: Turn,
  own: MembershipActor,
  node: NodeId,
  part: Part,
  isFull: boolean,
): void {
  const isDisk: true | undefined = part === 'disk' ? true : undefined;
  const others = (own.state.fullNodes ?? []).filter(
    (one) => (one.node !== node || one.isDisk !== isDisk) && one.until > now.monotonic,
  );
  const report = { node, until: monotonicMs(now.monotonic + REPORT_LASTS_MS), ...(isDisk && { isDisk }) };
  own.state = withFields(own.state, { fullNodes: isFull ? [...others, report] : others });
}
