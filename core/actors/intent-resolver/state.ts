/** The state of the intent resolver, its requests, and when it looks at an item again. */

import { mapGet, type OrderedMap } from '../../collections/ordered-map.js';
import { monotonicMs, type MonotonicMs, type Term } from '../../machine/units.js';
import { OWN_REQUEST_ID_PREFIX, type Operation, type RequestId } from '../../operations/command.js';
import { send, type GroupView, type LeaderView, type Turn } from '../turn.js';
import {
  itemName,
  itemNamed,
  NOTHING_UNRESOLVED,
  withItem,
  withoutItem,
  type Unresolved,
  type UnresolvedItem,
} from './unresolved.js';

/** The intent resolver of a partition. */
export interface IntentResolver {
  readonly group: GroupView;
  /** The published state of the partition's key-values actor. */
  readonly keyValues: { readonly state: LeaderView | undefined };
  /** Undefined while this node does not lead the group. */
  state: ResolverState | undefined;
}

export interface ResolverState {
  readonly term: Term;
  /**
   * Undefined until the leader has searched for unresolved transactions. It does that after it has applied all entries of earlier
   * terms.
   */
  readonly unresolved: Unresolved | undefined;
  /** Transactions for which operations wait. */
  readonly awaited: OrderedMap<true>;
}

/** How long to wait after a failure, in milliseconds. */
export const TRY_AGAIN_MS = 500;

/** The milliseconds between two requests about the same transaction, while something waits for it. */
export const ASK_AGAIN_MS = 200;

export function endOfGrace({ options }: Turn, since: MonotonicMs): MonotonicMs {
  return monotonicMs(since + options.intentGraceMs);
}

export function askAgainInGrace(turn: Turn, own: IntentResolver, item: UnresolvedItem): void {
  const isAwaited = own.state !== undefined && mapGet(own.state.awaited, item.transaction) === true;
  const soon = turn.now.monotonic + (isAwaited ? ASK_AGAIN_MS : Number.POSITIVE_INFINITY);
  put(own, { ...item, at: monotonicMs(Math.min(soon, endOfGrace(turn, item.since))) });
}

export function later(turn: Turn, own: IntentResolver, item: UnresolvedItem): void {
  put(own, { ...item, awaited: 0, at: monotonicMs(turn.now.monotonic + TRY_AGAIN_MS) });
}

export function itemOf({ state }: IntentResolver, name: string): UnresolvedItem | undefined {
  return state?.unresolved === undefined ? undefined : itemNamed(state.unresolved, name);
}

export function put(own: IntentResolver, item: UnresolvedItem): void {
  if (own.state === undefined) return;
  const unresolved = withItem(own.state.unresolved ?? NOTHING_UNRESOLVED, item);
  own.state = { ...own.state, unresolved };
}

export function drop(own: IntentResolver, { kind, transaction }: UnresolvedItem): void {
  if (own.state === undefined) return;
  const unresolved = withoutItem(own.state.unresolved ?? NOTHING_UNRESOLVED, itemName(kind, transaction));
  own.state = { ...own.state, unresolved };
}

/** @param variant tells apart requests of one type to one partition that differ in their effect. */
export function request(
  turn: Turn,
  own: IntentResolver,
  { kind, transaction }: UnresolvedItem,
  operation: Operation,
  variant: string = '',
): void {
  const { group, term } = own.group.raft;
  const asker = { type: 'Resolver', group, term, item: itemName(kind, transaction) } as const;
  send(turn, { to: 'gateway', type: 'Ask', operation, asker, ...sameForAll(operation, variant) });
}

/**
 * A request id that is the same for all resolvers and all repetitions, so that the operation is done once. Otherwise a partition
 * that is behind would get ever more work.
 */
function sameForAll(operation: Operation, variant: string): { readonly requestId?: RequestId } {
  const { type } = operation;
  if (type !== 'Decide' && type !== 'Settle' && type !== 'Finish') return {};
  const space = type === 'Settle' && operation.ephemeral === true ? '~' : '';
  const name = `resolve-${type}-${operation.group}${space}${variant}:${operation.transaction}`;
  return { requestId: `${OWN_REQUEST_ID_PREFIX}${name}` as RequestId };
}
