/** The rules for each record of an entity: it is the handler's result on the previous record, and the entity's invariants hold in it. */

import { decodeOrThrow, isDefaultCodec } from '../../../core/data/codec.js';
import { hasRunHandler } from '../../../core/entities/call-results.js';
import { hasOldMessages } from '../../../core/entities/converting.js';
import { readStoredError } from '../../../core/entities/errors.js';
import {
  isStopped,
  NO_ENTITY_RECORD,
  type EntityRecord,
  type EntityTimer,
  type Outgoing,
} from '../../../core/entities/record.js';
import type { RunLimits } from '../../../core/entities/run-limits.js';
import { entityNamed, type Entity } from '../../../core/machine/entity.js';
import type { Result } from '../../../core/machine/target.js';
import { describeEntityKey, parseEntityKey } from '../../../core/operations/entity-command.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import { rethrowAssertion } from '../../../core/workflows/assertions.js';
import { lacksExpiry } from '../../../core/workflows/expiry.js';
import { codeOfWorkflow } from '../../../core/workflows/workflow.js';
import { hashValue } from '../../trace/state-hash.js';
import type { CheckRunner } from '../../system/check-runner.js';
import { placeInStack } from '../../world/place.js';
import { PropertyBroken } from '../../world/state.js';
import { LINEARIZABLE } from './answer-rules.js';
import type { Commit } from './commits.js';
import {
  checkInvariants,
  fasterTime,
  handleChecked,
  isExcused,
  placeOfThrown,
  PURE,
  SUCCEEDS,
  TERMINATES,
} from './handlers.js';
import type { Histories } from './histories.js';
import { EXACTLY_ONCE, idsOf, sentBy } from './mail-rules.js';

export interface HandlerSettings {
  /** The entities of each version of the nodes, the oldest first. */
  readonly versions: readonly (readonly Entity[])[];
  readonly speedUp: number;
  /** Those of the nodes; absent for the defaults. */
  readonly limits?: RunLimits;
  readonly options: { readonly mayFail?: boolean };
  /** Wraps an entity type as the simulated nodes run it, for example with a faster clock. */
  readonly hosted: (entity: Entity) => Entity;
}

/** Handles a committed message again: with a changed copy of the code, or as the message of a client. */
export type Rerun = (how: {
  readonly change?: (code: Entity) => Entity;
  readonly asClient?: boolean;
}) => EntityRecord;

export interface HandlerRules {
  /** Checks a committed record. @param item the handled message as its sender's outbox had it, if an entity sent it. */
  committed(commit: Commit, before: EntityRecord, item: Outgoing | undefined): Rerun | undefined;
  /** Checks a failure of a handler for a message that will be retried. */
  failed(key: string, before: EntityRecord, record: EntityRecord): void;
}

/**
 * @param isDisturbed whether the simulated operator has done something that may break the application, such as terminating a
 * workflow. Then handlers may fail, and invariants need not hold.
 * @param tell gets a call that runs the handler of the checked record again.
 */
