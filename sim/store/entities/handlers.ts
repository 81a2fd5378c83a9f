/**
 * Helpers that run a user's entity in the simulator: they draw and show its messages, speed up its time, and check its purity and
 * invariants.
 */

import { sample } from 'fast-check';
import { decodeOrThrow } from '../../../core/data/codec.js';
import { readStoredError } from '../../../core/entities/errors.js';
import type { Entity, TimeLimit } from '../../../core/machine/entity.js';
import { decodeCaller } from '../../../core/entities/authorize.js';
import { hasRunHandler } from '../../../core/entities/call-results.js';
import { handleMessage, stateInRecord } from '../../../core/entities/handle.js';
import type { EntityInput } from '../../../core/entities/input.js';
import type { EntityRecord } from '../../../core/entities/record.js';
import { MAX_EXPIRES_MS, type Value } from '../../../core/operations/key-value-command.js';
import { statusOf, type Parent, type Run } from '../../../core/workflows/run-state.js';
import { CheckRunner } from '../../system/check-runner.js';
import { checksIn, namesIn, type Check } from '../../system/checks.js';
import { callAuthored } from '../../world/authored.js';
import { ImpureCall, restoringOutside, withoutOutside } from '../../system/impurity.js';
import { showData } from '../../system/plain-subject.js';
import { EPOCH_MS } from '../../world/clock.js';
import { PropertyBroken } from '../../world/state.js';
import { DEFAULT_CALLERS, hasCallers } from './callers.js';
import { isEffect } from '../../../core/machine/effect.js';
import { describeEntityKey, isEntityKey, pathOfEntity } from '../../../core/operations/entity-command.js';

export const PURE: string = 'handlers are pure';
export const TERMINATES: string = 'handlers terminate';
export const SUCCEEDS: string = 'handlers do not fail';

/** `mayFail` excuses a handler that refuses a message. It does not excuse an `async` handler, which fails for every message. */
export function isExcused(error: string, mayFail: boolean): boolean {
  return mayFail && readStoredError(error) !== 'async';
}

/** The minimum delay of a sped-up timer; timers are allowed to fire late. Without it, a timer that sets itself again would fill the run. */
const SHORTEST_DELAY_MS = 100;

/** The time that an entity sees when the cluster's clock shows `now`. */
export function fasterTime(now: number, speedUp: number): number {
  return EPOCH_MS + (now - EPOCH_MS) * speedUp;
}

/** The same entity with a faster clock. To the handler it looks like a slow cluster. */
export function spedUp(entity: Entity, speedUp: number): Entity {
  const shorter = (ms: number): number =>
    ms > 0 && ms <= MAX_EXPIRES_MS ? Math.max(SHORTEST_DELAY_MS, ms / speedUp) : ms;
  return {
    ...entity,
    // `hasCallers` reads the source of the user's handler, which the wrapper below hides.
    ...(hasCallers(entity) && { callers: entity.callers ?? DEFAULT_CALLERS }),
    receive: (state, message, context) =>
      entity.receive(state, message, {
        ...context,
        now: fasterTime(context.now, speedUp),
        after: (ms, later, name) => context.after(shorter(ms), later, name),
        at(time, later, name) {
          const leftMs = time - fasterTime(context.now, speedUp);
          context.at?.(leftMs > 0 ? context.now + shorter(leftMs) : Math.min(time, context.now), later, name);
        },
        send: (to, input) => context.send?.(quicker(to), input),
        call: (to, input, then) => context.call?.(quicker(to), input, then),
      }),
  };
}

/** The durations of effects are not sped up, because the cluster is not. They are capped instead, so that their faults fit into a run. */
export const LONGEST_ATTEMPT_MS = 500;

function quicker<Target>(target: Target): Target {
  if (!isEffect(target) || target.timeoutMs <= LONGEST_ATTEMPT_MS) return target;
  const { withinMs, timeoutMs } = target;
  const cut = withinMs && { withinMs: Math.ceil((withinMs * LONGEST_ATTEMPT_MS) / timeoutMs) };
  return { ...target, timeoutMs: LONGEST_ATTEMPT_MS, ...cut };
}

/** Makes nested uses of the time limit call the work directly. Setting a limit costs more than most handlers do. */
export function outermostOnly(timeLimit: TimeLimit): TimeLimit {
  let isInside = false;
  return (work) => {
    if (isInside) {
      work();
      return true;
    }
    isInside = true;
    try {
      return restoringOutside(() => timeLimit(work));
    } finally {
      isInside = false;
    }
  };
}

/**
 * Wraps a time limit so that handlers run without access to clocks and random numbers. A handler that uses them fails, and
 * `handleChecked` reports that when the failure is committed.
 */
export function isolated(timeLimit: TimeLimit | undefined): TimeLimit {
  return (work) => {
    let isComplete = true;
    try {
      withoutOutside(() => (timeLimit === undefined ? work() : void (isComplete = timeLimit(work))));
    } catch (error) {
      if (!(error instanceof ImpureCall)) throw error;
    }
    return isComplete;
  };
}

/** @throws PropertyBroken when the handler reads a clock, draws a random number or starts a timer. */
export function handleChecked(entity: Entity, before: EntityRecord, input: EntityInput): EntityRecord {
  return callPure(() => handleMessage(entity, before, input));
}

/** Calls any code of an entity, with the same check of purity as `handleChecked`. */
export function callPure<Result>(call: () => Result): Result {
  try {
    return withoutOutside(call);
  } catch (error) {
    if (!(error instanceof ImpureCall)) throw error;
    const [call] = error.message.split(';');
    throw new PropertyBroken(
      PURE,
      `${call}. The context has \`now\` and \`after\`; let the caller put random values into the message`,
    );
  }
}

