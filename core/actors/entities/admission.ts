/**
 * What a message to an entity may use while a disk or a heap is full. A client's new work is refused. Work that was admitted before
 * goes on, but some of it never ends, so it draws on a reserve (`reserve.ts`). What ends or removes something always goes on.
 */

import { dataCodec } from '../../data/codec.js';
import { resultIn } from '../../entities/call-results.js';
import type { EntityInput } from '../../entities/input.js';
import type { EntityRecord } from '../../entities/record.js';
import type { Entity } from '../../machine/entity.js';
import { statusOf, type Run } from '../../workflows/run-state.js';

export type Claim =
  /** A client's new work. */
  | 'new'
  /** Admitted work. It may use its entity's share of the first half of the reserve. */
  | 'admitted'
  /** The clean-up of a cancelled run. It has a second share, and the second half. */
  | 'clean-up'
  /** Work for others, such as the answer to a call. It has no share, because its cause has paid from one. */
  | 'service'
  /** It can happen only once for each run, call or entity, or needs an operator each time. */
  | 'free';

const COMMANDS = ['cancel', 'terminate', 'resume', 'accept'];

export function claimOf(entity: Entity, before: EntityRecord, input: EntityInput): Claim {
  const { envelope, timer } = input;
  if (envelope?.kind === 'erase' || envelope?.kind === 'drop') return 'free';
  // The upkeep of a destroyed entity deletes its rows.
  if (envelope?.kind === 'upkeep') return before.state === null ? 'free' : 'service';
  if (envelope !== undefined && resultIn(envelope, input.message) !== undefined) {
    const call = before.outbox?.find(({ id }) => id === envelope.id);
    // Only the first result of a call runs a handler, and only if the entity still waits for it.
    if (call === undefined || call.result !== undefined) return 'service';
    if (call.next === null) return 'free';
  }
  const ofRun = entity.isWorkflow ? claimOfRun(before, input) : undefined;
  if (ofRun !== undefined) return ofRun;
  if (envelope === undefined && timer === undefined) return 'new';
  return envelope?.kind === 'call' ? 'service' : 'admitted';
}

function claimOfRun(before: EntityRecord, { message, envelope, timer }: EntityInput): Claim | undefined {
  const run = runIn(before);
  const status = statusOf(run);
  if (status === undefined) return undefined;
  const hasEnded = status === 'done' || status === 'cancelled';
  const isSent = envelope === undefined || envelope.kind === 'send' || envelope.kind === 'call';
  const fields = isSent ? fieldsOf(message) : {};
  const type = 'type' in fields ? fields.type : undefined;
  if (hasEnded && (timer !== undefined || type === 'ChildEnded')) return 'free';
  if (type === 'CancelChild' || type === 'ParentGone') return 'free';
  if (!hasEnded && ('terminate' in fields || ('cancel' in fields && !run.isCancelling))) return 'free';
  if (COMMANDS.some((field) => field in fields)) return 'clean-up';
  const isOfClient = envelope === undefined && timer === undefined;
  return run.isCancelling && !isOfClient ? 'clean-up' : undefined;
}

export function isCommandToRun(message: Uint8Array): boolean {
  const fields = fieldsOf(message);
  return COMMANDS.some((field) => field in fields);
}

export function runIn({ state }: EntityRecord): Run {
  return state === null ? {} : fieldsOf(state);
}

function fieldsOf(bytes: Uint8Array): object {
  const decoded = dataCodec().decode(bytes);
  return decoded.ok && typeof decoded.value === 'object' ? (decoded.value ?? {}) : {};
}
