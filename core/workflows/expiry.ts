/** When a run that is done or cancelled is removed. The `keepMs` of the deployed code counts, whenever the run has ended. */

import { dataCodec } from '../data/codec.js';
import type { EntityRecord } from '../entities/record.js';
import { MAX_EXPIRES_MS } from '../operations/key-value-command.js';
import { statusOf, type Run } from './run-state.js';
import type { Handling, OwnMessage } from './steps.js';

const EXPIRE: OwnMessage = { type: 'Expire' };

/** Removes a run whose timer has fired, unless `keepMs` was raised or removed since that timer was set. */
export function expire({ code: { keepMs }, run, context }: Handling): void {
  if (keepMs === undefined) return;
  const leftMs = run.endedAt === undefined ? 0 : run.endedAt + keepMs - context.now;
  if (leftMs > 0) context.after(Math.min(leftMs, MAX_EXPIRES_MS), EXPIRE);
  else context.destroy();
}

/** Whether the record is that of an ended run which no timer removes in time. */
export function lacksExpiry(record: EntityRecord, keepMs: number): boolean {
  const dueAt = expiryOf(record, keepMs);
  return dueAt !== undefined && record.timers.every((timer) => timer.dueAt > Math.max(dueAt, record.now));
}

/** The record with the timer that `lacksExpiry` misses. @param lastMessageAt stands for an unknown end. @param clockMs the reading of the partition's lease clock. */
export function withExpiry(
  record: EntityRecord,
  { keepMs, lastMessageAt }: { readonly keepMs: number; readonly lastMessageAt: number },
  clockMs: number,
): EntityRecord {
  const { now } = record;
  const dueAt = expiryOf({ ...record, now: lastMessageAt }, keepMs) ?? now;
  const delayMs = Math.max(0, Math.min(dueAt - now, keepMs, MAX_EXPIRES_MS));
  const number = record.timersSet + 1;
  const message = dataCodec().encode(EXPIRE);
  const timer = {
    number,
    delayMs,
    dueAt: now + delayMs,
    message,
    ...(clockMs !== 0 && { setAtMs: clockMs }),
  };
  return { ...record, timersSet: number, timers: [timer] };
}

/** Undefined for a run that has not ended. Release 0.2.0 stores no time of the end, so the newest message counts. */
function expiryOf({ state, now }: EntityRecord, keepMs: number): number | undefined {
  const run = state === null ? undefined : dataCodec<Run>().decode(state);
  if (run?.ok !== true) return undefined;
  const status = statusOf(run.value);
  return status === 'done' || status === 'cancelled' ? (run.value.endedAt ?? now) + keepMs : undefined;
}