export function createHandlerRules(
  { versions, speedUp, limits, options, hosted }: HandlerSettings,
  { codesOf, codeOf, about }: Histories,
  isDisturbed: () => boolean,
  runner: CheckRunner,
  tell: (again: () => unknown) => void,
): HandlerRules {
  const mayFail = (): boolean => options.mayFail === true || isDisturbed();

  /**
   * Runs the handler again on the previous record, compares the result with the committed one, and checks the entity's
   * invariants. Removals from the outbox and the ids of handled messages are left to `mail-rules.ts`.
   */
  function checkHandler({ key, record, code: deployed }: Commit, stored: EntityRecord): Rerun {
    const { message, now, error, envelope } = record;
    if (readStoredError(error) === 'endless')
      throw new PropertyBroken(TERMINATES, 'the handler does not return');
    const sent = sentBy(stored, record);
    const kept = record.outbox?.slice(0, record.outbox.length - sent.length) ?? [];
    // The handler converts the calls of an older version, so it must get them as they were stored.
    const outbox = codesOf(key).some((code) => hasOldMessages(code, stored))
      ? kept.map((item) => ({ ...item, next: stored.outbox?.find(({ id }) => id === item.id)?.next ?? null }))
      : kept;
    const { version, state, timers, timersSet, journal, shape } = stored;
    const before = {
      ...NO_ENTITY_RECORD,
      version,
      state,
      timers,
      timersSet,
      now: stored.now,
      outbox,
      ...(journal && { journal }),
      ...(shape && { shape }),
    };
    const isSent = envelope?.kind === 'call' || envelope?.kind === 'send';
    const answered = isSent ? undefined : stored.outbox?.find(({ id }) => id === envelope?.id);
    let thrown: unknown;
    const input = {
      id: parseEntityKey(key).id,
      message,
      caller: record.caller,
      wallMs: now,
      clockMs: record.timers.find(({ number }) => number > before.timersSet)?.setAtMs ?? 0,
      timer: before.timers.find(({ number }) => number === record.timer),
      envelope: isSent ? envelope : undefined,
      ...(envelope !== undefined && !isSent && { origin: 'self' as const }),
      isOfStoppedCall: answered !== undefined && isStopped(answered),
      limits,
      ids: idsOf(stored, record),
      onThrown: (what: unknown) => void (thrown = what),
    };
    // If the handler failed, the record does not say which version of the code ran. So try every version that may have run.
    const codes = (deployed === undefined ? codesOf(key) : [deployed]).filter((code) =>
      error === '' ? code.version === record.version : code.version >= version,
    );
    const results = (): readonly EntityRecord[] =>
      codes.map((entity) => handleChecked(entity, before, input));
    tell(results);
    const expected = results();
    rethrowAssertion(thrown);
    const used = codes.find((_, i) => isSameResult(expected[i] as EntityRecord, record));
    if (used === undefined) {
      const remedy = 'A handler must not depend on a variable outside of its state';
      throw results().every((each, i) => isSameResult(each, expected[i] as EntityRecord))
        ? new PropertyBroken(
            LINEARIZABLE,
            `the last record is not what the handler makes of the one before it. ${remedy}`,
          )
        : new PropertyBroken(PURE, `the same message in the same state gives different results. ${remedy}`);
    }
    const mistake = record.failure === undefined ? error : `the run fails: ${record.failure}`;
    if (mistake !== '' && readStoredError(error) !== 'refused by run' && !isExcused(mistake, mayFail()))
      throw new PropertyBroken(
        SUCCEEDS,
        mistake + placeOfThrown(thrown),
        placeInStack(placeOfThrown(thrown)),
      );
    const rerun: Rerun = ({ change, asClient }) =>
      handleChecked(change ? hosted(change(used)) : used, before, {
        ...input,
        ...(asClient && { envelope: undefined }),
      });
    if (error !== '' || record.state === null || isDisturbed()) return rerun;
    checkInvariants(codeOf(key, record), before, record, fasterTime(now, speedUp), runner);
    return rerun;
  }

  /** Checks that the result of a call is its target's reply. */
  function checkResult(
    key: string,
    { kind, message }: Outgoing,
    { envelope, message: given }: EntityRecord,
    code: Entity,
  ): void {
    if (kind !== 'result' && kind !== 'failure') return;
    const { result } = decodeOrThrow(code.codec, given, key) as { readonly result: Result<unknown> };
    const { codec } = codeOf(envelope?.from ?? '', NO_ENTITY_RECORD);
    if (code.codec !== codec && !(isDefaultCodec(code.codec) && isDefaultCodec(codec))) return;
    const reply = kind === 'failure' || message.length === 0 ? undefined : decodeOrThrow(codec, message, key);
    const encoded = (value: unknown): Uint8Array | null => (value === undefined ? null : codec.encode(value));
    const isRight = result.ok
      ? kind === 'result' && valuesEqual(encoded(result.value), encoded(reply))
      : kind === 'failure';
    if (!isRight)
      throw new PropertyBroken(EXACTLY_ONCE, 'a call got another result than the reply of its target');
  }

  /** Checks a failure of the handler for a message that is retried. */
  function checkFailure(
    key: string,
    before: EntityRecord,
    { error, envelope, message, now }: EntityRecord,
  ): void {
    if (isExcused(error, mayFail())) return;
    const from = envelope?.from ? describeEntityKey(envelope.from) : 'an effect';
    const { name, id } = parseEntityKey(key);
    let thrown: unknown;
    const input = { id, message, envelope, wallMs: now, ids: '' };
    const isEndless = readStoredError(error) === 'endless';
    const handle = (): void => {
      for (const types of isEndless ? [] : versions) {
        const entity = entityNamed(types, name) as Entity;
        handleChecked(entity, before, { ...input, types, onThrown: (what) => void (thrown = what) });
      }
    };
    tell(handle);
    handle();
    rethrowAssertion(thrown);
    throw new PropertyBroken(
      isEndless ? TERMINATES : SUCCEEDS,
      `the ${envelope?.kind} of ${from} is stuck: ${error}${placeOfThrown(thrown)}`,
    );
  }

  return {
    committed(commit, before, item) {
      const { key, record, isErasure } = commit;
      if (isErasure === true) return undefined;
      if (!hasRunHandler(record)) {
        const kept = record.outbox?.find(({ id }) => id === record.envelope?.id)?.result;
        // A result that is kept without a failure waits for room.
        if (kept !== undefined && record.failure !== undefined)
          checkFailure(key, before, { ...record, message: kept.message, error: record.failure });
        checkUnchanged(codesOf(key), before, record);
        return undefined;
      }
      const rerun = checkHandler(commit, before);
      if (item !== undefined) checkResult(key, item, record, codeOf(key, record));
      return rerun;
    },
    failed(key, before, record) {
      if (codesOf(key).length === 0) throw new PropertyBroken(SUCCEEDS, record.error);
      about(key, () => checkFailure(key, before, record));
    },
  };
}

