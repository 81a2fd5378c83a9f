/** The node-wide state that the main thread sends to its workers, and each thread's share of the memory. */

import { radixForEach } from '../../collections/radix-array.js';
import { EMPTY_VALUE_STORE } from '../../actors/background-writer/values.js';
import { clockRules } from '../../actors/clocks.js';
import { partitionCount } from '../../actors/lease-room.js';
import type { MemoryLimits, Shared } from '../../actors/turn.js';
import { monotonicMs } from '../../machine/units.js';
import type { NodeState } from '../state.js';
import type { NodeTurn } from '../turn.js';
import type { Usage } from './state.js';
import { postTo, type OpenThreads } from './turn.js';

type Holder = Pick<NodeState, 'keyBytes' | 'values' | 'writing' | 'sending' | 'receiving'>;

export function usageOf({
  keyBytes,
  values = EMPTY_VALUE_STORE,
  writing,
  sending,
  receiving,
}: Holder): Usage {
  return {
    keyBytes,
    valueBytes: values.heldBytes,
    unwrittenValueBytes: values.unwrittenBytes,
    waitingValueReads: values.waitingReads,
    snapshotsWriting: writing.length,
    snapshotsSending: sending.length,
    snapshotsReceiving: receiving.length,
  };
}

export function usageOfTurn({ consensus, writer }: NodeTurn): Usage {
  const { values, writing, sending, receiving } = writer;
  return usageOf({ keyBytes: consensus.keyBytes, values, writing, sending, receiving });
}

/** The memory usage of all threads of a node, as far as the main thread knows. */
export function usageOfNode(state: Holder & Pick<NodeState, 'threads'>): Usage {
  return withWorkers(usageOf(state), state.threads);
}

function withWorkers(main: Usage, threads: NodeState['threads']): Usage {
  const sum = { ...main };
  if (threads === undefined) return sum;
  radixForEach(threads.workers, ({ usage }) => {
    for (const name of Object.keys(sum) as (keyof Usage)[]) sum[name] += usage?.[name] ?? 0;
  });
  return sum;
}

/**
 * Updates the workers that have groups: at once when something has changed that their decisions depend on, and otherwise once in
 * a heartbeat interval.
 */
export function notifyWorkers(turn: NodeTurn, own: OpenThreads, hasMoved: boolean): void {
  const { options, now, time, consensus, membership, hosting } = turn;
  const { state } = own;
  const { shared: told } = state;
  if (told === undefined && !hasMoved) return;
  const { isDiskLow } = consensus;
  const { reluctant, upgrade, retention, startedMs, fullNodes } = membership.state;
  const hasMap = (hosting.state?.mapVersion ?? 0) > 0;
  const isSame =
    told !== undefined &&
    told.isDiskLow === isDiskLow &&
    told.reluctant === reluctant &&
    told.upgrade === upgrade &&
    told.retention === retention &&
    told.startedMs === startedMs &&
    told.fullNodes === fullNodes &&
    told.hasMap === hasMap &&
    told.time.source === time.source &&
    told.time.wrongSince === time.wrongSince;
  if (isSame && !hasMoved && now.monotonic < state.reportAt) return;
  const main = usageOfTurn(turn);
  const all = withWorkers(main, state);
  let threads = 1;
  radixForEach(state.workers, () => (threads += 1));
  const partOf = (usage: Usage | undefined): MemoryLimits => ({
    maxKeyBytesInMemory: part(options.maxKeyBytesInMemory, all.keyBytes - (usage?.keyBytes ?? 0), threads),
    maxValueBytesInMemory: part(
      options.maxValueBytesInMemory,
      all.valueBytes - (usage?.valueBytes ?? 0),
      threads,
    ),
  });
  const shared: Shared = {
    member: options.node,
    time,
    voters: clockRules(turn).voters,
    isDiskLow,
    reluctant,
    upgrade,
    ...(retention && { retention }),
    ...(startedMs !== undefined && { startedMs }),
    ...(fullNodes && { fullNodes }),
    hasMap,
    ...(partitionCount(turn) !== turn.options.partitions && { partitions: partitionCount(turn) }),
    memory: partOf(main),
  };
  state.reportAt = monotonicMs(now.monotonic + options.heartbeatIntervalMs);
  state.shared = threads === 1 ? undefined : shared;
  state.memory = state.shared?.memory;
  radixForEach(state.workers, ({ usage }, thread) => {
    postTo(own, thread).shared = { ...shared, memory: partOf(usage) };
  });
}

/**
 * A thread may use the memory that the others leave, and at least an equal share. A thread above its equal share gives way when
 * the others grow.
 */
function part(limit: number, ofOthers: number, threads: number): number {
  return Math.max(Math.floor(limit / threads), limit - ofOthers);
}
