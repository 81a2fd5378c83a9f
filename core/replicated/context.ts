/** The last argument of `apply`. It has the names and rules of an entity's context. */

import { readValue } from '../data/tagged-json.js';
import type { Caller } from '../machine/caller.js';
import {
  checkDate,
  checkDelay,
  checkNoOptions,
  checkThen,
  checkTimerName,
} from '../machine/context-arguments.js';
import { isEffect, type AnyEffect } from '../machine/effect.js';
import { namedKey } from '../machine/named-key.js';
import type { Target, Then } from '../machine/target.js';
import { EMPTY_AGENDA, newTimer, nextCallId, withAsk, type Agenda, type Ask, type Timer } from './agenda.js';
import { encodeWithin, MAX_ASK_BYTES, MAX_REPLY_BYTES, NotStorable } from './limits.js';

/** The last argument of `apply`. What it is asked to do is committed with the new state. Pass it on whole: a spread copies only `now`. */
export interface CommandContext<Command = unknown> {
  /** Sets a timer: `apply` gets the command once, when the cluster has had a leader for `ms` milliseconds. It replaces a timer of that name. */
  after(this: void, ms: number, command: Command, name?: string): void;
  /** Like `after`, for a time in milliseconds since 1970. */
  at(this: void, time: number, command: Command, name?: string): void;
  /** Removes the timer of that name, if there is one. */
  cancel(this: void, name: string): void;
  /** Runs one of `effects`, and ignores its result. */
  send<In>(this: void, effect: Target<In, unknown>, input: NoInfer<In>): void;
  /** Like `send`, but `apply` later gets the command `{ ...then, result }`. */
  call<In, Out>(
    this: void,
    effect: Target<In, Out>,
    input: NoInfer<In>,
    then: Then<Command, NoInfer<Out>>,
  ): void;
  /** Milliseconds since 1970, as the clocks of a majority had reached them. Only `wavetank reset-clock` takes it back. */
  readonly now: number;
  /** Who has made the command: `self` for a timer or the result of a call. A node always gives it. */
  readonly origin?: 'client' | 'self';
  /** The sender of the command. Undefined for timers and results, and without an access file. */
  readonly caller?: Caller | undefined;
}

export interface Surroundings {
  readonly now: number;
  /** The command is of a timer or a result, which the schema does not check. */
  readonly isOwn?: boolean;
  /** Encoded. */
  readonly caller?: string | undefined;
  /** Absent for an entry in the format of release 0.5.0. */
  readonly leader?:
    | {
        readonly agenda: Agenda;
        readonly clockMs: number;
        /** Begins the keys of effects. No other term has it, in any cluster. */
        readonly name: string;
      }
    | undefined;
}

/** What one call of `apply` has done with its context so far. */
export interface Asked {
  readonly asks: Ask[];
  /** The size of `asks`, and of those that were refused for it. */
  bytes: number;
  agenda: Agenda;
  readsCaller: boolean;
}

