/** Mistakes of nodes with a full heap or a damaged database. No sweep reaches them, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('node');

export const NODE_HEALTH: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/node/full-nodes.test.ts': [
    bug(
      'full-follower-ignored',
      'a leader fills the heap of its follower',
      edit('core/actors/full-nodes.ts', 'isMember(config, node)', 'false'),
    ),
    bug(
      'full-heap-for-ever',
      'a dead node whose heap was full blocks all writes',
      edit('core/actors/full-nodes.ts', 'now.monotonic < until', 'true'),
    ),
    bug(
      'full-heap-refuses-deletes',
      'a full heap cannot be freed',
      edit('core/actors/full-nodes.ts', ' || !addsData(operation)', ''),
    ),
    bug(
      'full-heap-refuses-retry',
      'the retry of an ephemeral write that took effect is refused',
      edit(
        'core/actors/ephemeral.ts',
        'findRetry(state.ephemeral.state.retries, requestId, RETRY_CODEC) === undefined',
        'true',
      ),
    ),
  ],
  'test/core/node/joined-writes.test.ts': [
    bug(
      'full-heap-takes-batches',
      'joined writes pass a full heap',
      edit('core/actors/consensus/execute.ts', 'fullNode(turn, opened.raft.config) !== undefined', 'false'),
    ),
  ],
  'test/core/node/readiness.test.ts': [
    bug(
      'damaged-manifest-counted-on',
      'may-stop counts on a voter with a damaged manifest',
      edit('core/actors/membership/survey.ts', 'isDatabaseDamaged || ', ''),
    ),
  ],
  'test/core/watches/history.test.ts': [
    bug(
      'held-changes-trimmed-once',
      'trimming ends at a change from before the hold',
      edit('core/watches/history.ts', 'return hasDropped;', 'return false;'),
    ),
  ],
  'test/runtime-node/adapter/host/heap-watch.test.ts': [
    bug(
      'peak-refuses-for-ever',
      'a machine that runs just below an overflow stays refused after one peak',
      edit(
        'runtime-node/adapter/host/heap-watch.ts',
        'liveBytes >= overflow.nearBytes',
        "reaches(overflow.nearBytes, status.level === 'full')",
      ),
    ),
    bug(
      'overflow-seen-late',
      'a heap overflows between two looks',
      edit('runtime-node/adapter/host/heap-watch.ts', 'overflow.usedBytes() >= overflow.nearBytes', 'false'),
    ),
    bug(
      'garbage-fills-heap',
      'garbage counts as a full heap',
      edit('runtime-node/adapter/host/heap-watch.ts', 'await heap.collect()', 'await heap'),
    ),
    bug(
      'worker-heaps-uncounted',
      'only the largest heap counts',
      edit(
        'runtime-node/adapter/host/heap-watch.ts',
        'sum + heap.estimate()',
        'Math.max(sum, heap.estimate())',
      ),
    ),
  ],
  'test/runtime-node/store/observe/damage-watch.test.ts': [
    bug(
      'repair-logs-errors',
      'each step of a repair is a new error',
      edit('runtime-node/store/observe/damage-watch.ts', 'hasGrown(before, known)', 'true'),
    ),
  ],
  'test/runtime-node/store/recovery/manifest.test.ts': [
    bug(
      'rebuild-unverified',
      'the report vouches for records that it has not read',
      edit('runtime-node/store/recovery/recovery.ts', 'rebuilt.length > 0', 'false'),
    ),
    bug(
      'rebuild-looks-rows-up',
      "a rebuild trusts the lookups of LevelDB's repair",
      edit(
        'runtime-node/adapter/storage/leveldb-rebuild.ts',
        'batch.put(key, value)',
        'batch.put(key, await repaired.get(key))',
      ),
    ),
  ],
};
