/** Mistakes in keeping to the bounds that are configured. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('node');

export const LIMITS: readonly Bug[] = [
  bug(
    'late-commit-finishes',
    'a joined commit that is too old is put off, but the `Finish` that rides on it takes effect',
    edit(
      'core/partition/joined-writes.ts',
      'const after = undoesFinish ?',
      'const after = false && undoesFinish ?',
    ),
  ),
  bug(
    'subscriber-needs-all-reads',
    'a subscriber begins again if one of its concurrent reads is refused',
    edit(
      'core/feed/entity-events.ts',
      '  const found: Found[] = [];',
      '  if (outcomes.includes(undefined)) return yield* read(key, revisions);\n  const found: Found[] = [];',
    ),
  ),
  bug(
    'timer-lost-with-refused-write',
    'a timer is dropped because a write removes it, although that write is then refused',
    edit('core/actors/entities/calls.ts', '.writing > 0) fireAgain', '.writing < 0) fireAgain'),
  ),
  bug(
    'own-full-heap-ignored',
    'a leader tells its peers of its full heap, but goes on filling it',
    edit(
      'core/actors/membership/full-reports.ts',
      "if (part === 'heap') noteFullness",
      'if (false) noteFullness',
    ),
  ),
  bug(
    'commits-exceed-share',
    'a script that begins its commit is counted, but never refused',
    edit(
      'core/actors/scripts/memory.ts',
      "  if (step.type !== 'Ended' && !mayHold(",
      "  if (step.type !== 'Ended' && step.evaluation.phase.type !== 'Committing' && !mayHold(",
    ),
  ),
  bug(
    'pause-is-wrong-clock',
    'after a pause, a node takes the old times in its waiting messages for the present',
    edit('core/clock/cluster-time.ts', 'now - behindSince < BEHIND_MS', 'false'),
  ),
  bug(
    'requests-unbounded',
    'a node takes on one request of a client more than it may',
    edit(
      'core/actors/gateway/gateway.ts',
      "whyFull(turn, 'gateway', own.requestCount)",
      "whyFull(turn, 'gateway', own.requestCount - 1)",
    ),
  ),
  bug(
    'admin-requests-unbounded',
    'a node takes on any number of administrative requests',
    edit(
      'core/actors/membership/admin.ts',
      "whyFull(turn, 'membership', own.state.tasks.length)",
      "whyFull(turn, 'membership', 0)",
    ),
  ),
  bug(
    'sessions-unbounded',
    'a client may begin one session more than a node may have',
    edit(
      'core/actors/coordinator/starting.ts',
      "  const full = whyFull(turn, 'coordinator', own.sessionCount);\n  if (full !== undefined) return",
      "  const full = whyFull(turn, 'coordinator', own.sessionCount - 1);\n  if (full !== undefined) return",
    ),
  ),
  bug(
    'scripts-unbounded',
    'a node runs one script more than it may',
    edit(
      'core/actors/scripts/scripts.ts',
      "whyFull(turn, 'scripts', own.count)",
      "whyFull(turn, 'scripts', own.count - 1)",
    ),
  ),
  bug(
    'open-reads-unbounded',
    'a node takes on one open read more than it may',
    edit(
      'core/actors/consensus/execute.ts',
      "whyFull(turn, 'consensus', own.openReads)",
      "whyFull(turn, 'consensus', own.openReads - 1)",
    ),
  ),
  bug(
    'uncommitted-unbounded',
    'a leader takes proposals beyond the bytes that may be uncommitted',
    edit(
      'core/raft/replication.ts',
      'bytes > context.options.maxUncommittedBytes ||',
      'bytes > 2 * context.options.maxUncommittedBytes ||',
    ),
  ),
  bug(
    'append-bytes-unbounded',
    'an append has twice the bytes that it may have',
    edit(
      'core/raft/replication.ts',
      'Math.min(maxAppendBytes, maxInflight',
      'Math.min(2 * maxAppendBytes, maxInflight',
    ),
  ),
  under(
    'held-pasts',
    bug(
      'waiting-holds-unbounded',
      'one acquisition of a hold more than may waits for the partitions',
      edit('core/actors/holds/holds.ts', "'holds', others.length,", "'holds', others.length - 1,"),
    ),
  ),
  bug(
    'expiries-fill-the-log',
    'every retry of a read adds the same expiry to a log that is behind',
    edit(
      'core/actors/consensus/proposals.ts',
      'if (proposed.size < turn.limits.backlogProposals) return false;',
      'if (proposed.size >= 0) return false;',
    ),
  ),
  under(
    'hot-sequences',
    bug(
      'reservations-unbounded',
      'one reservation more than may waits for the next block of a sequence',
      edit(
        'core/actors/sequences/sequences.ts',
        "whyFull(turn, 'sequences', blocks.queued)",
        "whyFull(turn, 'sequences', blocks.queued - 1)",
      ),
    ),
  ),
  under(
    'hot-transactions',
    bug(
      'blocked-unbounded',
      'one operation more than may waits for prepared transactions',
      edit(
        'core/actors/key-values/waiting.ts',
        "whyFull(turn, 'key-values', queue.placeOf.size)",
        "whyFull(turn, 'key-values', queue.placeOf.size - 1)",
      ),
    ),
  ),
  under(
    'hot-transactions',
    bug(
      'one-place-too-many',
      'one transaction more than may is under way',
      edit('core/transactions/admission.ts', 'return open < ceiling &&', 'return open <= ceiling &&'),
    ),
  ),
];