/** Without a message, only an ended run may get another timer: that for a new `keepMs`. */
function checkUnchanged(
  codes: readonly Entity[],
  before: EntityRecord,
  { state, timers }: EntityRecord,
): void {
  const keepMs = (code: Entity): number | undefined => codeOfWorkflow(code)?.keepMs;
  const mayGetTimer = (code: Entity): boolean =>
    keepMs(code) !== undefined && lacksExpiry(before, keepMs(code) ?? 0);
  const hasOtherTimers = hashValue(before.timers) !== hashValue(timers) && !codes.some(mayGetTimer);
  if (!valuesEqual(before.state, state) || hasOtherTimers)
    throw new PropertyBroken(LINEARIZABLE, 'the state has changed without a message');
}

function isSameResult(a: EntityRecord, b: EntityRecord): boolean {
  return (
    a.version === b.version &&
    a.now === b.now &&
    a.timer === b.timer &&
    a.error === b.error &&
    a.failure === b.failure &&
    areSame(a.journal, b.journal, valuesEqual) &&
    valuesEqual(a.state, b.state) &&
    valuesEqual(a.reply, b.reply) &&
    areSame(a.events, b.events, (x, y) => valuesEqual(x.bytes, y.bytes)) &&
    areSame(a.outbox, b.outbox, isSameItem) &&
    areSame(a.timers, b.timers, isSameTimer)
  );
}

function isSameItem(a: Outgoing, b: Outgoing): boolean {
  return (
    a.id === b.id &&
    a.to === b.to &&
    a.key === b.key &&
    valuesEqual(a.message, b.message) &&
    valuesEqual(a.next, b.next)
  );
}

function isSameTimer(a: EntityTimer, b: EntityTimer): boolean {
  const isSameTime = a.delayMs === b.delayMs && a.dueAt === b.dueAt;
  return isSameTime && a.number === b.number && a.name === b.name && valuesEqual(a.message, b.message);
}

function areSame<Item>(
  a: readonly Item[] = [],
  b: readonly Item[] = [],
  isSame: (a: Item, b: Item) => boolean,
): boolean {
  return a.length === b.length && a.every((item, i) => item === b[i] || isSame(item, b[i] as Item));
}
