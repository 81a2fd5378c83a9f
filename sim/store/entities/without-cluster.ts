/**
 * Runs entities without a Raft cluster. The cluster's guarantees hide Raft from an application, so only three things are left to
 * randomize: the order of deliveries, the faults of effects, and the time between messages. One state machine runs all handlers,
 * and `driver.ts` sends it every message and timer.
 *
 * A microsecond of the run is a millisecond for the entities, so a run can cover years of their time.
 */

import { emptyOrderedMap, mapGet, mapSet, type OrderedMap } from '../../../core/collections/ordered-map.js';
import { whyForbidden } from '../../../core/entities/authorize.js';
import { didNotReturn } from '../../../core/entities/errors.js';
import { failMessage, handleMessage, isRepeatedLater, withOutbox } from '../../../core/entities/handle.js';
import type { EntityInput } from '../../../core/entities/input.js';
import { idPrefix } from '../../../core/entities/message-ids.js';
import { NO_ENTITY_RECORD, type EntityRecord, type Outgoing } from '../../../core/entities/record.js';
import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { entityNamed, type Entity, type TimeLimit } from '../../../core/machine/entity.js';
import type { HostEffect, Machine } from '../../../core/machine/machine.js';
import { parseEntityKey, type Envelope } from '../../../core/operations/entity-command.js';
import { isolated } from './handlers.js';
import { failingAfter } from './watched-steps.js';

/** A request to run an entity's handler. `message` is the encoded message, or the number of a timer that fires. */
export interface HandlerRequest {
  readonly key: string;
  readonly message: Uint8Array | number;
  readonly envelope?: Envelope;
  readonly caller?: string;
  readonly now: number;
  /** Which version of the entities' code handles the request, as an index into the list of versions. */
  readonly version: number;
  /** The ids of the messages in the entity's outbox that have been delivered, and are removed now. */
  readonly delivered: readonly string[];
  /** An action instead of a message: save a copy of all records, or replace all records by the saved copy. */
  readonly action?: 'back up' | 'restore';
  /** The number of restores before the request was made; absent for none. A later restore makes the request void. */
  readonly restores?: number;
  /** The time after which the workflow's code throws, to simulate a bug. See `failingAfter`. */
  readonly failsAfter?: number;
}

/** Why the sender must try again, or why `authorize` refuses; empty otherwise. */
export type HandlerAnswer = string;

export interface Handlers {
  readonly records: OrderedMap<EntityRecord>;
  readonly runs: number;
  readonly backup?: OrderedMap<EntityRecord>;
  readonly restores?: number;
}

/** One handled request, as the state machine reports it to the driver for the checks. */
export interface HandlerStep {
  readonly request: HandlerRequest;
  readonly before: EntityRecord;
  /** The resulting record. It is not stored if `isRepeatedLater`. */
  readonly record: EntityRecord;
  /** Why `authorize` has refused the message. Then `record` is `before`. */
  readonly refusal?: string;
  /** The code with the injected bug, for a request with `failsAfter`. */
  readonly code?: Entity;
}

export type HandlerMachine = Machine<Handlers, never, HandlerRequest, HandlerAnswer, never>;

export function handlerMachine(
  versions: readonly (readonly Entity[])[],
  timeLimit: TimeLimit | undefined,
): HandlerMachine {
  const withinLimit = isolated(timeLimit);

  function handle({ records, runs }: Handlers, request: HandlerRequest): HandlerStep | undefined {
    const { key, message, envelope, caller, now, version, delivered, failsAfter } = request;
    if (
      envelope !== undefined &&
      envelope.from !== '' &&
      !isInOutbox(mapGet(records, envelope.from), envelope)
    )
      return undefined;
    const { name, id } = parseEntityKey(key);
    const types = versions[version] ?? [];
    const stored = mapGet(records, key) ?? NO_ENTITY_RECORD;
    const before = delivered.length === 0 ? stored : withOutbox(stored, without(stored.outbox, delivered));
    const timer = before.timers.find(({ number }) => number === message);
    const bytes = typeof message === 'number' ? timer?.message : message;
    if (bytes === undefined) return undefined;
    const input: EntityInput = {
      id,
      message: bytes,
      timer,
      envelope,
      caller,
      wallMs: now,
      ids: idPrefix(ZERO_TIMESTAMP, runs),
      types,
    };
    const sound = entityNamed(types, name);
    const entity = sound && failsAfter !== undefined ? failingAfter(sound, failsAfter) : sound;
    let record = before;
    let refusal: string | undefined;
    const run = (code: Entity): void => {
      refusal = whyForbidden(code, before, input);
      if (refusal === undefined) record = handleMessage(code, before, input);
    };
    if (entity === undefined)
      record = failMessage(
        before,
        input,
        `"${name}" is not in the system: export it, or give it to entitySystem`,
      );
    else if (!withinLimit(() => run(entity))) record = failMessage(before, input, didNotReturn());
    if (refusal !== undefined) return { request, before, record: before, refusal };
    // No message is duplicated here, so the ids of handled messages are not kept.
    const { handled: _, ...kept } = record;
    return { request, before, record: kept, ...(entity && entity !== sound && { code: entity }) };
  }

  return {
    start: () => ({ state: { records: emptyOrderedMap(), runs: 0 }, effects: [] }),
    step(before, { events }) {
      let state = before;
      const notices: HandlerStep[] = [];
      const effects: HostEffect<never, HandlerAnswer, never>[] = [];
      for (const event of events) {
        if (event.type !== 'RequestReceived') continue;
        const { request } = event;
        const isVoid = request.restores !== state.restores;
        if (request.action !== undefined && !isVoid) {
          state = afterAction(state, request.action);
          notices.push({ request, before: NO_ENTITY_RECORD, record: NO_ENTITY_RECORD });
        }
        const step = isVoid || request.action !== undefined ? undefined : handle(state, request);
        const isKept = step !== undefined && step.refusal === undefined && !isRepeatedLater(step.record);
        state = {
          ...state,
          records: isKept ? mapSet(state.records, request.key, step.record) : state.records,
          runs: state.runs + 1,
        };
        if (step !== undefined) notices.push(step);
        effects.push({
          type: 'Reply',
          token: event.token,
          answer: isKept ? '' : (step?.refusal ?? step?.record.error ?? ''),
        });
      }
      return { state, effects, notices };
    },
  };
}

function afterAction(state: Handlers, action: 'back up' | 'restore'): Handlers {
  const { records, backup = emptyOrderedMap<EntityRecord>(), restores = 0 } = state;
  return action === 'back up'
    ? { ...state, backup: records }
    : { ...state, records: backup, restores: restores + 1 };
}

/** Whether the sender still has the message in its outbox. It does not if it was erased while the message was in flight. */
function isInOutbox(sender: EntityRecord | undefined, { id, kind }: Envelope): boolean {
  return sender?.outbox?.some((item) => (item.call ?? item.id) === id && item.kind === kind) === true;
}

function without(outbox: readonly Outgoing[] | undefined, ids: readonly string[]): readonly Outgoing[] {
  return (outbox ?? []).filter(({ id }) => !ids.includes(id));
}
