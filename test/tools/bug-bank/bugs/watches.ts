/** Mistakes in the change feed, and in how watches resume. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('watches');

const CHANGE = 'core/watches/change.ts';
const CURSOR = 'core/watches/cursor.ts';
const EXCERPT = 'core/feed/excerpt.ts';
const OPENING = 'core/feed/opening.ts';
const FEED = 'core/feed/feed.ts';
const HISTORY = 'core/watches/history.ts';
const RESUME = 'core/watches/resume.ts';
const WATCHER = 'core/feed/watcher.ts';

export const WATCHES: readonly Bug[] = [
  bug(
    'small-values-overlap',
    'a history writes a small value over the one before it',
    edit('core/watches/small-sets.ts', 'open.used += length;', 'open.used += length >>> 1;'),
  ),
  bug(
    'watch-overflow-silent',
    'a watch that overflows drops its changes without saying so',
    edit(FEED, 'lag(feed, watcher, LagReason.overflow);', ''),
  ),
  bug(
    'watch-skips-snapshot',
    'a watch continues over an installed snapshot',
    edit(FEED, 'endReaders(feed, source, LagReason.stateReplaced);', ''),
  ),
  bug(
    'watch-resumes-with-gap',
    'a watch resumes from before the history',
    edit(FEED, 'reachesBackTo(own.history, from)', 'true'),
  ),
  bug('watch-live-during-replay', 'new changes overtake a replay', edit(FEED, 'place.isLive', 'true')),
  bug(
    'watch-replay-overtaken',
    'a replay continues although its next changes were dropped',
    edit(WATCHER, 'current.next < dropped', 'false'),
  ),
  bug(
    'watch-progress-in-replay',
    'progress is reported before the replay has ended',
    edit(WATCHER, '!place.isLive', 'false'),
  ),
  bug(
    'watermark-passes-intents',
    'the watermark passes prepared transactions',
    edit(CURSOR, 'compareTimestamps(preparedAt, watermark) <= 0', 'false'),
  ),
  bug(
    'watermark-goes-back',
    'a replica that is behind moves the watermark back',
    edit(CURSOR, 'laterOf(known.timestamp, reached.timestamp)', 'reached.timestamp'),
  ),
  bug(
    'watch-repeats-cursor',
    'a resume repeats the entry of its cursor',
    edit(CURSOR, 'index > cursor.index', 'index >= cursor.index'),
  ),
  bug(
    'watch-extension-undated',
    'an extension has the timestamp of the version that it extends',
    edit(CHANGE, "kind === 'extended'", 'false'),
  ),
  bug(
    'watch-extension-ahead',
    'a change after an extension may be dated before it',
    edit(HISTORY, 'compareTimestamps(own, previous) > 0', 'true'),
  ),
  bug(
    'watch-shows-refused-write',
    'a refused write that carries an expiry is a change',
    edit(CHANGE, 'outcome.code !== KeyValueCode[kind]', 'false'),
  ),
  bug(
    'watch-misses-extension',
    'a history that begins at a snapshot claims to have the extensions just before it',
    edit(HISTORY, 'timestamp: adjacent(lastModified, 1) }', 'timestamp: adjacent(lastModified, -1) }'),
  ),
  bug(
    'watch-omits-expiry',
    'the leader does not mark its expiries, so no watch delivers them',
    edit('core/actors/consensus/proposals.ts', 'return endsKey ?', 'return false ?'),
  ),
  bug(
    'watch-shows-outdated-expiry',
    'an expiry that has come too late to end its key is a change',
    edit(CHANGE, '!isLive(was) || isLive(is)', 'false'),
  ),
  bug(
    'watch-expiry-for-kahuna',
    'a watcher that cannot read expiries gets them',
    edit(WATCHER, '!watcher.wantsExpiries', 'false'),
  ),
  bug(
    'watch-resumes-after-entry',
    'a client that got a part of a transaction resumes after all of it',
    edit(RESUME, 'index: index - 1', 'index: index'),
  ),
  bug(
    'watch-repeats-given-out',
    'a client gives out what a resume repeats',
    edit(RESUME, 'entry.keys.has(key)', 'false'),
  ),
  under(
    'ranges',
    bug(
      'watch-misses-handover',
      'a watch goes on although its keys have left the partition',
      edit(FEED, 'watcher.places.get(source.partition)?.source === source', 'false'),
    ),
  ),
  under(
    'ranges',
    bug(
      'watch-target-first',
      "the replay of a range's target overtakes that of its source",
      edit(WATCHER, '!moves.has(handover.move)', 'true'),
    ),
  ),
  under(
    'ranges',
    bug(
      'watch-target-from-now',
      "a resume reads a range's new partition from now on",
      edit(
        OPENING,
        'cursorFor(search, other) ?? { partition: other, timestamp, index: 0 }',
        'cursorFor(search, other)',
      ),
    ),
  ),
  under(
    'placement',
    bug(
      'relay-over-gap',
      'a node relays from a history that does not reach back',
      edit(EXCERPT, '!reachesBackTo(history, after)', 'false'),
    ),
  ),
  under(
    'placement',
    bug(
      'relay-skips-rest',
      'a partial answer of the relay claims the end of the history',
      edit(EXCERPT, 'const reached = hasMore', 'const reached = false'),
    ),
  ),
];

export const WATCHES_BY_TEST: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/watches/expiries.test.ts': [
    bug(
      'watch-expiry-hides-write',
      'a client drops the write that follows an expiry in one entry as a repetition',
      edit(RESUME, '`${frame.kind} ${frame.key}`', 'frame.key'),
    ),
  ],
};
