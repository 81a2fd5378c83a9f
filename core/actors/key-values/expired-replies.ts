/**
 * The leader's part in removing the replies that entities and sequences keep for idempotency keys (`keys/row-keys.ts`).
 *
 * When the earliest reply has expired, it makes a pass over all replies and removes the expired ones. Between two passes it waits
 * at least a quarter of the longest remaining lifetime, because a pass reads all replies from the disk.
 */

import { forEachLoaded } from '../../collections/paged-map.js';
import type { Page } from '../../collections/tree-node.js';
import { expiryOfReply, isReplyKey, REPLY_PREFIX } from '../../keys/row-keys.js';
import { monotonicMs, type MonotonicMs } from '../../machine/units.js';
import { namedIn, type LogEntry } from '../../operations/log-entry.js';
import { mayHaveKey } from '../../partition/paging/key-presence.js';
import { KEYED_ALLOCATION_MS } from '../../partition/sequence-block.js';
import { leadingState } from '../leader-state.js';
import { send, type Turn } from '../turn.js';
import type { KeyValues, ReplyPass, ReplySearch } from './state.js';

const PAGES_AT_ONCE = 32;
const NEW_PASS: ReplyPass = { from: REPLY_PREFIX, firstExpiry: Number.MAX_SAFE_INTEGER, lastExpiry: 0 };

/** A new leader searches soon, because it does not know when the first reply expires. */
export function planFirstPass(turn: Turn, own: KeyValues): void {
  if (mayHaveKey(own.group.partition, REPLY_PREFIX)) planRemoval(turn, own, turn.now.wall);
}

/** Plans the removal of the reply that an applied entry may have written. */
export function noteReplies(turn: Turn, own: KeyValues, entry: LogEntry): void {
  const [first] = namedIn(entry);
  if (first?.take?.keepsRow === true) planRemoval(turn, own, entry.stampedAt.wall + KEYED_ALLOCATION_MS);
  const reply = first?.rows?.find(({ key }) => isReplyKey(key));
  if (reply !== undefined) planRemoval(turn, own, expiryOfReply(reply.key));
}

function planRemoval(turn: Turn, own: KeyValues, expiry: number): void {
  const known = leadingState(own)?.replies;
  if (known?.pass !== undefined) return remember(own, { ...known, pass: withExpiry(known.pass, expiry) });
  const dueAt = passAfter(turn, expiry - turn.now.wall);
  if (known === undefined || dueAt < known.dueAt) remember(own, { dueAt });
}

function passAfter({ now, options }: Turn, ms: number): MonotonicMs {
  return monotonicMs(now.monotonic + Math.max(ms + 1, options.persistentRevisionCleanupMs));
}

function withExpiry({ from, firstExpiry, lastExpiry }: ReplyPass, expiry: number): ReplyPass {
  return { from, firstExpiry: Math.min(firstExpiry, expiry), lastExpiry: Math.max(lastExpiry, expiry) };
}

function remember(own: KeyValues, replies: ReplySearch | undefined): void {
  const state = leadingState(own);
  if (state !== undefined) own.state = { ...state, replies };
}

export function removeRepliesIfDue(turn: Turn, own: KeyValues): void {
  if (turn.now.monotonic >= (own.state?.replies?.dueAt ?? Infinity)) removeExpiredReplies(turn, own);
}

/** Scans the next part of the replies, proposes to remove the expired ones, and plans the rest. */
export function removeExpiredReplies(turn: Turn, own: KeyValues): void {
  const { now, options } = turn;
  const known = leadingState(own)?.replies;
  if (known === undefined || (known.pass === undefined && now.monotonic < known.dueAt)) return;
  const { pass = NEW_PASS } = known;
  const { group, rest } = own.group.raft;
  const then = { to: 'key-values', type: 'FindReplies', group } as const;
  const soon = monotonicMs(now.monotonic + options.heartbeatIntervalMs);
  const { expired, missing, seen, from } = scanReplies(turn, own, pass);
  if (expired.length > 0) {
    if (rest.asleep) {
      remember(own, { dueAt: soon, pass });
      return send(turn, { to: 'consensus', type: 'Wake', then });
    }
    const reclaim = { keys: expired, locks: [], stripBeforeMs: 0, removeBeforeMs: now.wall };
    send(turn, { to: 'consensus', type: 'ProposeOwn', group, upkeep: { type: 'Reclaim', reclaim } });
  }
  if (from === undefined) {
    const { firstExpiry, lastExpiry } = seen;
    const waitMs = Math.max(firstExpiry - now.wall, Math.floor((lastExpiry - now.wall) / 4));
    return remember(own, lastExpiry === 0 ? undefined : { dueAt: passAfter(turn, waitMs) });
  }
  const isIdle = expired.length + missing.length === 0;
  remember(own, { dueAt: isIdle ? monotonicMs(now.monotonic + 1) : soon, pass: { ...seen, from } });
  if (missing.length === 0) return;
  const work = { type: 'Search', search: { type: 'Pages', pages: missing }, then } as const;
  send(turn, { to: 'consensus', type: 'AwaitPages', group, work });
}

interface Scanned {
  readonly expired: readonly string[];
  /** The pages to load before the pass continues. */
  readonly missing: readonly Page[];
  readonly seen: ReplyPass;
  /** Where the pass continues; undefined at its end. */
  readonly from: string | undefined;
}

function scanReplies({ now, limits }: Turn, { group }: KeyValues, pass: ReplyPass): Scanned {
  const expired: string[] = [];
  const missing: Page[] = [];
  let seen = pass;
  let from: string | undefined;
  let count = 0;
  forEachLoaded(
    group.partition.keys,
    pass.from,
    (key) => {
      if (!isReplyKey(key)) return false;
      const isFull = count === limits.replySearchKeys || expired.length === limits.repliesRemovedAtOnce;
      if (isFull || missing.length > 0) from ??= key;
      if (from !== undefined) return false;
      count += 1;
      const expiry = expiryOfReply(key);
      if (expiry < now.wall) expired.push(key);
      // An expired reply counts too, because its removal may be refused.
      seen = withExpiry(seen, expiry);
      return true;
    },
    (page) => {
      if (page.first > pass.from && !isReplyKey(page.first)) return false;
      from ??= page.first > pass.from ? page.first : pass.from;
      return missing.push(page) < PAGES_AT_ONCE;
    },
  );
  return { expired, missing, seen, from };
}
