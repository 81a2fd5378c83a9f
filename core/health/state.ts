/**
 * What a node knows of its own health and of that of its peers. Raft only asks whether a node answers at all, so a slow node would
 * keep its groups, and an unsteady one would get them back after each failure.
 *
 * `measuring.ts` judges the links and the disk, `verdict.ts` decides who is avoided, and `detours.ts` leads messages around a bad link.
 * All this only chooses leaders and paths, so no guarantee depends on it. Nothing is stored: the peers tell a node that has restarted.
 */

import type { MonotonicMs, NodeId } from '../machine/units.js';

/** The default of the setting `healthyAfterMs`. */
export const HEALTHY_AFTER_MS = 30_000;

/** From the mildest to the worst. A link is `unsteady` if it has fallen silent repeatedly. */
export const LINK_TROUBLES = ['slow', 'unsteady', 'silent'] as const;
export type LinkTrouble = (typeof LINK_TROUBLES)[number];

/** A node has the trouble of its links if the good ones do not lead to a majority. */
export const TROUBLES: readonly [...typeof LINK_TROUBLES, 'disk'] = [...LINK_TROUBLES, 'disk'];
export type Trouble = (typeof TROUBLES)[number];

/** Each node sends one to each other member in every interval, however many groups they share. It gets no answer of its own. */
export interface Probe {
  /** By the sender's monotonic clock. */
  readonly sentAt: number;
  /** The `sentAt` of the receiver's last probe, plus the time since it arrived. The receiver's clock minus this is the round trip. */
  readonly echo?: number;
  /** The sender's own measurement of this link. It never repeats the receiver's, or the two would keep each other's alive. */
  readonly complaint?: LinkTrouble;
  /** The sender's links about which either end complains. */
  readonly badLinks: readonly BadLink[];
  readonly trouble?: Trouble;
  /** The recent delay within which the sender hears from a majority, and that of its disk. Others are slow only compared to these. */
  readonly majorityMs: number;
  readonly diskMs: number;
  /** The sender has more work than it can do in time. */
  readonly isBusy: boolean;
}

export interface BadLink {
  readonly node: NodeId;
  readonly trouble: LinkTrouble;
}

/** The record of a link's or a disk's delays. */
export interface Delays {
  /** The longest recent delay. It rises at once, and falls slowly. */
  readonly peakMs: number;
  /** A late sample adds much, and one in time takes off a little. */
  readonly debt: number;
  /** It is marked as slow between these times. */
  readonly slowSince: number;
  readonly slowUntil: number;
}

export interface Peer {
  readonly node: NodeId;
  readonly isVoter: boolean;
  /** Its last probe, and when that arrived. Before the first, `heardAt` is when this node began to expect one. */
  readonly probe: Probe | undefined;
  readonly heardAt: number;
  /** The longest delay of its probes since the last round; undefined if none has arrived. */
  readonly sampleMs: number | undefined;
  readonly delays: Delays;
  /** When its last silence ended. */
  readonly returnedAt: number | undefined;
  readonly unsteadyUntil: number;
  /** One end of the link has announced a silence up to this time. */
  readonly excusedUntil: number;
  /** As of the last round: what this node has measured, and the worse of that and the peer's complaint. */
  readonly complaint: LinkTrouble | undefined;
  readonly link: LinkTrouble | undefined;
  /** It has returned so recently that it may be about to fail again. */
  readonly hasJustReturned: boolean;
}

/** What a node has measured, and what follows from it. @opaque */
export interface Health {
  /** When the next round of probes is due. */
  readonly probeAt: MonotonicMs;
  /** The other members. */
  readonly peers: readonly Peer[];
  readonly disk: Delays;
  /** The write whose delay is being measured. */
  readonly watched: { readonly write: number; readonly since: number } | undefined;
  readonly trouble: Trouble | undefined;
  /** Since when this node has trouble while some other voter has none. */
  readonly worseSince: number | undefined;
  /** This node hands over what it leads, and lets others win elections. */
  readonly isAvoided: boolean;
  readonly detours: readonly Detour[];
}

/** Messages for `to` go through `via`. */
export interface Detour {
  readonly to: NodeId;
  readonly via: NodeId;
}

/** 0 for a good link. */
export function severityOf(trouble: LinkTrouble | undefined): number {
  return trouble === undefined ? 0 : 1 + LINK_TROUBLES.indexOf(trouble);
}

export function worseOf(a: LinkTrouble | undefined, b: LinkTrouble | undefined): LinkTrouble | undefined {
  return severityOf(a) >= severityOf(b) ? a : b;
}
