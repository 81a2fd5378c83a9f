/**
 * What must hold of every entity.
 *
 * The order of the commits is the witness for linearizability, so no search is needed. Each record must be what the handler makes of the one
 * before it, and each answer must be that of the one record of its request. That record is committed between the request and its answer.
 */

import { entityNamed, type Entity } from '../../../core/machine/entity.js';
import { NO_ENTITY_RECORD, type EntityRecord, type Outgoing } from '../../../core/entities/record.js';
import { present } from '../../../core/machine/assert.js';
import { describeEntityKey, parseEntityKey } from '../../../core/operations/entity-command.js';
import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import type { RunContext, Verdict } from '../../system/system.js';
import { hashValue } from '../../trace/state-hash.js';
import { failureBy, PropertyBroken, type Failure } from '../../world/world.js';
import type { Commit } from './commits.js';
import {
  checkInvariants,
  fasterTime,
  handleChecked,
  PURE,
  showEncoded,
  showStep,
  SUCCEEDS,
  TERMINATES,
  placeOfThrown,
} from './handlers.js';
import { decodeOrThrow } from '../../../core/data/codec.js';
import { admitMessage } from '../../../core/entities/client-message.js';
import { withOutbox } from '../../../core/entities/handle.js';
import type { Effect } from '../../../core/machine/effect.js';
import type { Result } from '../../../core/machine/target.js';
import { createApplication, type WorldProperties } from './application.js';
import { createCoverage } from './coverage.js';
import { createFakes, type Fakes, type FakeSurroundings } from './fakes.js';
import { createMailRules, EXACTLY_ONCE, idsOf, sentBy, type MailRules } from './mail-rules.js';

export interface EntityRuleSettings extends Pick<FakeSurroundings, 'seed' | 'isCalm' | 'later'> {
  /** The entities of each version of the nodes, the oldest first. */
  readonly versions: readonly (readonly Entity[])[];
  readonly effects: readonly Effect[];
  readonly options: {
    readonly mayFail?: boolean;
    readonly always?: WorldProperties;
    readonly eventually?: WorldProperties;
  };
  readonly speedUp: number;
  /** Microseconds of the run in a millisecond of the records. */
  readonly usPerMs: number;
  /** Whether the clocks keep to the drift that the nodes assume. */
  readonly areClocksSound: boolean;
}

export interface EntityRules {
  readonly fakes: Fakes;
  readonly stuck: MailRules['stuck'];
  committed(commit: Commit): void;
  /** A handler has failed for a message that its sender repeats. */
  failed(key: string, before: EntityRecord, record: EntityRecord): void;
  /** Whether the entity had no state in this revision or a later one, so that its key may have expired. */
  wasRemovable(key: string, revision: number): boolean;
  /** A message, a call or an attempt that the run still waits for, in words. */
  unfinished(): string | undefined;
  stall(): Failure | undefined;
  /** Checks `eventually`. */
  judge(): { readonly verdict: Verdict; readonly failure: Failure | undefined };
  checked(): Readonly<Record<string, boolean>>;
  /** The committed records of an entity, by revision. */
  historyOf(key: string): readonly Commit[];
  /** The code that wrote a record; the oldest for one without a state. */
  codeOf(key: string, record: EntityRecord): Entity;
  answered(key: string, requestId: string, message: Uint8Array, outcome: KeyValueOutcome): void;
  /** @param known how many records were committed when the read began. */
  read(key: string, known: number, outcome: KeyValueOutcome): void;
  /** A short timer that was set by then, or one without a delay, that has not fired; in words. */
  awaitedTimer(untilUs: number): string | undefined;
}

interface SetTimer {
  readonly atUs: number;
  readonly delayMs: number;
  /** It follows the wall clock, which may jump. */
  readonly isDate: boolean;
}

const LINEARIZABLE = 'linearizability';
const ONCE = 'a message takes effect once';
const LONGEST_CHAIN = 1_000;
const LONGEST_AWAITED_MS = 10_000;
const STEPS_SHOWN = 12;

