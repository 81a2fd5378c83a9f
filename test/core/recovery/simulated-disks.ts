/** Stops simulated runs at many moments, and gives the disks of their nodes together with what was really committed. */

import { entryAt, nodeId, type Entry, type Timestamp } from '../../../core/index.js';
import { radixForEach } from '../../../core/collections/radix-array.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeState } from '../../../core/node/state.js';
import { withDefaultTuning } from '../../../core/settings/options.js';
import type { Reading, ReplayTuning } from '../../../core/recovery/replay.js';
import type { Folder } from '../../../core/recovery/survivors.js';
import type { ChangeNotice } from '../../../core/watches/change.js';
import { nodeOptionsOf } from '../../../sim/store/node-options.js';
import type { KeyValueScenario } from '../../../sim/store/settings.js';
import { keyValueSystem } from '../../../sim/store/system.js';
import { beginRun } from '../../../sim/system/run.js';
import { bootRecords } from '../../../sim/world/disk.js';
import type { Operation } from '../../../core/operations/command.js';
import { operationsIn } from '../../../core/operations/joined-writes.js';
import { namedIn } from '../../../core/operations/log-entry.js';
import { forEachMember } from '../../../core/operations/members.js';
import type { Decision, StagedWrite } from '../../../core/operations/transaction-command.js';
import { idOfMember } from '../../../core/transactions/names.js';
import { decodeEntry } from '../../../core/wire/operations/command.js';

export interface Disk extends Folder {
  readonly records: ReadonlyMap<string, Stored>;
}

/** The commit time, and the written keys. */
interface Committing {
  at?: Timestamp;
  readonly keys: Set<string>;
}

export interface GroupTruth {
  lastCommitted: number;
  /** By index. */
  readonly committed: Map<number, Entry>;
  readonly digests: Map<number, number>;
}

export interface Truth {
  readonly groups: GroupTruth[];
  /** The newest revision of each key that any node has applied. */
  readonly revisions: Map<string, number>;
  readonly transactions: Map<string, Committing>;
  /** The ids of the members of shared commits, by their numbers and commits. */
  readonly members: Map<string, string>;
}

export interface Moment {
  readonly atMs: number;
  readonly disks: readonly Disk[];
  readonly truth: Truth;
  readonly tuning: ReplayTuning;
}

/** Yields every `every`-th millisecond in which something is committed, up to `most` of them. */
export function* momentsOf(scenario: KeyValueScenario, every: number, most: number): Generator<Moment> {
  const { partitions } = scenario.settings;
  const truth: Truth = {
    groups: [],
    revisions: new Map(),
    transactions: new Map(),
    members: new Map(),
  };
  let hasCommitted = false;
  const see = (before: NodeState | undefined, state: NodeState) => {
    for (const each of [before, state]) {
      if (each === undefined) continue;
      radixForEach(each.groups, ({ raft, partition }, group) => {
        const known = (truth.groups[group] ??= {
          lastCommitted: 0,
          committed: new Map(),
          digests: new Map(),
        });
        known.digests.set(partition.applied, partition.digest);
        const from = Math.max(known.lastCommitted, raft.log.baseIndex) + 1;
        for (let index = from; index <= raft.commit; index += 1) {
          known.committed.set(index, entryAt(raft.log, index));
          noteTransaction(truth, entryAt(raft.log, index));
          hasCommitted = true;
        }
        known.lastCommitted = Math.max(known.lastCommitted, raft.commit);
      });
    }
  };

  const run = beginRun(keyValueSystem(), scenario, {
    listeners: [
      {
        started: (_node, _boot, { state }) => see(undefined, state),
        stepped(_node, before, _turn, { state, notices = [] }) {
          see(before, state);
          for (const notice of notices as readonly ChangeNotice[]) {
            if (notice.type === 'Change' && notice.revision > (truth.revisions.get(notice.key) ?? -1))
              truth.revisions.set(notice.key, notice.revision);
          }
        },
      },
    ],
  });
  const tuning = withDefaultTuning(nodeOptionsOf(scenario, nodeId(1)));
  for (let atMs = 1, count = 0; count < every * most && !run.advance(atMs * 1_000); atMs += 1) {
    if (!hasCommitted) continue;
    hasCommitted = false;
    count += 1;
    if (count % every !== 0) continue;
    const disks = run.world.nodes
      .filter(
        ({ disk }) => !disk.isForeign && [...disk.durable.keys()].some((key) => key.startsWith('group/')),
      )
      .map(({ id, disk }) => ({
        name: `node-${id}`,
        cluster: 'simulated',
        node: id,
        partitions,
        voters: nodeOptionsOf(scenario, id).voters,
        stored: bootRecords(disk),
        records: disk.durable,
      }));
    yield { atMs, disks, truth, tuning };
  }
}

function noteTransaction(truth: Truth, { payload }: Entry): void {
  const command = payload.length === 0 ? undefined : decodeEntry(payload);
  if (command?.ok !== true) return;
  for (const operation of operationsIn(namedIn(command.value))) noteOperation(truth, operation);
}

function noteOperation({ transactions, members }: Truth, operation: Operation): void {
  if (operation.type !== 'Prepare' && operation.type !== 'CommitAtOnce' && operation.type !== 'Settle')
    return;
  const { transaction } = operation;
  const addKeys = (name: string, writes: readonly StagedWrite[]) => {
    const known: Committing = transactions.get(name) ?? { keys: new Set() };
    transactions.set(name, known);
    for (const { type, key } of writes) if (type !== 'Extend') known.keys.add(key);
  };
  const decide = (name: string | undefined, decision: Decision) => {
    const known = name === undefined ? undefined : transactions.get(name);
    if (known !== undefined && decision.type === 'Commit') known.at = decision.at;
  };
  if (operation.type === 'Prepare' && operation.members !== undefined) {
    forEachMember(operation.members, (member, firstWrite) => {
      const name = idOfMember(transaction, member);
      members.set(`${member.number} of ${transaction}`, name);
      addKeys(name, operation.writes.slice(firstWrite, firstWrite + member.writes));
    });
  } else if (operation.type !== 'Settle') addKeys(transaction, operation.writes);
  else if (operation.decision.type !== 'ByMember') decide(transaction, operation.decision);
  else {
    for (const { members: numbers, decision } of operation.decision.decisions)
      for (const number of numbers) decide(members.get(`${number} of ${transaction}`), decision);
  }
}

export function perform<Result>(work: Reading<Result>): Result {
  let step = work.next();
  while (step.done !== true) step = work.next((step.value.folder as Disk).records.get(step.value.key));
  return step.value;
}
