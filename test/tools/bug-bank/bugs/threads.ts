/** Mistakes in running the groups of a node on several threads. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('threads');

const MAIN = 'core/node/threads/main-thread.ts';
const WORKER = 'core/node/threads/worker-thread.ts';
const PARCEL = 'core/node/threads/parcel.ts';
const MOVING = 'core/node/threads/moving.ts';
const DIRECT = 'core/node/threads/direct.ts';

export const THREADS: readonly Bug[] = [
  bug(
    'worker-told-durable-early',
    'a worker is told that its write is durable one write of the node too early',
    edit(MAIN, 'joined.within > turn.durableWrite', 'joined.within > turn.durableWrite + 1'),
  ),
  bug(
    'moved-writes-count-as-durable',
    'messages of a group that has moved do not wait for the writes of its old thread',
    edit(MOVING, 'return old > durableWrite ? first : writeNumber(0);', 'return writeNumber(0);'),
  ),
  bug(
    'moved-writes-keep-numbers',
    'writes that are under way keep the numbers of their old thread',
    edit(MOVING, 'withFields(one, { write: first })', 'one'),
  ),
  bug(
    'move-writes-commit-record',
    'a move stores the commit index, which a node without an identity does not apply when it starts',
    edit(
      MOVING,
      'store(turn, putHardState(group, { term, vote }));',
      'store(turn, putCommit(group, transfer.group.raft.commit));',
    ),
    edit(
      MOVING,
      'import { putHardState }',
      "import { putCommit } from '../../messages/commit-record.js';\nimport { putHardState }",
    ),
  ),
  bug(
    'move-drops-ephemeral-locks',
    'ephemeral locks stay behind when their group moves',
    edit(MOVING, 'withFields(group, { raft })', 'withFields(group, { raft, locks: undefined })'),
  ),
  bug(
    'move-drops-waiters',
    'requests that wait for their entries stay behind when their group moves',
    edit(
      MOVING,
      'withFields(group, { raft })',
      'withFields(group, { raft, waiting: { height: 1, root: undefined } })',
    ),
  ),
  bug(
    'move-drops-reads',
    'reads that wait for a confirmation stay behind when their group moves',
    edit(PARCEL, 'isOwn(execution) && reads.push(execution)', 'false'),
  ),
  bug(
    'move-drops-unwritten-values',
    'values that are only in memory stay behind like those of the cache',
    edit(PARCEL, "({ type }) => type !== 'Durable'", "({ type }) => type === 'Writing'"),
  ),
  bug(
    'move-forgets-alarm',
    'the new thread of a group sets no alarm for it',
    edit(MOVING, 'alarmAt === undefined ? state.groupAlarms :', 'true ? state.groupAlarms :'),
  ),
  bug(
    'move-leaves-key-bytes',
    'a thread goes on counting the keys of a group that has left',
    edit(MOVING, 'consensus.keyBytes -= transfer.group.keyBytes;', ''),
  ),
  bug(
    'quiescent-group-moves',
    'a quiescent group moves to a worker',
    edit(
      MAIN,
      'radixGet(groups, group)?.raft.rest.asleep !== false',
      'radixGet(groups, group) === undefined',
    ),
  ),
  bug(
    'worker-becomes-quiescent',
    'groups on a worker become quiescent',
    edit(WORKER, '{ ...given, quiesceAfterMs: 0 }', '{ ...given }'),
  ),
  bug(
    'mail-follows-recall',
    'messages for a recalled group are still sent to its worker',
    edit('core/node/threads/mail.ts', 'if (waiting === undefined) return post(', 'if (true) return post('),
  ),
  bug(
    'purge-without-recall',
    'a replica that is to go is not recalled from its worker',
    edit(
      'core/actors/hosting/hosting.ts',
      "send(turn, { to: 'threads', type: 'Move', group, thread: MAIN_THREAD });",
      '',
    ),
  ),
  bug(
    'summary-misses-leader',
    'a worker does not tell that only the leader of a group has changed',
    edit('core/node/threads/summary.ts', 'raft.leader === old.leader &&', ''),
    edit('core/node/threads/summary.ts', 'group.silenceCountsFrom === before.silenceCountsFrom', 'true'),
  ),
  bug(
    'worker-progress-uncounted',
    'the progress of a node leaves out what its workers write',
    edit(MAIN, 'own.progress += progressOf(now.raft, now.journal) - progressOf(old.raft, old.journal);', ''),
  ),
  bug(
    'worker-changes-unwatched',
    'changes on a worker do not reach the watches',
    edit(MAIN, 'for (const notice of post.notices)', 'for (const notice of [])'),
  ),
  bug(
    'worker-ignores-low-disk',
    'a worker takes new data although the disk has little free space',
    edit(WORKER, '    isDiskLow,\n    membership', '    membership'),
  ),
  bug(
    'direct-continued-under-new-id',
    'the main thread continues a direct request under another id',
    edit(
      DIRECT,
      'const attempt = { group, requestId,',
      "const attempt = { group, requestId: requestId + '+',",
    ),
  ),
  bug(
    'direct-answered-twice',
    'a worker still answers a direct request that the main thread continues',
    edit(DIRECT, '  remove(own, token);\n  const { group, requestId', '  const { group, requestId'),
  ),
  bug(
    'continued-requests-unbounded',
    'direct requests that the main thread continues do not count for maxRequests',
    edit(
      'core/actors/gateway/gateway.ts',
      'if (full === undefined) begin(turn, own, request);',
      'if (true) begin(turn, own, request);',
    ),
  ),
].map((mistake) => under('threads', mistake));
