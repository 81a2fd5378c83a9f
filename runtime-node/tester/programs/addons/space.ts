/**
 * The address space of one addon and its libraries in one simulated process. Its memory and its threads end with the process.
 *
 * When the addon calls a simulated function of the C library or of Node, a `Handler` runs in its place. If the handler ends the
 * process, the call does not return, and none of the addon's code runs again.
 */

import { constants } from 'node:os';
import { FileFailure } from '../kernel/files/inode.js';
import type { Process } from '../node/process.js';
import { ownFault } from '../own-fault.js';
import {
  callRecord,
  ERROR,
  FORWARD,
  native,
  readText,
  RESULT,
  WHICH,
  WORD,
  writeBytes,
  type Bridge,
} from './native.js';

export type Errno = keyof typeof constants.errno;

/** A handler's answer. A number is the call's result, and no value means 0. */
export type Answer =
  | number
  | void
  | { readonly type: 'Failure'; readonly code: Errno }
  /** The call returns 0, and a handle for `value` is written to the address `at`. */
  | { readonly type: 'Value'; readonly at: number; readonly value: unknown }
  /** The call is forwarded to the real function, with some arguments replaced. */
  | { readonly type: 'Forward'; readonly to: number; readonly changes: ReadonlyMap<number, number> };

/** A letter for each argument: `i` is an int, `w` a long or an address, `s` a string, and `_` is left out. */
type Arguments<Letters> = Letters extends `${infer First}${infer Rest}`
  ? [...(First extends '_' ? [] : [First extends 's' ? string : number]), ...Arguments<Rest>]
  : [];

export type Handler = (space: Space) => Answer;
export type Handlers = Readonly<Record<string, Handler>>;

export function handler<const Letters extends string>(
  letters: Letters,
  answer: (space: Space, ...args: Arguments<Letters>) => Answer,
): Handler {
  return (space) => {
    const args: (number | string)[] = [];
    for (let i = 0; i < letters.length; i += 1) {
      if (letters[i] === 'i') args.push(callRecord().getInt32(WORD * i, true));
      else if (letters[i] !== '_') args.push(letters[i] === 's' ? readText(wordAt(i)) : wordAt(i));
    }
    return answer(space, ...(args as Arguments<Letters>));
  };
}

/** The same handler for each of the names. */
export const each = (names: string, answer: Handler): Handlers =>
  Object.fromEntries(names.split(/\s+/).map((name) => [name, answer]));
export const failure = (code: Errno): Answer => ({ type: 'Failure', code });
export const valueFor = (at: number, value: unknown): Answer => (at === 0 ? 0 : { type: 'Value', at, value });

function wordAt(place: number): number {
  const record = callRecord();
  return record.getInt32(WORD * place + 4, true) * 2 ** 32 + record.getUint32(WORD * place, true);
}

function setWord(place: number, word: number): void {
  callRecord().setBigInt64(WORD * place, BigInt(word), true);
}

export function reply(result: number, error = 0, forward = 0): void {
  setWord(RESULT, result);
  setWord(ERROR, error);
  setWord(FORWARD, forward);
}

/** The advice for a user whose addon cannot run. */
export const replaceRemedy = (owner = 'PACKAGE'): string =>
  `Put a package in JavaScript or WebAssembly, or a file of yours, in its place: program(FILE, { replace: { '${owner}': './stand-in.js' } })`;

export interface SpaceSettings {
  /** Such as `the native addon fast.node of fast`. */
  readonly name: string;
  /** The package of the addon. */
  readonly owner: string | undefined;
  /** The base address of its memory. */
  readonly base: number;
  readonly size: number;
  /** Returns the handler for the `which` of a call. */
  readonly handlerOf: (which: number) => Handler;
}

export class Space {
  /** The address of the `Space` struct in C. */
  readonly address: number;
  /** Set before the first function of Node-API is called. */
  guest!: Bridge;
  /** Callbacks that run at the end of the process. */
  readonly cleanups: (() => void)[] = [];
  /** The errors that callbacks of V8 will throw when they return, innermost last. */
  readonly thrown: unknown[] = [];
  readonly #locals = new Map<unknown, unknown>();

  constructor(
    readonly process: Process,
    readonly settings: SpaceSettings,
  ) {
    this.address = native('space_open', () => this.answer(), settings.base, settings.size);
    process.cleanups.add(() =>
      process.mainThread.afterTurn(() => {
        for (const cleanup of this.cleanups) cleanup();
        native('space_close', this.address);
      }),
    );
  }

  /** State that belongs to this address space. `make` creates it at the first call, and is also its key. */
  local<Value>(make: (space: Space) => Value): Value {
    if (!this.#locals.has(make)) this.#locals.set(make, make(this));
    return this.#locals.get(make) as Value;
  }

  /** Calls a function of the addon on the main thread. */
  enter(address: number, ...args: unknown[]): number {
    return this.guest.enter(this.address, address, ...args);
  }

  /** Copies the bytes to the addon's heap, and returns their address. */
  keep(bytes: ArrayBufferView): number {
    const address = native('space_allocate', this.address, bytes.byteLength);
    writeBytes(address, bytes);
    return address;
  }

  refuse(call: string): never {
    const { name, owner } = this.settings;
    return this.process.refuse(`the use of ${call} by ${name}`, replaceRemedy(owner));
  }

  /** Answers the present call. @throws when the process has ended. */
  answer(): readonly [number, unknown] | undefined {
    try {
      const answer = this.#handle();
      if (typeof answer !== 'object') reply(answer ?? 0);
      else if (answer.type === 'Failure') reply(-1, constants.errno[answer.code]);
      else if (answer.type === 'Forward') {
        for (const [place, word] of answer.changes) setWord(place, word);
        reply(0, 0, answer.to);
      } else {
        reply(0);
        setWord(WHICH, 0);
        return [answer.at, answer.value];
      }
      setWord(WHICH, 1);
      return undefined;
    } catch (error) {
      native('space_stop', this.address);
      if (this.process.end !== undefined) throw error;
      // A RangeError is no bug of the simulator: the stack has overflowed, or the addon has passed an impossible size.
      if (error instanceof RangeError) this.refuse(`a call that ends in "${error.message}"`);
      return ownFault(`It has failed to answer a call of ${this.settings.name}`, error);
    }
  }

  #handle(): Answer {
    try {
      return this.settings.handlerOf(wordAt(WHICH))(this);
    } catch (error) {
      if (error instanceof FileFailure) return failure(error.code as Errno);
      throw error;
    }
  }
}
