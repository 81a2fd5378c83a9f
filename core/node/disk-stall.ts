/**
 * Detects a stalled disk: writes are in progress, and none has completed for `diskStallMs`. Reads and background writes are
 * watched in the same way.
 *
 * Raft alone does not notice. A leader commits with the disks of its followers, so it would keep leading while its checkpoints
 * and its reads of evicted keys hang. The node needs no timer for this: a leader has a turn in every heartbeat interval.
 */

import { send } from '../actors/turn.js';
import type { MonotonicMs, WriteNumber } from '../machine/units.js';
import type { NodeEffect } from './host.js';
import type { DiskWork } from './state.js';
import type { NodeTurn } from './turn.js';

const IDLE: DiskWork = { writesSince: undefined, reads: 0, readsSince: undefined };

/** How long the disk has had work without completing any; 0 while it has no work. */
export function diskSilenceMs(work: DiskWork | undefined, now: MonotonicMs): number {
  if (work === undefined) return 0;
  return now - Math.min(work.writesSince ?? now, work.readsSince ?? now, work.background?.since ?? now);
}

/** Whether the disk has had work without completing any for `stallMs`, the setting `diskStallMs`. */
export function isDiskStalled(work: DiskWork | undefined, now: MonotonicMs, stallMs: number): boolean {
  return diskSilenceMs(work, now) >= stallMs;
}

/** Notifies the membership actor when a stall begins or ends. Called after the events of a turn. */
export function noticeDiskStall(turn: NodeTurn): void {
  const isStalled = isDiskStalled(turn.diskWork, turn.now.monotonic, turn.options.diskStallMs);
  if (isStalled !== (turn.membership.state.isDiskStalled === true))
    send(turn, { to: 'membership', type: 'DiskStallChanged', isStalled });
}

export function noteWriteEnded(turn: NodeTurn, write: WriteNumber): void {
  const { reads, readsSince } = turn.diskWork ?? IDLE;
  setWork(turn, write < turn.before.lastWrite ? turn.now.monotonic : undefined, reads, readsSince);
}

/** Tracks how long background writes have lagged behind. Called when `turn.durableWrite` or `turn.durableBackground` has changed. */
export function noteBackground(turn: NodeTurn): void {
  const { durableBackground: durable, durableWrite, now } = turn;
  const { writesSince, reads, readsSince, background: known } = turn.diskWork ?? IDLE;
  if (known?.durable === durable) return;
  const background = durable < durableWrite ? { durable, since: now.monotonic } : undefined;
  if (background === known) return;
  turn.diskWork = workOf(writesSince, reads, readsSince, background);
}

export function noteReadEnded(turn: NodeTurn): void {
  const { writesSince, reads } = turn.diskWork ?? IDLE;
  setWork(turn, writesSince, Math.max(reads - 1, 0), reads > 1 ? turn.now.monotonic : undefined);
}

/** Notes the write and the reads that a turn asks for. */
export function noteDiskWork(turn: NodeTurn, effects: readonly NodeEffect[]): void {
  const now = turn.now.monotonic;
  for (const { type } of effects) {
    if (type !== 'Persist' && type !== 'Read') continue;
    const { writesSince, reads, readsSince } = turn.diskWork ?? IDLE;
    if (type === 'Read') setWork(turn, writesSince, reads + 1, readsSince ?? now);
    else if (writesSince === undefined) setWork(turn, now, reads, readsSince);
  }
}

function setWork(
  turn: NodeTurn,
  writesSince: MonotonicMs | undefined,
  reads: number,
  readsSince: MonotonicMs | undefined,
): void {
  turn.diskWork = workOf(writesSince, reads, readsSince, turn.diskWork?.background);
}

function workOf(
  writesSince: MonotonicMs | undefined,
  reads: number,
  readsSince: MonotonicMs | undefined,
  background: DiskWork['background'],
): DiskWork | undefined {
  const isIdle = writesSince === undefined && reads === 0 && background === undefined;
  const work = { writesSince, reads, readsSince };
  return isIdle ? undefined : background === undefined ? work : { ...work, background };
}