export function createEntityRules(settings: EntityRuleSettings, context: RunContext): EntityRules {
  const { versions, effects, speedUp, usPerMs, areClocksSound } = settings;
  const { mayFail = false, always, eventually } = settings.options;
  const mail = createMailRules();
  const coverage = createCoverage((feature) => context.reach(feature));
  /** The newest steps of all entities and fakes. */
  const recent: (Commit | string)[] = [];
  const fakes = createFakes(effects, {
    ...settings,
    reach: (feature) => context.reach(feature),
    changed: noteStep,
  });
  const application = createApplication(versions.at(-1) ?? [], (name) => fakes.stateOf(name));
  const isQuiet = (): boolean => mail.isQuiet() && fakes.isQuiet();
  let isJudged = false;
  const histories = new Map<string, Commit[]>();
  const byRequest = new Map<string, Commit>();
  const timers = new Map<string, SetTimer>();
  /** By key: how many timers without a delay have fired in a row. */
  const chains = new Map<string, number>();
  const historyOf = (key: string): Commit[] => histories.get(key) ?? [];
  const codesOf = (key: string): readonly Entity[] =>
    versions.flatMap((types) => entityNamed(types, parseEntityKey(key).name) ?? []);
  const codeOf = (key: string, record: EntityRecord): Entity =>
    present(
      codesOf(key).find(({ version }) => version >= record.version),
      () => `no code can have written ${key}`,
    );

  /** Adds the entity's last messages to what a check throws. */
  function about(key: string, check: () => void): void {
    try {
      check();
    } catch (error) {
      if (!(error instanceof PropertyBroken)) throw error;
      const history = historyOf(key);
      const start = history[0]?.record.now ?? 0;
      const steps = history
        .slice(-STEPS_SHOWN)
        .map(
          ({ revision, record }) =>
            `${String(revision).padStart(6)} ${String((record.now - start) * speedUp).padStart(9)} ms  ${showStep(codeOf(key, record), record)}`,
        );
      const last = history.at(-1)?.record ?? NO_ENTITY_RECORD;
      const state = `  state  ${showEncoded(codeOf(key, last), last.state, 600)}`;
      throw new PropertyBroken(
        error.property,
        [`${describeEntityKey(key)}: ${error.message}`, ...steps, state].join('\n'),
      );
    }
  }

  function noteStep(step: Commit | string): void {
    if (recent.push(step) > STEPS_SHOWN) recent.shift();
    checkWorld(always);
  }

  /** Adds the last steps of all entities to what a property throws. */
  function checkWorld(properties: WorldProperties | undefined): void {
    try {
      application.check(properties, isQuiet(), timers.size > 0);
    } catch (error) {
      if (!(error instanceof PropertyBroken)) throw error;
      const steps = recent.map((step) =>
        typeof step === 'string'
          ? `  ${step}`
          : `  ${describeEntityKey(step.key)}: ${showStep(codeOf(step.key, step.record), step.record)}`,
      );
      throw new PropertyBroken(error.property, [error.message, ...steps].join('\n'));
    }
  }

  function checkTimers({ key, record, proposedAtUs }: Commit, before: EntityRecord): void {
    const nameOf = (number: number): string => `timer ${number} of ${describeEntityKey(key)}`;
    const fired = timers.get(nameOf(record.timer));
    const atUs = context.nowUs();
    if (record.timer !== 0) {
      if (fired === undefined)
        throw new PropertyBroken(ONCE, `timer ${record.timer} fired again, or after its end`);
      const passedMs = (atUs - fired.atUs) / usPerMs;
      if (areClocksSound && !fired.isDate && passedMs < fired.delayMs) {
        throw new PropertyBroken(
          'timers never fire early',
          `a timer of ${fired.delayMs} ms fired after ${passedMs} ms`,
        );
      }
    }
    const kept = new Set(record.timers.map(({ number }) => number));
    for (const { number } of before.timers) if (!kept.has(number)) timers.delete(nameOf(number));
    const chain = fired?.delayMs === 0 ? (chains.get(key) ?? 0) + 1 : 0;
    chains.set(key, chain);
    if (chain === LONGEST_CHAIN) {
      throw new PropertyBroken(
        TERMINATES,
        `${chain} timers without a delay have set one another. If that is meant, give them a delay of 1 ms`,
      );
    }
    for (const { number, delayMs, dueAt, isDate } of record.timers) {
      if (number <= before.timersSet) continue;
      const ms = isDate ? Math.max(0, dueAt - record.now) : delayMs;
      timers.set(nameOf(number), { atUs: proposedAtUs, delayMs: ms, isDate: isDate === true });
    }
  }

  /** What the leader removes from the outbox, and the ids of handled messages, are for `mail-rules.ts`. */
  function checkHandler(key: string, stored: EntityRecord, record: EntityRecord): void {
    const { message, now, error, envelope } = record;
    if (error.includes('(entityTimeLimitMs)'))
      throw new PropertyBroken(TERMINATES, 'the handler does not return');
    const sent = sentBy(stored, record);
    const { handled: _, ...before } = withOutbox(
      stored,
      record.outbox?.filter((item) => !sent.includes(item)) ?? [],
    );
    let thrown: unknown;
    const input = {
      id: parseEntityKey(key).id,
      message,
      wallMs: now,
      clockMs: record.timers.find(({ number }) => number > before.timersSet)?.setAtMs ?? 0,
      timer: before.timers.find(({ number }) => number === record.timer),
      envelope: envelope?.kind === 'call' ? envelope : undefined,
      ids: idsOf(stored, record),
      onThrown: (what: unknown) => void (thrown = what),
    };
    // The record of a failure does not say which version has failed.
    const codes = codesOf(key).filter(({ version }) =>
      error === '' ? version === record.version : version >= before.version,
    );
    const results = (): readonly EntityRecord[] =>
      codes.map((entity) => handleChecked(entity, before, input));
    const expected = results();
    if (!expected.some((each) => isSameResult(each, record))) {
      const remedy = 'A handler must not depend on a variable outside of its state';
      throw results().every((each, i) => isSameResult(each, expected[i] as EntityRecord))
        ? new PropertyBroken(
            LINEARIZABLE,
            `the last record is not what the handler makes of the one before it. ${remedy}`,
          )
        : new PropertyBroken(PURE, `the same message in the same state gives different results. ${remedy}`);
    }
    if (error !== '' && !mayFail) throw new PropertyBroken(SUCCEEDS, error + placeOfThrown(thrown));
    if (error === '' && record.state !== null)
      checkInvariants(codeOf(key, record), before, record, fasterTime(now, speedUp));
  }

  /** A call gets what its target has answered. */
  function checkResult(
    key: string,
    { kind, message }: Outgoing,
    { envelope, message: given }: EntityRecord,
    code: Entity,
  ): void {
    if (kind !== 'result' && kind !== 'failure') return;
    const { result } = decodeOrThrow(code.codec, given, key) as { readonly result: Result<unknown> };
    const { codec } = codeOf(envelope?.from ?? '', NO_ENTITY_RECORD);
    const reply = kind === 'failure' || message.length === 0 ? undefined : decodeOrThrow(codec, message, key);
    const isRight = result.ok
      ? kind === 'result' && hashValue(result.value) === hashValue(reply)
      : kind === 'failure';
    if (!isRight && code.codec === codec)
      throw new PropertyBroken(EXACTLY_ONCE, 'a call got another result than the reply of its target');
  }

  const wasRemovable = (key: string, revision: number): boolean =>
    historyOf(key).some((commit) => commit.revision >= revision && commit.record.state === null);
  const unfinished = (): string | undefined =>
    mail.unfinished(mayFail) ?? (fakes.isQuiet() ? undefined : 'an attempt of an effect is on its way');

  return {
    fakes,
    historyOf,
    codeOf,
    wasRemovable,
    unfinished,
    stuck: (key, id, reason) => mail.stuck(key, id, reason),
    committed(commit) {
      const { key, requestId, record } = commit;
      const history = historyOf(key);
      const last = history.at(-1)?.record ?? NO_ENTITY_RECORD;
      // The key of an entity without a state may have expired.
      const hasExpired = last.state === null && last.outbox === undefined && last.timers.length === 0;
      const before = hasExpired && !continues(last, record) ? NO_ENTITY_RECORD : last;
      if (codesOf(key).length === 0) throw new PropertyBroken(SUCCEEDS, record.error);
      if (record.envelope?.kind !== 'upkeep') coverage.committed(codeOf(key, record), key, before, record);
      history.push(commit);
      histories.set(key, history);
      about(key, () => {
        if (byRequest.has(requestId))
          throw new PropertyBroken(ONCE, `the request ${requestId} was handled twice`);
        byRequest.set(requestId, commit);
        const item = mail.committed(key, before, record);
        if (record.envelope?.kind === 'upkeep') {
          if (
            valuesEqual(before.state, record.state) &&
            hashValue(before.timers) === hashValue(record.timers)
          )
            return;
          throw new PropertyBroken(LINEARIZABLE, 'the state has changed without a message');
        }
        checkTimers(commit, before);
        checkHandler(key, before, record);
        if (item !== undefined) checkResult(key, item, record, codeOf(key, record));
      });
      if (record.envelope?.kind === 'upkeep') return checkWorld(always);
      application.committed(codeOf(key, record), key, record);
      noteStep(commit);
    },
    failed(key, before, record) {
      if (codesOf(key).length === 0) throw new PropertyBroken(SUCCEEDS, record.error);
      if (mayFail) return;
      const { error, envelope } = record;
      const from = envelope?.from ? describeEntityKey(envelope.from) : 'an effect';
      about(key, () => {
        let thrown: unknown;
        const input = {
          id: parseEntityKey(key).id,
          message: record.message,
          envelope,
          wallMs: record.now,
          ids: '',
        };
        for (const types of error.includes('(entityTimeLimitMs)') ? [] : versions) {
          const entity = entityNamed(types, parseEntityKey(key).name) as Entity;
          handleChecked(entity, before, { ...input, types, onThrown: (what) => void (thrown = what) });
        }
        const property = error.includes('(entityTimeLimitMs)') ? TERMINATES : SUCCEEDS;
        throw new PropertyBroken(
          property,
          `the ${envelope?.kind} of ${from} is stuck: ${error}${placeOfThrown(thrown)}`,
        );
      });
    },
    stall() {
      const detail = unfinished();
      return detail === undefined ? undefined : { property: 'liveness', detail, atUs: context.nowUs() };
    },
    judge() {
      const failure = failureBy(() => {
        isJudged = isQuiet() && application.isFinished();
        checkWorld(always);
        if (isJudged) checkWorld(eventually);
      }, context.nowUs());
      return { verdict: failure === undefined ? 'valid' : 'invalid', failure };
    },
    checked: () => ({
      'the invariants and replies of the entities': histories.size > 0,
      ...Object.fromEntries(Object.keys(always ?? {}).map((name) => [name, histories.size > 0])),
      ...Object.fromEntries(Object.keys(eventually ?? {}).map((name) => [name, isJudged])),
      ...coverage.timers(),
    }),
    answered: (key, requestId, message, { code, value, revision }) =>
      about(key, () => {
        const commit = byRequest.get(requestId);
        const isAsked = (entity: Entity): boolean => {
          const admitted = admitMessage(entity, message);
          return typeof admitted !== 'string' && valuesEqual(commit?.record.message ?? null, admitted);
        };
        if (commit?.key !== key || !codesOf(key).some(isAsked)) {
          throw new PropertyBroken(
            ONCE,
            `the request ${requestId} was answered, but no record of it is committed`,
          );
        }
        const { error, reply } = commit.record;
        if (
          revision === commit.revision &&
          valuesEqual(value, reply) &&
          (code === KeyValueCode.set) === (error === '')
        )
          return;
        throw new PropertyBroken(
          LINEARIZABLE,
          `the answer to ${requestId} is not that of its revision ${commit.revision}`,
        );
      }),
    read: (key, known, { code, value, revision }) =>
      about(key, () => {
        const seen = code === KeyValueCode.got ? revision : -1;
        if (seen < 0 && wasRemovable(key, known - 1)) return;
        if (seen >= known - 1 && valuesEqual(value, historyOf(key)[seen]?.value ?? null)) return;
        throw new PropertyBroken(
          LINEARIZABLE,
          `a read began after revision ${known - 1}, and got an old or wrong record as revision ${seen}`,
        );
      }),
    awaitedTimer(untilUs) {
      for (const [name, { atUs, delayMs, isDate }] of timers) {
        if (isDate) continue;
        if (delayMs === 0 || (atUs <= untilUs && delayMs <= LONGEST_AWAITED_MS))
          return `${name} has not fired`;
      }
      return undefined;
    },
  };
}

/** Whether a record builds on that of an entity without a state, and not on an expired key. */
function continues(last: EntityRecord, { timersSet, timers, state, version }: EntityRecord): boolean {
  return (
    timersSet >= last.timersSet &&
    timers.every(({ number }) => number > last.timersSet) &&
    (state !== null || version >= last.version)
  );
}

function isSameResult(a: EntityRecord, b: EntityRecord): boolean {
  const rest = ({ version, timers, now, timer, error, outbox = [], events = [] }: EntityRecord): number =>
    hashValue([
      version,
      now,
      timer,
      error,
      events,
      outbox.map(({ id, to, message, next }) => [id, to, message, next]),
      timers.map(({ number, delayMs, dueAt, message, name = '' }) => [number, delayMs, dueAt, message, name]),
    ]);
  return valuesEqual(a.state, b.state) && valuesEqual(a.reply, b.reply) && rest(a) === rest(b);
}
