/** Mistakes in hosting entities. They are hunted with the entities of `entity-system.ts`. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('entities');

export const ENTITIES: readonly Bug[] = [
  bug(
    'entity-read-too-early',
    'a new leader reads an entity before it has applied the entries of earlier leaders',
    edit(
      'core/actors/entities/calls.ts',
      'partition.applied >= raft.termStart',
      'partition.applied >= 0 * raft.termStart',
    ),
  ),
  bug(
    'entity-write-unconditional',
    'a result is written although the one before it was not',
    edit('core/actors/entities/running.ts', 'flags: SetFlag.ifEqualToRevision', 'flags: SetFlag.set'),
  ),
  bug(
    'entity-reloaded-under-writes',
    'an entity is loaded again while its writes are on their way',
    edit('core/actors/entities/calls.ts', 'if (writing === 0) load(', 'load('),
  ),
  bug(
    'entity-failed-write-kept',
    'messages build on a result that was not written',
    edit(
      'core/actors/entities/results.ts',
      'found === undefined ? undefined : activation.head',
      'activation.head',
    ),
  ),
  bug(
    'entity-failed-write-recorded',
    'the retry table records a message whose result was not written',
    edit('core/partition/keys.ts', 'if (isEntityKey(operation.key)) {', "if (isEntityKey('')) {"),
  ),
  bug(
    'entity-retry-handled-again',
    'the handler runs again for a repeated request',
    edit(
      'core/actors/entities/running.ts',
      'partition.retries, requestId)',
      "partition.retries, requestId + '?')",
    ),
  ),
  bug(
    'entity-retry-gets-newest',
    'a repeated request gets the reply of the newest message',
    edit('core/actors/entities/running.ts', 'revision: outcome.revision,', ''),
  ),
  bug(
    'entity-copy-queued',
    'a copy of a waiting request is queued too',
    edit('core/actors/entities/entities.ts', 'if (known !== undefined) {', 'if (known === null) {'),
  ),
  bug(
    'entity-timer-without-drift',
    'a timer has no margin for the drift of clocks',
    edit(
      'core/actors/entities/timers.ts',
      'leftMs, options.maxClockDriftPercent)',
      'leftMs, 0 * options.maxClockDriftPercent)',
    ),
  ),
  bug(
    'entity-timers-not-searched',
    'a new leader does not look for timers',
    edit('core/actors/entities/entities.ts', '  searchTimers(turn, own, group, ENTITY_KEY_PREFIX);\n', ''),
  ),
  bug(
    'entity-timer-dropped',
    'a timer whose write was refused is forgotten',
    edit(
      'core/actors/entities/calls.ts',
      "if (typeof call.message !== 'number') return;",
      'if (call.message !== undefined) return;',
    ),
  ),
  bug(
    'entity-newer-state-handled',
    'old code takes a message for a newer state',
    edit('core/actors/entities/results.ts', 'record.version > version', 'record.version > version + 9'),
  ),
].map((mistake) => under('entities', mistake));
