/** Mistakes in appends to a majority. They only cost time, so no storm fails for them. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('replication');

const QUORUM = 'core/raft/append-quorum.ts';

export const APPEND_QUORUM: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/raft/append-quorum.test.ts': [
    bug(
      'spared-fallback-each',
      'several writes wait for a dead follower',
      edit(QUORUM, 'misses > 0 || ', ''),
    ),
    bug('spared-never-compared', 'a slow follower stays chosen', edit(QUORUM, 'now >= compareAt || ', '')),
    bug('spared-slow-for-ever', 'a follower is never chosen again', edit(QUORUM, '(slow & ~first)', 'slow')),
    bug(
      'spared-own-disk',
      "each write waits for the leader's slow disk",
      edit(QUORUM, ' && raft.durable.lastIndex >= watched', ''),
    ),
    bug(
      'spared-in-handover',
      'the next leader lacks entries',
      edit(QUORUM, 'raft.transfer !== undefined || ', ''),
    ),
    bug(
      'spared-beyond-heartbeat',
      'a heartbeat brings no entries',
      edit('core/raft/heartbeat.ts', 'turn.sendsToAll = true;', ''),
    ),
    bug(
      'spared-reader',
      "a follower's read waits for a heartbeat",
      edit('core/raft/read-index.ts', 'turn.sendsToAll = true;', ''),
    ),
    bug(
      'spared-counts-as-behind',
      'a spared follower prevents a stop',
      edit(QUORUM, 'context.options.maxPromotionLag >> 1', 'Infinity'),
    ),
    bug(
      'spared-compares-for-ever',
      'overlapping entries all go to all',
      edit(QUORUM, '&& spared === 0)', '&& hasNewEntries)'),
    ),
    bug('spared-beyond-bits', 'followers share a bit', edit(QUORUM, 'peers.length > MAX_PEERS || ', '')),
  ],
};
