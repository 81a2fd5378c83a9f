/** What must hold of each record: it is what the handler makes of the one before it, and the entity's invariants hold in it. */

import { decodeOrThrow } from '../../../core/data/codec.js';
import { withOutbox } from '../../../core/entities/handle.js';
import { NO_ENTITY_RECORD, type EntityRecord, type Outgoing } from '../../../core/entities/record.js';
import { entityNamed, type Entity } from '../../../core/machine/entity.js';
import type { Result } from '../../../core/machine/target.js';
import { describeEntityKey, parseEntityKey } from '../../../core/operations/entity-command.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import { hashValue } from '../../trace/state-hash.js';
import { PropertyBroken } from '../../world/world.js';
import { LINEARIZABLE } from './answer-rules.js';
import {
  checkInvariants,
  fasterTime,
  handleChecked,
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
  readonly options: { readonly mayFail?: boolean };
}

export interface HandlerRules {
  /** @param item the message that the record has handled, if an entity sent it. */
  committed(key: string, before: EntityRecord, record: EntityRecord, item: Outgoing | undefined): void;
  /** A handler has failed for a message that its sender repeats. */
  failed(key: string, before: EntityRecord, record: EntityRecord): void;
}

export function createHandlerRules(
  { versions, speedUp, options: { mayFail = false } }: HandlerSettings,
  { codesOf, codeOf, about }: Histories,
): HandlerRules {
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

  return {
    committed(key, before, record, item) {
      if (record.envelope?.kind === 'upkeep') return checkUnchanged(before, record);
      checkHandler(key, before, record);
      if (item !== undefined) checkResult(key, item, record, codeOf(key, record));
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
  };
}

function checkUnchanged(before: EntityRecord, { state, timers }: EntityRecord): void {
  if (!valuesEqual(before.state, state) || hashValue(before.timers) !== hashValue(timers))
    throw new PropertyBroken(LINEARIZABLE, 'the state has changed without a message');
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
