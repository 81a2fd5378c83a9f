/** Effects: how a user's code calls a service outside the cluster. */

import { isDraftable, type Draft } from 'immer';
import {
  fieldsOf,
  problemWithCount,
  problemWithFields,
  problemWithTypeName,
  withFields,
} from './definition-fields.js';
import { ANY, refuseUnknown, REQUIRED, type Known } from './known-options.js';
import { OF_THIS_RELEASE } from './release.js';
import type { Target } from './target.js';
import { FLAG, FUNCTION, isRecord, mustBe, NUMBER, TEXT } from './value-checks.js';

/** The global `AbortSignal` type if the user's program declares one. The core is compiled without it. */
// eslint-disable-next-line no-restricted-globals -- this names only a type
type Signal = typeof globalThis extends { AbortSignal: { prototype: infer Known } } ? Known : unknown;

/** The argument of `defineEffect`. */
export interface EffectDefinition<In, Out, Fake> {
  /** 1 to 64 letters, digits, `-` and `_`. */
  readonly name: string;
  /** The timeout of one attempt. */
  readonly timeoutMs: number;
  /** The maximum number of attempts of this effect that run at once on one node. Other calls wait in its queue. Default 1,024. */
  readonly concurrency?: number;
  /**
   * The number of failed attempts after which the call ends with an unknown outcome. A new leader counts anew. By default there
   * is no limit.
   */
  readonly attempts?: number;
  /** The pause after a failed attempt doubles from `firstMs` (100) up to `maxMs` (60,000). */
  readonly backoff?: { readonly firstMs?: number; readonly maxMs?: number };
  /**
   * How long a call that has lost a race may still act after its `signal` was aborted. A clean-up waits no longer for it. By
   * default it waits until `run` has returned, or for 2 seconds after `run` has thrown.
   */
  readonly stopMs?: number;
  /**
   * The whole idempotency key of a call, such as ``{ from: ({ invoice }) => `pay-${invoice}` }``. `run` gets it unchanged, also
   * after a restore. `from` must be pure, and give 1 to 255 characters.
   *
   * With `'perCall'`, each call gets its own key, which is the same in all its attempts. After a restore the call may come again with
   * another key, so use that only where a repetition does no harm.
   */
  readonly idempotencyKey: { from(input: NoInfer<In>): string } | 'perCall';
  /** Only with `'perCall'`: the part of the input from which a workflow makes the key. Running workflows need it to keep their keys. */
  identity?(input: NoInfer<In>): unknown;
  /** Runs on a node, after the call is committed. If it throws, it is tried again with the same `key`. */
  run(input: In, attempt: { readonly key: string; readonly signal: Signal }): Promise<Out>;
  /** The outside service, for the simulator. `receive` must be pure. If it throws, the attempt fails. */
  readonly fake: { readonly initial: Fake; receive(state: Draft<Fake>, input: In, key: string): Out };
}

/** An effect of any types, with the members that hosts need. */
export interface AnyEffect {
  readonly kind: 'effect';
  readonly name: string;
  readonly timeoutMs: number;
  readonly withinMs?: number;
  /** Only entities have these three fields. They are declared here so that code can read them from a list of entities and effects. */
  readonly version?: never;
  readonly codec?: never;
  readonly maxBytes?: never;
}

/** A call to the outside, as `defineEffect` returns it. Without `within`, it is tried for ever. */
export interface Effect<In = unknown, Out = unknown, Fake = unknown>
  extends EffectDefinition<In, Out, Fake>, Target<In, Out>, AnyEffect {
  readonly name: string;
  readonly timeoutMs: number;
  /** The same effect, but its call gives up after `ms` milliseconds. Then its outcome is unknown. */
  within(ms: number): Target<In, Out>;
}

/** An error that `run` or a fake throws to say what happens next. After any other error the call is tried again, with back-off. */
export class EffectError extends Error {
  override readonly name: string = 'EffectError';
  /** True if the service has refused the call permanently. The call ends with this error, and with a known outcome. */
  readonly isFinal: boolean;
  /** The pause before the next attempt, in place of the back-off. At most a day. */
  readonly retryAfterMs: number | undefined;

  constructor(
    message: string,
    options: { readonly isFinal?: boolean; readonly retryAfterMs?: number; readonly cause?: unknown } = {},
  ) {
    refuseUnknown('EffectError', options, ERROR_OPTIONS);
    super(message, options);
    this.isFinal = options.isFinal === true;
    this.retryAfterMs = options.retryAfterMs;
  }
}