export function invariantNames({ invariants, always }: Entity): readonly string[] {
  return namesIn(invariants, always);
}

export function invariantsOf({ name, invariants, always }: Entity): readonly Check[] {
  return checksIn('always', invariants, always).map((check) => ({
    ...check,
    what: 'the invariant',
    title: `the invariant "${check.name}" of "${name}"`,
  }));
}

/** @throws PropertyBroken with the name of the invariant. */
export function checkInvariants(
  entity: Entity,
  before: EntityRecord,
  record: EntityRecord,
  now: number,
  runner = new CheckRunner(),
): void {
  const { codec } = entity;
  const invariants = invariantsOf(entity);
  if (invariants.length === 0) return;
  const decode = (): readonly unknown[] => {
    let earlier: unknown;
    return callAuthored('the codec', () => [
      stateInRecord(entity, record),
      {
        // Each invariant has its own copies, and few read this one.
        get before(): unknown {
          return (earlier ??= callAuthored('the codec', () => stateInRecord(entity, before)));
        },
        message: decodeOrThrow(codec, record.message, 'the message'),
        reply: record.reply === null ? undefined : decodeOrThrow(codec, record.reply, 'the reply'),
        now,
        ...(record.caller !== undefined && { caller: decodeCaller(record.caller) }),
      },
    ]);
  };
  const first = decode();
  // A workflow may get a signal before it has started. Its invariants do not apply yet.
  if (entity.isWorkflow && statusOf(first[0] as Run) === undefined) return;
  runner.demand(invariants, {
    parameters: ['state', 'step'],
    hasPremises: true,
    given: (check) => (check === invariants[0] ? first : decode()),
  });
}

/** One encoded sample of the entity's messages. */
export function drawMessage(entity: Entity, record: EntityRecord, seed: number): Uint8Array {
  return callAuthored(`\`messages\` of "${entity.name}"`, () => {
    const { messages } = entity;
    const arbitrary = typeof messages === 'function' ? messages(stateInRecord(entity, record)) : messages;
    if (typeof arbitrary?.generate !== 'function') throw new Error('it must give an arbitrary of fast-check');
    return entity.codec.encode(sample(arbitrary, { seed, numRuns: 1 })[0]);
  });
}

/** The line of the user's code that threw, if the stack trace has it. */
export function placeOfThrown(thrown: unknown): string {
  const [place] = placesOfThrown(thrown);
  return place === undefined ? '' : `\n  ${place}`;
}

const OF_LIBRARY =
  /\.bundle\.js|node_modules|\(node:|[\\/]core[\\/](entities|workflows|machine|data)[\\/]|[\\/]watched-steps\./;
const OF_SIMULATOR = /[\\/]sim[\\/]store[\\/](\w+[\\/])?[\w-]+\.[jt]s:/;

/** The line of the user's code that threw, and the lines of the user's code that called it. */
export function placesOfThrown(thrown: unknown): readonly string[] {
  const frames = (thrown instanceof Error ? (thrown.stack ?? '') : '')
    .split('\n')
    .filter((line) => /^\s+at .*:\d/.test(line));
  const first = frames.findIndex((line) => !OF_LIBRARY.test(line));
  const own = first < 0 ? [] : frames.slice(first);
  const end = own.findIndex((line) => OF_LIBRARY.test(line) || OF_SIMULATOR.test(line));
  return own.slice(0, end < 0 ? undefined : end).map((line) => line.trim());
}

export function showEncoded(
  { codec, isWorkflow }: Entity,
  bytes: Value,
  maxChars: number = 160,
  show: typeof showData = showData,
): string {
  if (bytes === null) return 'nothing';
  const decoded = codec.decode(bytes);
  if (!decoded.ok) return `${bytes.length} bytes (${decoded.reason})`;
  return show(isWorkflow ? withoutAddresses(decoded.value) : decoded.value, maxChars);
}

/** Removes the keys and names that workflow runs add to the messages between them, and keep in their states. */
function withoutAddresses(value: unknown): unknown {
  const {
    parent,
    run,
    origin,
    parents,
    children: _,
    ...rest
  } = Object(value) as Readonly<Record<string, unknown>>;
  const keyOf = (address: unknown): string => String((Object(address) as Partial<Parent>).key);
  if (isEntityKey(keyOf(parent))) return rest['type'] === 'StartChild' ? { start: rest['input'] } : rest;
  if (rest['type'] === 'ChildEnded' && run !== undefined) return rest;
  if ('start' in rest && origin !== undefined) return rest;
  if (!('startedAt' in rest && 'steps' in rest)) return value;
  return {
    ...rest,
    ...(Array.isArray(parents) && { parents: parents.map((each) => pathOfEntity(keyOf(each))) }),
  };
}

/** Formats the caller of a message for a report, as " by USER"; empty if there is no caller. */
export function showCaller(text: string | undefined): string {
  const caller = decodeCaller(text);
  if (caller === undefined) return '';
  return ` by ${caller.user}${caller.claims === undefined ? '' : ` ${showData(caller.claims, 80)}`}`;
}

/** Formats a handled message and its reply as one line of a report. */
export function showStep(entity: Entity, record: EntityRecord): string {
  const { timer, message, reply, error, envelope, caller } = record;
  if (!hasRunHandler(record)) return record.failure === undefined ? 'no message' : 'a result -> fails';
  const result = error !== '' ? ' -> fails' : reply === null ? '' : ` -> ${showEncoded(entity, reply)}`;
  return `${timer === 0 ? '' : 'timer '}${showEncoded(entity, message)}${envelope?.from ? ` from ${describeEntityKey(envelope.from)}` : ''}${showCaller(caller)}${result}`;
}
