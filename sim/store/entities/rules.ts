/**
 * What must hold of every entity.
 *
 * The order of the commits is the witness for linearizability, so no search is needed. Each record must be what the handler makes of the one
 * before it, and each answer must be that of the one record of its request. That record is committed between the request and its answer.
 */

import { entityNamed, type Entity } from '../../../core/machine/entity.js';
import { NO_ENTITY_RECORD, type EntityRecord } from '../../../core/entities/record.js';
import { present } from '../../../core/machine/assert.js';
import { describeEntityKey, parseEntityKey } from '../../../core/operations/entity-command.js';
import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import type { RunContext } from '../../system/system.js';
import { hashValue } from '../../trace/state-hash.js';
import { PropertyBroken } from '../../world/world.js';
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
  typeOfMessage,
} from './handlers.js';

export interface EntityRuleSettings {
  /** The entities of each version of the nodes, the oldest first. */
  readonly versions: readonly (readonly Entity[])[];
  readonly speedUp: number;
  readonly mayFail: boolean;
  /** Whether the clocks keep to the drift that the nodes assume. */
  readonly areClocksSound: boolean;
}

export interface EntityRules {
  committed(commit: Commit): void;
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
}

const LINEARIZABLE = 'linearizability';
const ONCE = 'a message takes effect once';
const LONGEST_CHAIN = 1_000;
const LONGEST_AWAITED_MS = 10_000;
const STEPS_SHOWN = 12;
const US_PER_MS = 1_000;

export function createEntityRules(
  { versions, speedUp, mayFail, areClocksSound }: EntityRuleSettings,
  context: RunContext,
): EntityRules {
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

  function checkTimers({ key, record, proposedAtUs }: Commit, before: EntityRecord): void {
    const nameOf = (number: number): string => `timer ${number} of ${describeEntityKey(key)}`;
    const fired = timers.get(nameOf(record.timer));
    const atUs = context.nowUs();
    if (record.timer !== 0) {
      if (fired === undefined) throw new PropertyBroken(ONCE, `timer ${record.timer} fired again`);
      const passedMs = (atUs - fired.atUs) / US_PER_MS;
      if (areClocksSound && passedMs < fired.delayMs) {
        throw new PropertyBroken(
          'timers never fire early',
          `a timer of ${fired.delayMs} ms fired after ${passedMs} ms`,
        );
      }
      timers.delete(nameOf(record.timer));
    }
    const chain = fired?.delayMs === 0 ? (chains.get(key) ?? 0) + 1 : 0;
    chains.set(key, chain);
    if (chain === LONGEST_CHAIN) {
      throw new PropertyBroken(
        TERMINATES,
        `${chain} timers without a delay have set one another. If that is meant, give them a delay of 1 ms`,
      );
    }
    for (const { number, delayMs } of record.timers) {
      if (number <= before.timersSet) continue;
      timers.set(nameOf(number), { atUs: proposedAtUs, delayMs });
    }
  }

  function checkHandler(key: string, before: EntityRecord, record: EntityRecord): void {
    const { message, now, error } = record;
    if (error.includes('(entityTimeLimitMs)'))
      throw new PropertyBroken(TERMINATES, 'the handler does not return');
    const input = {
      id: parseEntityKey(key).id,
      message,
      wallMs: now,
      clockMs: record.timers.find(({ number }) => number > before.timersSet)?.setAtMs ?? 0,
      timer: before.timers.find(({ number }) => number === record.timer),
    };
    // The record of a failure does not say which version has failed.
    const codes =
      error === '' ? [codeOf(key, record)] : codesOf(key).filter(({ version }) => version >= before.version);
    const results = (): readonly number[] =>
      codes.map((entity) => hashValue(handleChecked(entity, before, input)));
    const expected = results();
    if (!expected.includes(hashValue(record))) {
      const remedy = 'A handler must not depend on a variable outside of its state';
      throw results().join() === expected.join()
        ? new PropertyBroken(
            LINEARIZABLE,
            `the last record is not what the handler makes of the one before it. ${remedy}`,
          )
        : new PropertyBroken(PURE, `the same message in the same state gives different results. ${remedy}`);
    }
    if (error === '') checkInvariants(codeOf(key, record), before, record, fasterTime(now, speedUp));
    else if (!mayFail) throw new PropertyBroken(SUCCEEDS, error);
  }

  function noteCoverage(key: string, before: EntityRecord, record: EntityRecord): void {
    const { name } = parseEntityKey(key);
    const type = typeOfMessage(codeOf(key, record), record.message) ?? 'message';
    const effect =
      record.error !== ''
        ? 'fails'
        : valuesEqual(before.state, record.state)
          ? 'changes nothing'
          : 'changes the state';
    context.reach(`${name}: ${record.timer === 0 ? '' : 'timer '}${type} ${effect}`);
    if (before.version !== 0 && before.version !== record.version)
      context.reach(`${name}: a state is migrated`);
  }

  return {
    historyOf,
    codeOf,
    committed(commit) {
      const { key, requestId, record } = commit;
      const history = historyOf(key);
      const before = history.at(-1)?.record ?? NO_ENTITY_RECORD;
      history.push(commit);
      histories.set(key, history);
      about(key, () => {
        if (byRequest.has(requestId))
          throw new PropertyBroken(ONCE, `the request ${requestId} was handled twice`);
        byRequest.set(requestId, commit);
        checkTimers(commit, before);
        checkHandler(key, before, record);
      });
      noteCoverage(key, before, record);
    },
    answered: (key, requestId, message, { code, value, revision }) =>
      about(key, () => {
        const commit = byRequest.get(requestId);
        if (commit?.key !== key || !valuesEqual(commit.record.message, message)) {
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
        if (seen >= known - 1 && valuesEqual(value, historyOf(key)[seen]?.value ?? null)) return;
        throw new PropertyBroken(
          LINEARIZABLE,
          `a read began after revision ${known - 1}, and got an old or wrong record as revision ${seen}`,
        );
      }),
    awaitedTimer(untilUs) {
      for (const [name, { atUs, delayMs }] of timers) {
        if (delayMs === 0 || (atUs <= untilUs && delayMs <= LONGEST_AWAITED_MS))
          return `${name} has not fired`;
      }
      return undefined;
    },
  };
}
