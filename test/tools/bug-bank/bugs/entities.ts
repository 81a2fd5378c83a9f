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
    edit('core/actors/entities/concluding.ts', 'flags: SetFlag.ifEqualToRevision', 'flags: SetFlag.set'),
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
      'findStoredRetry(retries, requestId,',
      "findStoredRetry(retries, requestId + '?',",
    ),
  ),
  bug(
    'entity-retry-gets-newest',
    'a repeated request gets the reply of the newest message',
    edit('core/actors/entities/concluding.ts', 'revision: outcome.revision,', ''),
  ),
  bug(
    'entity-copy-queued',
    'a copy of a waiting request is queued too',
    edit(
      'core/actors/entities/entities.ts',
      'mapGet(calls, call.requestId)',
      "mapGet(calls, call.requestId + '?')",
    ),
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
    edit('core/actors/entities/entities.ts', '  search(turn, own, group, ENTITY_KEY_PREFIX);\n', ''),
  ),
  bug(
    'entity-timer-dropped',
    'a timer whose write was refused is forgotten',
    edit(
      'core/actors/entities/calls.ts',
      "if (typeof call.message === 'number') fireAgain",
      'if (call.message === undefined) fireAgain',
    ),
  ),
  bug(
    'entity-newer-state-handled',
    'old code takes a message for a newer state',
    edit(
      'core/actors/entities/loading.ts',
      'stored.version > (version ?? 0)',
      'stored.version > (version ?? 0) + 9',
    ),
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
      'if (firstInLine(own, place, item.to) === item.id)',
      'if (firstInLine(own, place, item.to) !== undefined)',
    ),
  ),
  bug(
    'entity-earlier-counted-as-handled',
    'a delivery says that all earlier messages are handled',
    edit(
      'core/actors/entities/lines.ts',
      'earlier?.startsWith(line) === true ?',
      'earlier?.startsWith(line + line) === true ?',
    ),
  ),
  bug(
    'entity-delivery-before-search',
    'a new leader says which messages are handled before it has loaded all outboxes',
    edit(
      'core/actors/entities/lines.ts',
      'if (!isSearched || unloaded.size > 0)',
      'if (!isSearched && unloaded.size < 0)',
    ),
  ),
  bug(
    'entity-unanswered-counts-as-delivered',
    'a delivery without an answer is not repeated',
    edit(
      'core/actors/entities/courier.ts',
      'answer.code === KeyValueCode.set;',
      'answer.code !== KeyValueCode.notSet;',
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
    edit('core/wire/records/entity-record.ts', ' || outbox !== undefined ||', ' ||'),
  ),
  bug(
    'entity-call-removed-when-delivered',
    'a call leaves the outbox before its result has come',
    edit(
      'core/actors/entities/progress.ts',
      "phase === 'delivered' && item.kind !== 'call'",
      "phase === 'delivered'",
    ),
  ),
  bug(
    'entity-attempt-not-repeated',
    'an attempt of an effect that has timed out is not repeated',
    edit('core/actors/entities/courier.ts', 'else if (!isOperator)\n', 'else if (isOperator)\n'),
  ),
  bug(
    'entity-key-expires-with-outbox',
    'the key of a destroyed entity expires while it has messages to deliver',
    edit(
      'core/actors/entities/concluding.ts',
      ' || outbox !== undefined || rows',
      ' || outbox === null || rows',
    ),
  ),
  bug(
    'entity-outbox-without-limit',
    'clients may add to a full outbox',
    edit('core/actors/entities/running.ts', 'if (isOfClient && ', 'if (false && isOfClient && '),
  ),
  bug(
    'entity-full-outbox-refuses-entities',
    'a full outbox refuses the messages of entities too, so a cycle can block',
    edit(
      'core/actors/entities/running.ts',
      'input.envelope === undefined && input.timer === undefined',
      'input.timer === undefined',
    ),
  ),
  bug(
    'entity-effect-before-commit',
    'an effect is attempted when its call is proposed',
    edit(
      'core/actors/entities/concluding.ts',
      'import { attemptFailed }',
      'import { outboxCommitted, attemptFailed }',
    ),
    edit(
      'core/actors/entities/concluding.ts',
      '  const write = writeOf(',
      "  if (changes.added.some(({ kind }) => kind === 'effect')) outboxCommitted(turn, own, place, record.outbox ?? [], turn.clock.newest, 'written');\n  const write = writeOf(",
    ),
  ),
  bug(
    'entity-effect-key-changes',
    'each attempt of an effect has a new idempotency key',
    edit(
      'core/actors/entities/attempts.ts',
      'export interface PlacedAttempt {',
      'let started = 0;\nexport interface PlacedAttempt {',
    ),
    edit('core/actors/entities/attempts.ts', '`${group}-${id}`', '`${group}-${id}-${(started += 1)}`'),
  ),
  bug(
    'entity-effect-key-shared',
    'the effects that one message calls have the same idempotency key',
    edit('core/actors/entities/attempts.ts', '`${group}-${id}`', '`${group}-${id.slice(0, -3)}`'),
  ),
  bug(
    'entity-workflow-step-repeated',
    'the replay of a workflow calls its open steps again',
    edit(
      'core/workflows/replay.ts',
      '  step.isBegun = true;\n  replay.unbegun.delete(step);',
      "  step.isBegun = true;\n  if (step.wanted.step !== 'call' || endedAt !== undefined) replay.unbegun.delete(step);",
    ),
    edit(
      'core/workflows/replay.ts',
      'digest, startedAt } = recorded',
      'digest, startedAt, endedAt } = recorded',
    ),
  ),
  bug(
    'entity-workflow-takes-newest-code',
    'a running workflow goes on with the newest version',
    edit('core/workflows/replay.ts', 'code.runs[version];', 'Object.values(code.runs).at(-1);'),
  ),
  bug(
    'entity-workflow-change-unnoticed',
    'a workflow takes the result of another step than its code asks for',
    edit('core/workflows/replay.ts', 'what !== undefined && what !== describeStep(wanted)', 'what === null'),
  ),
  bug(
    'entity-workflow-missing-step-unnoticed',
    'a workflow ends although its code has lost a recorded step',
    edit('core/workflows/replay.ts', '{ recorded }] of replay.unreached)', '{ recorded }] of [])'),
  ),
  bug(
    'entity-workflow-started-again',
    'a second start begins a running workflow again',
    edit('core/workflows/run.ts', '  if (statusOf(run) === undefined) {', '  if (!run.isDone) {'),
  ),
  bug(
    'entity-timer-not-cancelled',
    '`cancel` leaves the timer',
    edit(
      'core/entities/context.ts',
      'cancel: whileRunning(cancel),',
      'cancel: whileRunning(() => undefined),',
    ),
  ),
  bug(
    'entity-timer-not-replaced',
    'a timer leaves the earlier one of its name',
    edit('core/entities/context.ts', '    if (name !== undefined) cancel(name);\n', ''),
  ),
  bug(
    'entity-date-not-checked',
    'a timer fires when the leader looks at the clock before its date',
    edit(
      'core/actors/entities/timers.ts',
      'if (turn.now.wall >= dueAt) return true;',
      'if (dueAt >= 0) return true;',
    ),
  ),
  bug(
    'entity-events-skip-revision',
    'a subscriber misses the revision after its own',
    edit(
      'core/feed/entity-events.ts',
      'beforeFirst(key, newest) : wanted;',
      'beforeFirst(key, newest) : Math.min(wanted + 1, newest.revision);',
    ),
  ),
  bug(
    'entity-events-repeated',
    'a page of events ends one revision before its last events',
    edit(
      'core/feed/entity-events.ts',
      '  }\n  return { records, revision };',
      '  }\n  return { records, revision: Math.max(0, revision - 1) };',
    ),
  ),
  bug(
    'entity-events-reversed',
    'the events of one message come in the wrong order',
    edit('core/feed/entity-events.ts', '.events ?? []).map(', '.events ?? []).toReversed().map('),
  ),
  bug(
    'entity-events-read-stale',
    'a subscriber reads the newest revision from a replica that is behind',
    edit('core/feed/entity-events.ts', 'tombstone: true }', "tombstone: true, mode: 'stale' }"),
  ),
  bug(
    'entity-events-gap-hidden',
    'a subscriber is not told that its next revision is removed',
    edit(
      'core/feed/entity-events.ts',
      '      if (value === undefined) {\n',
      '      if (value === undefined && (revision += 1) >= 0) continue;\n      if (value === undefined) {\n',
    ),
  ),
  bug(
    'entity-events-outlive-destroy',
    'a subscription goes on with the next entity of that id',
    edit(
      'core/feed/entity-events.ts',
      '      if (isLast) return { records, revision, isEnded: true };\n',
      '',
    ),
  ),
  bug(
    'entity-events-of-earlier-life',
    'a subscription from the start has the events from before `destroy`',
    edit('core/feed/entity-events.ts', '    if (summaryOf(later.value).isLast) return revision;\n', ''),
  ),
  bug(
    'entity-events-of-failed-message',
    'a message that fails publishes the events of the one before it again',
    edit('core/entities/handle.ts', 'const { events: _, envelope: __,', 'const { envelope: __,'),
  ),
  bug(
    'entity-late-change-lost',
    'a change of the state after the handler has returned is dropped without an error',
    edit('core/entities/handle.ts', 'if (!entity.isWorkflow) freeze(', 'if (entity.name === "") freeze('),
  ),
  bug(
    'entity-destroy-keeps-state',
    '`destroy` leaves the state',
    edit('core/entities/handle.ts', 'const state = destroys ?', 'const state = destroys === null ?'),
  ),
  bug(
    'entity-destroy-keeps-timers',
    '`destroy` leaves the timers',
    edit('core/entities/handle.ts', 'destroys ? [] : asked.timers', 'asked.timers'),
  ),
  bug(
    'entity-destroy-with-open-calls',
    '`destroy` is allowed while calls are open',
    edit('core/entities/handle.ts', 'if (destroys && outbox.some(', 'if (false && outbox.some('),
  ),
  bug(
    'entity-destroy-keeps-key',
    'the key of a destroyed entity never expires',
    edit(
      'core/actors/entities/concluding.ts',
      'if (state !== null || timers.length > 0',
      'if (state !== undefined || timers.length > 0',
    ),
  ),
  bug(
    'entity-failure-creates-state',
    'a first message that fails creates the entity',
    edit(
      'core/entities/handle.ts',
      '    return failMessage(before, input, textOf',
      '    return failMessage({ ...before, state: before.state ?? entity.codec.encode(entity.initial) }, input, textOf',
    ),
  ),
  bug(
    'entity-failure-uses-key',
    'a message that fails uses up its idempotency key',
    edit(
      'core/actors/entities/concluding.ts',
      'hasFailed(before.record, record) ? call.callId : undefined',
      'undefined',
    ),
  ),
  bug(
    'entity-other-message-recalled',
    'a repeated idempotency key with another message gets the first reply',
    edit(
      'core/actors/entities/results.ts',
      'isSame ? answerOf(record, found) : executed(OTHER_MESSAGE, found.index)',
      'answerOf(record, found)',
    ),
  ),
  bug(
    'entity-other-message-joined',
    'another message with the idempotency key of a waiting one gets its reply',
    edit(
      'core/actors/entities/entities.ts',
      'if (!isRepetition(turn, place, known, operation))',
      'if (false)',
    ),
  ),
  bug(
    'entity-compared-after-schema',
    'a repeated message is compared after its schema has added defaults',
    edit(
      'core/actors/hosted.ts',
      'digestOfMessage(entity, operation.message)',
      'digestOfMessage(entity, message)',
    ),
  ),
  bug(
    'entity-schema-ignored',
    'a message that the schema refuses is handled',
    edit(
      'core/actors/hosted.ts',
      "if (typeof message === 'string') return message;",
      "if (typeof message === 'string') return operation;",
    ),
  ),
  bug(
    'entity-envelope-from-client',
    'a client may pass the schema as if it were an entity',
    edit(
      'core/operations/validate.ts',
      'operation.envelope !== undefined && !isInternal',
      'operation.envelope === null',
    ),
  ),
  bug(
    'entity-workflow-result-from-client',
    'a client may send the result of a step to a workflow',
    edit(
      'core/workflows/workflow.ts',
      "others.length > 0 || (field !== 'start' && field !== 'signal')",
      'field === undefined',
    ),
  ),
  bug(
    'entity-handled-before-sent',
    'a message may get an earlier timestamp than its sending, so a backup has only its effect',
    edit(
      'core/actors/entities/entities.ts',
      '  if (envelope !== undefined) observe(turn, envelope.sentAt);\n',
      '',
    ),
  ),
  bug(
    'entity-removed-before-handled',
    'a message may leave the outbox at an earlier timestamp than it was handled, so a backup loses it',
    edit('core/actors/entities/courier.ts', '  if (isSet) observe(turn, answer.lastModified);\n', ''),
  ),
  bug(
    'entity-backup-without-cut',
    'a backup takes the newest record of each entity, whatever its time',
    edit('core/backup/capture.ts', 'isLater(version.lastModified, images.at)', 'false'),
  ),
].map((mistake) => under('entities', mistake));
