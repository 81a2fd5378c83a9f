/** Measures the stages of a write inside a node. */

import { PerformanceObserver } from 'node:perf_hooks';

import { groupOfSegment } from '../../../core/actors/background-writer/journal.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import type { GroupId, LogIndex, WriteNumber } from '../../../core/machine/units.js';
import type { NodeEffect, NodeMachine } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import type { MetricFamily } from '../../adapter/support/exposition.js';
import { createHistogram } from '../../adapter/support/histogram.js';

export interface WriteStages {
  /** Notes that a request has arrived and waits for the next step of the state machine. */
  requested(): void;
  /** The log is durable up to this write. */
  synced(write: WriteNumber): void;
  around(machine: NodeMachine): NodeMachine;
  family(): MetricFamily;
  stop(): void;
}

/**
 * The maximum number of disk writes, and of Raft appends, that are timed at once. More are in progress only if the disk or the
 * majority does not answer.
 */
const MAX_MEASURED = 1_024;

export function measureWriteStages(now: () => number = () => performance.now()): WriteStages {
  const stages = {
    join: createHistogram(),
    turn: createHistogram(),
    disk_queue: createHistogram(),
    sync: createHistogram(),
    replication: createHistogram(),
    garbage_collection: createHistogram(),
  };
  const collections = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) stages.garbage_collection.add(duration);
  });
  collections.observe({ entryTypes: ['gc'] });
  let requestedAt: number | undefined;
  let syncedAt = 0;
  const writes: { readonly write: WriteNumber; readonly at: number }[] = [];
  let appends: { readonly group: GroupId; readonly index: LogIndex; readonly at: number }[] = [];

  function noteWrite({ groups }: NodeState, effects: readonly NodeEffect[], at: number): void {
    const [first] = effects;
    const persist = first?.type === 'Persist' ? first : effects.find((effect) => effect.type === 'Persist');
    if (persist === undefined) return;
    if (writes.length < MAX_MEASURED) writes.push({ write: persist.write, at });
    for (const change of persist.changes) {
      const group = change.type === 'Put' ? groupOfSegment(change.key) : undefined;
      const raft = group === undefined ? undefined : radixGet(groups, group)?.raft;
      if (raft?.role === 'leader' && appends.length < MAX_MEASURED)
        appends.push({ group: raft.group, index: raft.log.lastIndex, at });
    }
  }

  function noteCommits({ groups }: NodeState, time: number): void {
    appends = appends.filter(({ group, index, at }) => {
      const raft = radixGet(groups, group)?.raft;
      if (raft?.role !== 'leader') return false;
      if (raft.commit >= index) stages.replication.add(time - at);
      return raft.commit < index;
    });
  }

  return {
    requested: () => void (requestedAt ??= now()),
    synced(write) {
      const [first] = writes;
      if (first === undefined || first.write > write) return;
      // The start of the sync is inferred: it begins when the previous sync has ended, and covers all writes that wait then.
      const startedAt = Math.max(syncedAt, first.at);
      syncedAt = now();
      stages.sync.add(syncedAt - startedAt);
      while (writes[0] !== undefined && writes[0].write <= write)
        stages.disk_queue.add(Math.max(0, startedAt - (writes.shift()?.at ?? 0)));
    },
    around: (machine) => ({
      ...machine,
      step(state, turn) {
        const startedAt = now();
        const step = machine.step(state, turn);
        const endedAt = now();
        stages.turn.add(endedAt - startedAt);
        if (requestedAt !== undefined && (step.state.joining?.waiting.length ?? 0) === 0) {
          stages.join.add(startedAt - requestedAt);
          requestedAt = undefined;
        }
        if (appends.length > 0) noteCommits(step.state, startedAt);
        noteWrite(step.state, step.effects, endedAt);
        return step;
      },
    }),
    family: () => ({
      name: 'wavetank_write_stage_seconds',
      help: 'Where the time of writes goes, by stage: join, turn, disk_queue, sync, replication and garbage_collection.',
      type: 'histogram',
      samples: Object.entries(stages).flatMap(([stage, histogram]) => histogram.samples({ stage })),
    }),
    stop: () => collections.disconnect(),
  };
}
