/**
 * Runs the fakes, which simulate the outside services that effects call, and injects their faults. An attempt may be lost before
 * or after its fake has handled it, be handled twice, or arrive after later calls. Some calls meet an outage, in which many
 * attempts fail in a row. In a simulation without the cluster, half of the longest outages outlast every deadline.
 */

import { dataCodec, decodeOrThrow } from '../../core/data/codec.js';
import { copyOf } from '../../core/data/copies.js';
import { openDraft, withCloneRemedy } from '../../core/data/drafts.js';
import { utf8Text } from '../../core/data/utf8.js';
import { MAX_ENTITY_BYTES } from '../../core/machine/entity.js';
import { namesItsKey, type Effect } from '../../core/machine/effect.js';
import { textOf } from '../../core/machine/error-text.js';
import { failureOf, type AttemptFailure } from '../../core/machine/retries.js';
import { withoutOutside, ImpureCall } from './impurity.js';
import { drawBelow, drawOne, streamOf } from '../world/chance.js';
import { isPromise } from '../../core/machine/promise.js';
import { RETURNS_A_PROMISE } from '../world/authored.js';
import { PropertyBroken } from '../world/state.js';

export interface FakeAttempt {
  readonly effect: string;
  readonly input: Uint8Array;
  readonly key: string;
  /** The entity that makes the call, and the id of the call in its outbox. */
  readonly caller?: { readonly key: string; readonly id: string };
  /** Gets the encoded result, or why the attempt failed. It is not called for an attempt that is lost. */
  readonly end: (outcome: Uint8Array | AttemptFailure) => void;
  /**
   * Set if the call may meet a long outage. With `true`, the outage outlasts all deadlines. A number is the call's limit of
   * attempts, and that many attempts then fail.
   */
  readonly mayMeetLongOutage?: true | number;
  /** Whether the fake service takes at least three quarters of the timeout to answer. */
  readonly isSlow?: boolean;
}

export interface FakeSurroundings {
  readonly seed: number;
  /** The names of the properties that a wrong fake breaks. */
  readonly properties: { readonly pure: string; readonly succeeds: string };
  isCalm(): boolean;
  /** Calls `call` after `ms` milliseconds of the entities' time. */
  later(ms: number, call: () => void): void;
  reach(feature: string): void;
  /** Called when a fake has handled a request. @param again as in `NarratedStep`. */
  changed(step: string, again: () => unknown): void;
  /** Present if the run's steps are recorded for a report. */
  readonly narrator?: FakeNarrator | undefined;
}

export interface FakeNarrator {
  /** @param fault what goes wrong with the attempt. */
  attempted(attempt: FakeAttempt, number: number, fault: string): void;
  /** @param outcome the encoded result, or what the fake threw. */
  received(
    attempt: FakeAttempt,
    before: unknown,
    after: unknown,
    outcome: Uint8Array | string,
    again: () => unknown,
  ): void;
}

export interface Fakes {
  /** Returns true for the last failing attempt of a long outage. The next attempt should then come after all deadlines. */
  attempt(attempt: FakeAttempt): boolean;
  stateOf(name: string): unknown;
  /** The present state of each fake, by its name. Later attempts do not change it. */
  states(): ReadonlyMap<string, unknown>;
  /** Whether no attempt is on its way to a fake. */
  isQuiet(): boolean;
}

/** Joins the name of an effect and a fault to a point of coverage. */
export const ATTEMPT = ': an attempt ';

const FAULTS = [
  'is refused',
  'is lost',
  'loses its answer',
  'fails after its work',
  'is late',
  'is repeated',
] as const;
/** The faults of a long outage. `is repeated` is left out, because such an attempt succeeds and would end the outage. */
const FAILURES = FAULTS.filter((fault) => fault !== 'is repeated');
/**
 * The number of faulty attempts in the longest outage of a call. A long outage of a call with a limit of attempts lasts until
 * that limit.
 */
const LONGEST_OUTAGE = 12;
const OUTAGES = [0, 0, 0, 0, 1, 1, 2, LONGEST_OUTAGE];