const ERROR_OPTIONS: Known<NonNullable<ConstructorParameters<typeof EffectError>[1]>> = {
  isFinal: FLAG,
  // NaN is what `Number` makes of a header that is missing or has a date. It leaves the back-off in force.
  retryAfterMs: mustBe('a number', (given) => typeof given === 'number'),
  cause: ANY,
};

const MAX_TIMEOUT_MS = 3_600_000;
export const MAX_PAUSE_MS = 86_400_000;

const KEY_CHOICE =
  'Write `idempotencyKey: { from: (input) => … }` with a text that names the action, such as the number of an invoice. ' +
  "Or write `idempotencyKey: 'perCall'`: each call then has its own key, and may act again after a restore";
const NAMED_KEY = withFields({ from: FUNCTION, [REQUIRED]: ['from'] });
const PER_CALL = mustBe("{ from } or 'perCall'", (given) => given === 'perCall', KEY_CHOICE);

const FIELDS: Known<EffectDefinition<unknown, unknown, unknown>> = {
  name: TEXT,
  timeoutMs: NUMBER,
  concurrency: NUMBER,
  attempts: NUMBER,
  backoff: { firstMs: NUMBER, maxMs: NUMBER },
  stopMs: NUMBER,
  idempotencyKey: (given, name) => (isRecord(given) ? NAMED_KEY : PER_CALL)(given, name),
  identity: FUNCTION,
  run: FUNCTION,
  fake: withFields({ initial: ANY, receive: FUNCTION, [REQUIRED]: ['initial', 'receive'] }),
  [REQUIRED]: ['name', 'timeoutMs', 'run', 'fake'],
};

/**
 * Defines an effect: a call to an outside service that entities and workflows can make.
 *
 * @throws TypeError that says what is wrong with the definition.
 */
export function defineEffect<In, Out, Fake>(
  definition: EffectDefinition<In, Out, Fake>,
): Effect<In, Out, Fake> {
  const { kind: _, within: __, ...given } = { ...fieldsOf(definition) } as Effect<In, Out, Fake>;
  const problem = problemWithFields(given, FIELDS) ?? problemWithEffect(given);
  if (problem !== undefined) throw new TypeError(`defineEffect ${JSON.stringify(given.name)}: ${problem}`);
  const effect: Effect<In, Out, Fake> = {
    ...given,
    // A node of an earlier release would ignore the key. This mark makes it refuse the effect.
    ...(namesItsKey(given) && OF_THIS_RELEASE),
    kind: 'effect',
    within(ms) {
      if (!(ms >= 1 && ms <= Number.MAX_SAFE_INTEGER / 2))
        throw new Error(`within takes a finite time of 1 ms or more, but got ${ms}`);
      const limited: Effect<In, Out, Fake> = { ...effect, withinMs: Math.ceil(ms) };
      return limited;
    },
  };
  return effect;
}

export function namesItsKey({ idempotencyKey }: Partial<Pick<Effect<never>, 'idempotencyKey'>>): boolean {
  return typeof idempotencyKey === 'object';
}

function problemWithEffect<In, Out, Fake>({
  name,
  timeoutMs,
  fake,
  concurrency = 1,
  attempts = 1,
  backoff = {},
  stopMs = 0,
  idempotencyKey,
  identity,
}: EffectDefinition<In, Out, Fake>): string | undefined {
  const problem =
    problemWithCount('timeoutMs', timeoutMs, MAX_TIMEOUT_MS) ??
    problemWithCount('concurrency', concurrency, 100_000) ??
    problemWithCount('attempts', attempts, 1_000_000) ??
    problemWithCount('backoff.maxMs', backoff.maxMs ?? 1, MAX_PAUSE_MS) ??
    problemWithCount('backoff.firstMs', backoff.firstMs ?? 1, backoff.maxMs ?? MAX_PAUSE_MS);
  if (problem !== undefined) return problem;
  if (!Number.isInteger(stopMs) || stopMs < 0 || stopMs > timeoutMs)
    return `stopMs must be a whole number from 0 to timeoutMs, but is ${stopMs}`;
  if (!isDraftable(fake.initial)) return 'fake.initial must be a plain object, an array, a Map or a Set';
  if (idempotencyKey === undefined) return `"idempotencyKey" is missing. ${KEY_CHOICE}`;
  if (identity !== undefined && idempotencyKey !== 'perCall')
    return "identity and idempotencyKey.from exclude each other. Remove identity, or keep the keys that it gives with `idempotencyKey: 'perCall'`";
  return problemWithTypeName(name);
}

export function isEffect(value: unknown): value is Effect {
  return typeof value === 'object' && value !== null && 'kind' in value && value.kind === 'effect';
}
