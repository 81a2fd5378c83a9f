/** The operator's view of the timers and outboxes of entities. */

import type { EntityRecord, Outgoing } from '../../../core/entities/record.js';
import { pathOfEntity } from '../../../core/operations/entity-command.js';

/** An undelivered message, or an open call. */
export interface OutboxItem {
  readonly id: string;
  readonly kind: Outgoing['kind'];
  /** `NAME/ID` of an entity, or the name of an effect. */
  readonly to: string;
  /** Why the message is stuck; absent if it is not. */
  readonly error?: string;
}

export interface StuckAnswer {
  /** The partitions that this node leads. The answer covers only the messages of these partitions. */
  readonly partitions: readonly number[];
  readonly hashedPartitions: number;
  /** At most 1,000 of the `count` stuck items. `from` is `NAME/ID`. */
  readonly stuck: readonly (Omit<OutboxItem, 'kind'> & {
    readonly kind: OutboxItem['kind'] | 'timer';
    readonly from: string;
  })[];
  readonly count: number;
}

const MAX_SHOWN = 1_000;

/**
 * An entity's outbox for display. A long outbox is truncated, with its stuck items first. Items that are stored outside the
 * entity's record are only counted.
 */
export function shownOutbox({ outbox = [], rows }: EntityRecord): {
  readonly outbox?: readonly OutboxItem[];
  readonly outboxCount?: number;
} {
  const count = outbox.length + (rows?.outbox ?? 0);
  const items = outbox.map((item) => outboxItemOf(item, item.error));
  if (items.length > MAX_SHOWN)
    items.sort((a, b) => Number('error' in b) - Number('error' in a)).splice(MAX_SHOWN);
  return { ...(items.length > 0 && { outbox: items }), ...(count > items.length && { outboxCount: count }) };
}

/** The id of a timer in the list of stuck messages. */
export function idOfTimer(number: number): string {
  return `timer-${number}`;
}

export function outboxItemOf({ id, kind, to }: Outgoing, error: string | undefined): OutboxItem {
  return { id, kind, to: kind === 'effect' ? to : pathOfEntity(to), ...(error !== undefined && { error }) };
}