export function createFakes(effects: readonly Effect[], around: FakeSurroundings): Fakes {
  const stream = streamOf(around.seed, 'effects');
  let states: ReadonlyMap<string, unknown> = new Map(effects.map(({ name, fake }) => [name, fake.initial]));
  const calls = new Map<string, { readonly number: number; attempts: number }>();
  let underWay = 0;

  function receive(effect: Effect, attempt: FakeAttempt): Uint8Array | AttemptFailure {
    const { name, fake } = effect;
    const { input, key } = attempt;
    const before = states.get(name);
    const opened = openDraft(before as object);
    const call = (state: object): unknown => {
      const given = decodeOrThrow(dataCodec(), input, 'the input');
      return withoutOutside(() => fake.receive(state, given, key));
    };
    const again = (): unknown => call(copyOf(before) as object);
    let result: unknown;
    try {
      result = call(opened.draft);
    } catch (error) {
      if (error instanceof ImpureCall)
        throw new PropertyBroken(around.properties.pure, `the fake of "${name}": ${error.message}`);
      const failure = failureOf(withCloneRemedy(error));
      around.narrator?.received(attempt, before, before, failure.reason, again);
      return failure;
    }
    if (isPromise(result))
      throw new PropertyBroken(around.properties.succeeds, `the fake of "${name}" ${RETURNS_A_PROMISE}`);
    const outcome = stored(result);
    const shown = outcome instanceof Uint8Array ? outcome : outcome.reason;
    states = new Map(states).set(name, opened.finish());
    around.narrator?.received(attempt, before, states.get(name), shown, again);
    around.changed(
      `${name} gets ${utf8Text(input)} with the key ${JSON.stringify(nameOfKey(effect, key))} -> ${typeof shown === 'string' ? shown : utf8Text(shown)}`,
      again,
    );
    return outcome;
  }

  function arrive(ms: number, call: () => void): void {
    underWay += 1;
    around.later(ms, () => {
      underWay -= 1;
      call();
    });
  }

  function perform(
    effect: Effect,
    attempt: FakeAttempt,
    { number, attempts }: { readonly number: number; readonly attempts: number },
    fault: (typeof FAULTS)[number] | undefined,
  ): void {
    const { name, timeoutMs } = effect;
    const { end } = attempt;
    around.reach(`${name}${ATTEMPT}${fault ?? 'is answered'}`);
    if (fault !== undefined) around.narrator?.attempted(attempt, attempts, fault);
    const drawnMs = drawBelow(stream, Math.ceil(timeoutMs / 4), number, -attempts);
    const soonMs = attempt.isSlow === true ? Math.floor((3 * timeoutMs) / 4) + drawnMs : drawnMs;
    const lateMs = timeoutMs + 64 * drawnMs;
    if (fault === 'is refused')
      return around.later(soonMs, () => end({ reason: 'the simulator has refused the attempt' }));
    if (fault === 'is late' || fault === 'is repeated') arrive(lateMs, () => receive(effect, attempt));
    if (fault === 'is lost' || fault === 'is late') return;
    arrive(soonMs, () => {
      const outcome = receive(effect, attempt);
      if (fault === 'fails after its work') end({ reason: 'the simulator has cut the connection' });
      else if (fault !== 'loses its answer') end(outcome);
    });
  }

  return {
    stateOf: (name) => states.get(name),
    states: () => states,
    isQuiet: () => underWay === 0,
    attempt(attempt) {
      const { effect: name, key } = attempt;
      const effect = effects.find((each) => each.name === name);
      if (effect === undefined)
        throw new PropertyBroken(
          'effects are hosted',
          `the effect "${name}" is not in the system: export it, or give it to entitySystem`,
        );
      const call = calls.get(key) ?? { number: calls.size, attempts: 0 };
      calls.set(key, call);
      call.attempts += 1;
      const { number, attempts } = call;
      const { mayMeetLongOutage: limit } = attempt;
      const outage = around.isCalm() ? 0 : drawOne(stream, OUTAGES, number);
      const isLong =
        outage === LONGEST_OUTAGE && limit !== undefined && drawBelow(stream, 2, number, 0x4000_0000) === 0;
      const isFaulty = attempts <= (isLong && limit !== true ? limit : outage);
      perform(
        effect,
        attempt,
        call,
        isFaulty ? drawOne(stream, isLong ? FAILURES : FAULTS, number, attempts) : undefined,
      );
      return isLong && limit === true && attempts === outage;
    },
  };
}

const KEY_SHOWN = 8;

/** An idempotency key as reports show it. A generated one is long, so only its end is shown. */
export function nameOfKey(effect: Parameters<typeof namesItsKey>[0], key: string): string {
  return namesItsKey(effect) ? key : `…${key.slice(-KEY_SHOWN)}`;
}

function stored(result: unknown): Uint8Array | AttemptFailure {
  try {
    const bytes = dataCodec().encode(result);
    if (bytes.length <= MAX_ENTITY_BYTES) return bytes;
    const reason = `the result has ${bytes.length} bytes, and the limit is ${MAX_ENTITY_BYTES}: keep the data elsewhere, and return its address`;
    return { reason, isUnstorable: true };
  } catch (error) {
    return { reason: `the result cannot be stored: ${textOf(error)}`, isUnstorable: true };
  }
}
