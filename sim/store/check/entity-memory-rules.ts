/** The rules of `memory-rules.ts` for entities: their timers, their outboxes, and the cache of idle ones. */

import { isCommandToRun } from '../../../core/actors/entities/admission.js';
import { bytesOfCall } from '../../../core/actors/entities/message-room.js';
import {
  NO_OUTBOX_MEMORY,
  PART_OF_NEW_WORK,
  PART_WITHOUT_WAITS,
  withItems,
} from '../../../core/actors/entities/outbox-room.js';
import type { Call, Entities, LedPartition } from '../../../core/actors/entities/state.js';
import { WAKE_UP_BYTES } from '../../../core/actors/entities/timer-room.js';
import { mapForEach, mapGet } from '../../../core/collections/ordered-map.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import { leadOf } from '../../../core/leases/timing.js';
import type { NodeState } from '../../../core/node/state.js';
import { checkSpans, demand, type Shares } from './memory-rules.js';

/** @param soonMs a leader keeps all timers that are due by this time. */
export function checkEntityMemory(
  node: number,
  before: NodeState | undefined,
  after: NodeState,
  shares: Shares,
  soonMs: number,
): void {
  const { entities } = after;
  const known = before?.entities;
  if (before === undefined || entities === undefined || entities === known) return;
  if (entities.resting !== known?.resting)
    checkResting(entities, shares, `the idle entities of node ${node}`);
  radixForEach(entities.partitions, (led, group) => {
    const earlier = known && radixGet(known.partitions, group);
    if (earlier === undefined || earlier === led || earlier.term !== led.term) return;
    const where = `of group ${group} on node ${node}`;
    const room = shares.timerBytes / shares.partitions;
    if (led.paged !== undefined && led.paged !== earlier.paged)
      checkSpans(led.paged, room / 4, `the timers ${where}`);
    if (led.armed !== earlier.armed && hasLeaseClock(before, group) && hasLeaseClock(after, group))
      checkTimers(earlier, led, { room, soonMs }, `the timers ${where}`);
    if (led.active !== earlier.active) checkWaiting(earlier, led, shares, `the waiting messages ${where}`);
    if (led.courier.memory === earlier.courier.memory) return;
    checkCountOfOutboxes(led, `the outboxes ${where}`);
    checkNewWork(earlier, led, shares, `the outboxes ${where}`);
  });
}

function hasLeaseClock({ groups }: NodeState, group: number): boolean {
  const view = radixGet(groups, group);
  return view !== undefined && leadOf(view)?.origin !== undefined;
}

function checkResting({ resting: { heads, bytes } }: Entities, { restingBytes }: Shares, who: string): void {
  let all = 0;
  mapForEach(heads, (_, head) => {
    all += head.bytes;
  });
  demand(all === bytes, () => `${who} take ${all} bytes, but ${bytes} are counted`);
  demand(
    heads.size <= 1 || all <= restingBytes,
    () => `${who} take ${all} bytes, but their share is ${restingBytes}`,
  );
}

/** A leader without room takes the timers of a further entity only if one of them is due soon, or has failed. */
function checkTimers(
  before: LedPartition,
  { armed, wakeUps }: LedPartition,
  { room, soonMs }: { readonly room: number; readonly soonMs: number },
  who: string,
): void {
  if (wakeUps.size * WAKE_UP_BYTES <= room) return;
  let kept = 0;
  mapForEach(wakeUps, (name) => {
    if (mapGet(before.wakeUps, name) !== undefined) kept += 1;
  });
  mapForEach(armed, (key, timers) => {
    if (mapGet(before.armed, key) !== undefined || (kept + timers.length) * WAKE_UP_BYTES <= room) return;
    demand(
      timers.some(({ wakeUp, error }) => error !== undefined || (mapGet(wakeUps, wakeUp)?.at ?? 0) <= soonMs),
      () => `${who} exceed their ${room} bytes, and those of ${key} are kept although none is due soon`,
    );
  });
}

/** While the messages that stay fill the share, an entity that has one of them takes no further message from a sender. */
function checkWaiting(before: LedPartition, after: LedPartition, shares: Shares, who: string): void {
  let all = 0;
  let kept = 0;
  let grown: string | undefined;
  mapForEach(after.active, (key, { calls }) => {
    const earlier = mapGet(before.active, key)?.calls;
    const keptByOthers = kept;
    let hasNew = false as boolean;
    mapForEach(calls, (id, call) => {
      for (const each of [call, ...(call.behind ?? [])]) all += bytesOfCall(each);
      const known = earlier && mapGet(earlier, id);
      if (known?.replyTo === call.replyTo) kept += bytesOfCall(call);
      hasNew ||= known === undefined && call.replyTo.length > 0;
    });
    if (hasNew && kept > keptByOthers) grown = key;
  });
  const { waitingBytes = 0 } = after;
  demand(all === waitingBytes, () => `${who} take ${all} bytes, but ${waitingBytes} are counted`);
  demand(
    grown === undefined || kept < shares.waitingMessageBytes,
    () => `${who} take ${kept} of ${shares.waitingMessageBytes} bytes, but ${grown} takes a further one`,
  );
}

function checkCountOfOutboxes({ courier, active }: LedPartition, who: string): void {
  let all = NO_OUTBOX_MEMORY;
  mapForEach(courier.outboxes, (key, { items }) => {
    all = withItems(all, key, items, 1);
  });
  mapForEach(active, (key, { calls }) =>
    mapForEach(calls, (_, { sent = [] }) => {
      all = withItems(all, key, sent, 1);
    }),
  );
  const { bytes, effectBytes } = courier.memory ?? NO_OUTBOX_MEMORY;
  demand(
    all.bytes === bytes && all.effectBytes === effectBytes,
    () =>
      `${who} take ${all.bytes} bytes and their effects ${all.effectBytes}, but ${bytes} and ${effectBytes} are counted`,
  );
}

/** While the outboxes that stay fill their room, no new work adds to them. */
function checkNewWork(before: LedPartition, after: LedPartition, shares: Shares, who: string): void {
  const { outboxBytes, partitions } = shares;
  const room = Math.max(
    PART_OF_NEW_WORK * Math.ceil(outboxBytes / partitions),
    PART_WITHOUT_WAITS * outboxBytes,
  );
  if ((before.courier.memory?.bytes ?? 0) < room) return;
  let kept = NO_OUTBOX_MEMORY;
  mapForEach(after.courier.outboxes, (key, { items }) => {
    if (mapGet(before.courier.outboxes, key)?.items === items) kept = withItems(kept, key, items, 1);
  });
  if (kept.bytes < room) return;
  mapForEach(after.active, (key, { calls }) =>
    mapForEach(calls, (id, call) => {
      const earlier = mapGet(before.active, key);
      demand(
        !beginsOutbox(call) || (earlier !== undefined && mapGet(earlier.calls, id)?.sent === call.sent),
        () => `${who} take ${kept.bytes} of ${room} bytes, but a client adds to that of ${key}`,
      );
    }),
  );
}

/** Whether a client's message has filled an empty outbox, and is no operator's command to a run. */
function beginsOutbox({ envelope, message, sent = [], result }: Call): boolean {
  if (envelope !== undefined || typeof message === 'number' || sent.length !== result?.record.outbox?.length)
    return false;
  return !isCommandToRun(message);
}
