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
  bug(
    'entity-copy-handled',
    'a copy of a message of another entity is handled again',
    edit(
      'core/entities/handle.ts',
      'if (isHandled(before.handled, envelope))',
      'if (isHandled(undefined, envelope))',
    ),
  ),
  bug(
    'entity-failed-call-forgotten',
    'a call whose handler has failed is not noted as handled',
    edit(
      'core/entities/handle.ts',
      'return { ...failed, handled, outbox:',
      'return { ...failed, ...(handled.length < 0 && { handled }), outbox:',
    ),
  ),
  bug(
    'entity-messages-overtake',
    'the messages from one entity to another are on their way together',
    edit(
      'core/actors/entities/courier.ts',
      "if (item.kind !== 'effect') busy.add(item.to);",
      "if (item.kind === 'effect') busy.add(item.id);",
    ),
  ),
  bug(
    'entity-earlier-counted-as-handled',
    'a delivery says that all earlier messages are handled',
    edit(
      'core/actors/entities/courier.ts',
      'earlier?.startsWith(line) === true ?',
      'earlier?.startsWith(line + line) === true ?',
    ),
  ),
  bug(
    'entity-delivery-before-search',
    'a new leader says which messages are handled before it has loaded all outboxes',
    edit(
      'core/actors/entities/courier.ts',
      'if (!isSearched || unloaded.size > 0)',
      'if (!isSearched && unloaded.size < 0)',
    ),
  ),
  bug(
    'entity-unanswered-counts-as-delivered',
    'a delivery without an answer is not repeated',
    edit(
      'core/actors/entities/courier.ts',
      'answer.code === KeyValueCode.set) {',
      'answer.code !== KeyValueCode.notSet) {',
    ),
  ),
  bug(
    'entity-ids-begin-again',
    'the ids of a new leader are not above those of the one before',
    edit(
      'core/actors/entities/running.ts',
      'return idPrefix(epoch, newNumber(own));',
      'return idPrefix(ZERO_TIMESTAMP, newNumber(own));',
    ),
  ),
  bug(
    'entity-outbox-not-searched',
    'a new leader does not find an outbox without timers',
    edit('core/wire/records/entity-record.ts', ' || record.outbox !== undefined;', ';'),
  ),
  bug(
    'entity-call-removed-when-delivered',
    'a call leaves the outbox before its result has come',
    edit(
      'core/actors/entities/courier.ts',
      "phase === 'delivered' && item.kind !== 'call';",
      "phase === 'delivered';",
    ),
  ),
  bug(
    'entity-attempt-not-repeated',
    'an attempt of an effect that has timed out is not repeated',
    edit(
      'core/actors/entities/courier.ts',
      'else if (!isOperator) backOff(',
      'else if (isOperator) backOff(',
    ),
  ),
  bug(
    'entity-key-expires-with-outbox',
    'the key of a destroyed entity expires while it has messages to deliver',
    edit(
      'core/actors/entities/running.ts',
      ' || outbox !== undefined) return undefined;',
      ' || outbox === null) return undefined;',
    ),
  ),
].map((mistake) => under('entities', mistake));