export function openContext(
  { version, effects }: { readonly version: number; readonly effects: readonly AnyEffect[] },
  { now, caller, leader, isOwn = false }: Surroundings,
): { readonly context: CommandContext; readonly asked: Asked } {
  const { clockMs = 0, name: keyPrefix = '' } = leader ?? {};
  const asked: Asked = { asks: [], bytes: 0, agenda: leader?.agenda ?? EMPTY_AGENDA, readsCaller: false };

  function ask(what: Ask): void {
    // An entry of release 0.5.0 had no agenda. `apply` may have caught this error, so its text stays.
    if (leader === undefined)
      throw new Error('timers and effects need a finalized upgrade: run `wavetank upgrade finalize`');
    asked.bytes += JSON.stringify(what).length;
    checkAsked(asked);
    asked.asks.push(what);
    asked.agenda = withAsk(asked.agenda, what);
  }

  function setTimer(times: Pick<Timer, 'now' | 'clockMs' | 'setAt'>, later: unknown, name?: string): void {
    if (name !== undefined) checkTimerName(name);
    const command = encode(later, 'the command of a timer');
    ask(newTimer(asked.agenda, { ...times, command, version, ...(name && { name }) }));
  }

  function after(ms: number, later: unknown, name?: string): void {
    checkDelay(ms);
    setTimer({ now: now + Math.ceil(ms), clockMs: clockMs + Math.ceil(ms) }, later, name);
  }

  function at(time: number, later: unknown, name?: string): void {
    checkDate(time);
    setTimer({ now: Math.max(now, Math.ceil(time)), setAt: now }, later, name);
  }

  function cancel(name: string): void {
    checkTimerName(name);
    ask({ type: 'Cancel', name });
  }

  function post(effect: unknown, input: unknown, command?: string): void {
    if (!isEffect(effect)) throw new TypeError('send and call take what defineEffect gave');
    const { name: to, withinMs } = effect;
    if (!effects.some(({ name }) => name === to))
      throw new TypeError(`the effect "${to}" is not in \`effects\` of the definition: add it there`);
    ask({
      type: 'Call',
      id: nextCallId(asked.agenda),
      to,
      key: namedKey(effect, input) ?? `${keyPrefix}-${asked.agenda.asked}`,
      input: encode(input, `the input of "${to}"`),
      version,
      ...(command && { command }),
      ...(withinMs && { deadline: now + withinMs }),
    });
  }

  function call(effect: unknown, input: unknown, then: unknown, extra?: unknown): void {
    checkThen(then);
    checkNoOptions('call', extra);
    post(effect, input, encode(then, 'the command for the result'));
  }

  function getCaller(): unknown {
    asked.readsCaller = true;
    return caller && readValue(caller);
  }

  function send(effect: unknown, input: unknown, extra?: unknown): void {
    checkNoOptions('send', extra);
    post(effect, input);
  }

  // Under an entry of release 0.5.0, `apply` may have stored, cloned or compared its context. So that lists only `now`.
  const context = { now } as CommandContext;
  Object.defineProperty(context, ADDED, { value: { after, at, cancel, send, call, getCaller, isOwn } });
  for (const [name, accessor] of ACCESSORS) Object.defineProperty(context, name, accessor);
  return { context, asked };
}

/** `apply` may catch the error, so it is checked again afterwards. @throws NotStorable */
export function checkAsked({ bytes }: Asked): void {
  if (bytes <= MAX_ASK_BYTES) return;
  throw new NotStorable(
    `the timers and calls of the command have at least ${bytes} bytes, and the limit is ${MAX_ASK_BYTES}: set fewer at once`,
    true,
  );
}

const ADDED = Symbol('added fields');
const FUNCTIONS = ['after', 'at', 'cancel', 'send', 'call'] as const;
type AddedFields = Readonly<
  Record<(typeof FUNCTIONS)[number] | 'getCaller', () => unknown> & { isOwn: boolean }
>;

/** All contexts share these. With accessors of its own, V8 would keep each context until the next full collection. */
const ACCESSORS = [
  ...FUNCTIONS.map((name) => hidden(name, (added) => added[name])),
  hidden('caller', (added) => added.getCaller()),
  hidden('origin', (added) => (added.isOwn ? 'self' : 'client')),
];

/** A field that is not listed. If the user's code assigns to its name, that makes an ordinary field. */
function hidden(name: string, read: (added: AddedFields) => unknown): readonly [string, PropertyDescriptor] {
  const accessor = {
    configurable: true,
    get(this: { readonly [ADDED]: AddedFields }): unknown {
      return read(this[ADDED]);
    },
    set(this: object, value: unknown): void {
      Object.defineProperty(this, name, { value, configurable: true, enumerable: true, writable: true });
    },
  };
  return [name, accessor];
}

function encode(value: unknown, name: string): string {
  return encodeWithin(value, name, MAX_REPLY_BYTES, 'keep the data in the state, and give its id');
}
