/** What operators see of the timers and outboxes of entities. */

import type { Outgoing } from '../../core/entities/record.js';
import { pathOfEntity } from '../../core/operations/entity-command.js';

/** An undelivered message, or an open call. */
export interface OutboxItem {
  readonly id: string;
  readonly kind: Outgoing['kind'];
  /** `NAME/ID` of an entity, or the name of an effect. */
  readonly to: string;
  /** Why it is stuck, if it is. */
  readonly error?: string;
}

export interface StuckAnswer {
  /** The partitions that this node leads. It knows only their messages. */
  readonly partitions: readonly number[];
  readonly hashedPartitions: number;
  /** At most 1,000, of `count`. `from` is `NAME/ID`. */
  readonly stuck: readonly (OutboxItem & { readonly from: string })[];
  readonly count: number;
}

export function outboxItemOf({ id, kind, to }: Outgoing, error: string | undefined): OutboxItem {
  return { id, kind, to: kind === 'effect' ? to : pathOfEntity(to), ...(error !== undefined && { error }) };
}
