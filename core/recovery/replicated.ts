/** Recovers the state of a replicated service from the folders that are left. The whole best log is applied, as a new leader would. */

import { ImpossibleState, present } from '../machine/assert.js';
import { groupId, monotonicMs } from '../machine/units.js';
import { hasQuorum, votersOf } from '../raft/configuration.js';
import { entryAt } from '../raft/log.js';
import { restoreRaft, type RaftState } from '../raft/state.js';
import { codeAt, type Code } from '../replicated/code.js';
import { digestOf } from '../replicated/contents.js';
import { progressOf } from '../replicated/marks.js';
import { restoreRecords, type Restored, type Stored } from '../replicated/records.js';
import type { ReplicaAt } from '../replicated/refounding.js';
import type { Replica } from '../replicated/replica.js';
import { applyEntry } from '../replicated/results.js';
import { nodeOf } from '../replicated/roster.js';
import { chooseLog } from './best-log.js';
import type { RecoveryReport } from './plan.js';
import { checkTogether, damaged, holdsNoData, RecoveryRefused, type Folder } from './survivors.js';

export interface ServiceCode {
  readonly code: Code;
  readonly acceptsOtherState: boolean;
}

interface Survivor extends Restored {
  readonly folder: Folder<Stored>;
  readonly raft: RaftState<Replica>;
}

/** @throws RecoveryRefused or MissingCode */
export function recoverReplica(
  folders: readonly Folder<Stored>[],
  service: ServiceCode,
): ReplicaAt & { readonly report: RecoveryReport } {
  const survivors = folders.map(survivorOf);
  checkTogether(folders, (folder) => `${survivors[folders.indexOf(folder)]?.self?.cluster}`);
  const marks = survivors.flatMap((each) => each.marks);
  const isOlderCopy = ({ hasOlderCopy, raft, nextRecord }: Survivor): boolean =>
    hasOlderCopy ||
    marks.some(({ member, reached }) => member === raft.self && reached > progressOf(raft, nextRecord));
  const isPresent = (member: number): boolean =>
    survivors.some((each) => each.raft.self === member && !isOlderCopy(each));
  const { best, committed, isNewest } = chooseLog(survivors);
  const { config, log, group } = best.raft;
  const replica = applyLog(best, service);
  const isComplete = isNewest && hasQuorum(config, isPresent);
  const partition = {
    group,
    isComplete,
    isLost: false,
    voters: votersOf(config).map(nodeOf),
    present: votersOf(config).filter(isPresent).map(nodeOf),
    source: best.folder.node,
    committed,
    last: log.lastIndex,
    kept: log.lastIndex,
    newestChangeMs: replica.now,
  };
  const report = {
    isComplete,
    service: service.code.name,
    folders: survivors.map((each) => ({
      name: each.folder.name,
      node: each.folder.node,
      isOlderCopy: isOlderCopy(each),
    })),
    partitions: [partition],
    ranges: [],
    transactions: [],
    messages: [],
    uncheckedEntities: [],
    sequences: [],
  };
  const term = Math.max(...survivors.map(({ raft }) => raft.term));
  return { replica, index: log.lastIndex, term, report };
}

function survivorOf(folder: Folder<Stored>): Survivor {
  try {
    const found = restoreRecords(folder.stored);
    if (found.self === undefined || found.image.snapshot === undefined) throw holdsNoData(folder.name);
    const members = { group: groupId(1), self: found.self.member, voters: [] };
    return { ...found, folder, raft: restoreRaft(members, found.image, monotonicMs(0), 0) };
  } catch (error) {
    throw error instanceof ImpossibleState ? damaged(folder.name, error.message) : error;
  }
}

function applyLog({ folder, raft, applied }: Survivor, { code, acceptsOtherState }: ServiceCode): Replica {
  const applier = { code, node: folder.node, isForDebugger: false, calls: undefined };
  let replica = present(raft.snapshot, () => `${folder.name} has no snapshot`).state;
  for (let index = raft.log.baseIndex + 1; index <= raft.log.lastIndex; index += 1) {
    [replica] = applyEntry(applier, replica, index, entryAt(raft.log, index));
    if (index === applied?.index && digestOf(replica.contents) !== applied.digest && !acceptsOtherState)
      throw new RecoveryRefused(
        `this code makes another state of the commands in ${folder.name} than its node had. Give --system the code that the node ran, or accept the difference with WAVETANK_ACCEPT_OTHER_STATE=1.`,
      );
  }
  // It throws if the new nodes could not start with this code.
  codeAt(code, replica.version);
  return replica;
}
