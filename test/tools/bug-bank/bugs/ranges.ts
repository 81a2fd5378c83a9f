/** Mistakes in splits and merges. The first seeds of the default sweep have no ranges, so each is hunted in a profile. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('ranges');

const CHANGES = 'core/partition/ranges/changes.ts';
const EXPORT = 'core/partition/ranges/export.ts';
const FENCE = 'core/partition/ranges/fence.ts';
const IMPORT = 'core/partition/ranges/import.ts';
const MOVING = 'core/partition/ranges/moving.ts';
const MAP_CHANGES = 'core/actors/ranges/map-changes.ts';
const MOVER = 'core/actors/ranges/mover.ts';
const ROUNDS = 'core/actors/ranges/rounds.ts';

const OF_KEYS: readonly Bug[] = [
  bug(
    'frozen-range-written',
    'a frozen range accepts writes',
    edit(FENCE, 'return isFrozen(contents, key) ? frozen(operation) : undefined;', 'return undefined;'),
  ),
  bug(
    'moved-key-read',
    'the source answers reads of keys that it has ceded',
    edit(
      FENCE,
      'return ownsKey(contents, operation.key) ? undefined : moved(operation);',
      'return undefined;',
    ),
  ),
  bug(
    'moved-range-scanned',
    'a partition answers a scan of a range that it has only in part',
    edit(FENCE, ': ownsAll(ownership, operation);', ': true;'),
  ),
  bug(
    'change-during-copy-lost',
    'a key that is written during the copy is not copied again',
    edit(CHANGES, '? [operation] :', '? [] :'),
  ),
  bug(
    'expiry-during-copy-lost',
    'a key that expires during the copy lives on at the target',
    edit(CHANGES, "if (space === 'key') note(name, 0);", 'void name;'),
  ),
  bug(
    'last-round-skipped',
    'the source cedes right after the freeze',
    edit(
      MOVER,
      "phase === 'frozen' ? { type: 'Export', round: step.round }",
      "phase === 'frozen' ? { type: 'Cede' }",
    ),
  ),
  bug(
    'round-counts-from-its-end',
    'a round copies only what has changed since the end of the one before',
    edit(ROUNDS, 'keysSince: began?.index ?? keysSince,', 'keysSince: retriesSince,'),
  ),
  bug(
    'history-not-moved',
    'a key moves without its recent versions',
    edit(EXPORT, 'expiresMs, history }', 'expiresMs, history: history.slice(0, 0) }'),
  ),
  bug(
    'archive-not-moved',
    'a key moves without its archived revisions',
    edit(
      IMPORT,
      'if (past !== undefined && mapGet(past.pages, name) !== undefined) continue;',
      'if (name !== "") continue;',
    ),
  ),
  bug(
    'lease-of-the-source',
    'a moved key keeps the log index of the source for its time to live',
    edit(IMPORT, '{ ...entry, armedAt: index }', 'entry'),
  ),
  bug(
    'retries-not-moved',
    'retry records stay behind, so a repeated write is applied twice',
    edit(IMPORT, 'adopted = mapSet(adopted, retry.requestId, retry);', 'void retry;'),
  ),
  bug(
    'target-time-behind',
    'the target goes on with its own time, although that of the source is later',
    edit(
      MOVING,
      'compareTimestamps(at, contents.lastModified) > 0 ? at : contents.lastModified;',
      'contents.lastModified;',
    ),
    edit(MOVING, 'nextStamp({ ...contents, lastModified }, command.stampedAt);', 'command.stampedAt;'),
  ),
  bug(
    'cancelled-after-cede',
    'a move is undone although the source has ceded the range',
    edit(
      MOVER,
      "if (phase === 'ceded') return { type: 'Activate', at };",
      "if (phase === 'ceded') return { type: 'Undo', reason: step.reason };",
    ),
  ),
  bug(
    'cutover-before-activation',
    'the map changes before the target has activated the range',
    edit(
      MOVER,
      "phase === 'ceded' ? { type: 'Activate', at } : INTERRUPTED",
      "phase === 'ceded' ? { type: 'CutOver' } : INTERRUPTED",
    ),
  ),
  bug(
    'source-not-purged',
    'the purge ends after its first batch',
    edit(MOVER, "next === undefined ? { type: 'End' } : { type: 'Purge', cursor: next }", "{ type: 'End' }"),
  ),
  bug(
    'purged-values-stay',
    'the separated values of purged keys stay on the disk',
    edit('core/partition/ranges/purge.ts', 'values.push(reference)', 'void reference'),
  ),
  bug(
    'split-overlaps',
    'the lower half of a split keeps the end of the whole',
    edit(MAP_CHANGES, '{ ...range, end: span.start, generation }', '{ ...range, generation }'),
  ),
  bug(
    'partition-id-reused',
    'the id of a merged partition is given again',
    edit(
      MAP_CHANGES,
      'head: { lastMove, move: undefined,',
      'head: { lastMove, nextPartition: source, move: undefined,',
    ),
  ),
  bug(
    'scan-without-one-time',
    'a scan reads its ranges at the time of the first one',
    edit(
      'core/actors/gateway/range-scans.ts',
      'compareTimestamps(page.at, timing) > 0 ? page.at : timing',
      'timing.node === 0 ? page.at : timing',
    ),
  ),
];

const OF_TRANSACTIONS: readonly Bug[] = [
  bug(
    'frozen-range-prepared',
    'a transaction commits in a frozen range',
    edit(FENCE, 'mayChange(contents, key)) &&', 'ownsKey(contents, key)) &&'),
  ),
  bug(
    'commit-during-copy-lost',
    'a commit during the copy is not copied again',
    edit(
      CHANGES,
      ': writtenBy(before, operation)',
      ": operation.type === 'CommitAtOnce' ? [] : writtenBy(before, operation)",
    ),
  ),
  bug(
    'settlement-during-copy-lost',
    'a write intent that is settled during the copy is not copied again',
    edit(
      CHANGES,
      ': writtenBy(before, operation)',
      ": operation.type === 'Settle' ? [] : writtenBy(before, operation)",
    ),
  ),
  bug(
    'intents-left-behind',
    'the source cedes a range that has write intents',
    edit(EXPORT, ' && intentsInSpan(source, span).length === 0', ''),
    edit(MOVING, 'intentsInSpan(contents, ownership.transfer.span).length > 0', 'false'),
  ),
];

export const RANGES: readonly Bug[] = [
  ...OF_KEYS.map((mistake) => under('ranges', mistake)),
  ...OF_TRANSACTIONS.map((mistake) => under('range-transactions', mistake)),
];
