/**
 * Calls the user's watcher (the object that `watch` returns) in one run. It validates the watcher's form and its results, and
 * counts the calls of each method.
 */

import { fieldsOf, hasEntries, problemWithFields } from '../../../core/machine/definition-fields.js';
import { knownByName } from '../../../core/machine/known-options.js';
import { isPromise } from '../../../core/machine/promise.js';
import type { Inspector } from '../../system/inspector.js';
import { callAuthored, inWords } from '../../world/authored.js';
import { PropertyBroken } from '../../world/state.js';
import type { HttpExchange } from './clients.js';
import type { DueChecks } from './due-checks.js';
import type { Fact } from './observed.js';
import type { Mail, ServiceRequest } from './outside-services.js';

export type { Fact };

/**
 * Checks the facts of one run. A method reports a broken property by returning a text such as `no update is lost: 3 was written twice`.
 * The part before the colon names the property. Any result but a text or nothing is an error, also `true` and `false`.
 * A refused request counts as tested if `exchanged` would reject each success by its status alone.
 */
export interface Watcher<Noted = Readonly<Record<string, unknown>>> {
  note?(fact: Fact<Noted>): string | undefined | void;
  /** A request of `httpClients` has got its answer, or has been given up. */
  exchanged?(exchange: HttpExchange): string | undefined | void;
  /** A `mailServer` has accepted a mail. Its sender may never learn of that. */
  mailReceived?(mail: Fact<Mail>): string | undefined | void;
  /** An `httpService` has carried out a request. Its sender may never learn of that. */
  requestReceived?(request: Fact<ServiceRequest>): string | undefined | void;
  /** A process has written a line to its standard output or error. */
  logLine?(line: Fact<{ readonly text: string }>): string | undefined | void;
  /** A process has ended: by itself, by a signal or by a power cut. */
  ended?(process: string): string | undefined | void;
  /** The faults have ended. It is called once, before the first step after that. Processes may still be restarting. */
  faultsEnded?(): string | undefined | void;
  /** Describes the work that is still to be done, or returns nothing. The run fails if work remains for long after the faults. */
  unfinished?(): string | undefined | void;
  atEnd?(): string | undefined | void;
}

export const WATCHER_METHODS = [
  ...['note', 'exchanged', 'mailReceived', 'requestReceived', 'logLine', 'ended', 'faultsEnded'],
  ...['unfinished', 'atEnd'],
] as const;
type Method = keyof Watcher;

const PARAMETERS: Partial<Record<Method, string>> = {
  note: 'fact',
  exchanged: 'exchange',
  mailReceived: 'mail',
  requestReceived: 'request',
  logLine: 'line',
};

const PLACES = {
  'Give it to defineProcesses': ['judge', 'sometimes', 'always', 'eventually'],
  'Give it to postgres(), or check it in `note`, `exchanged` or `atEnd`': ['never', 'observe'],
  'Check it in `note` or `exchanged`': ['invariants'],
};

/** A watcher keeps the data of its run in its fields. A function among them, or in a plain object there, may be a check. */
function problemWithWatcher(watcher: object): string | undefined {
  const isFunction = (value: unknown): boolean => typeof value === 'function';
  const isCode = (value: unknown): boolean =>
    isFunction(value) ||
    (hasEntries(value) && fieldsOf(value) === value && Object.values(value).some(isFunction));
  const code = Object.entries(fieldsOf(watcher)).filter(([, value]) => isCode(value));
  return problemWithFields(Object.fromEntries(code), knownByName(WATCHER_METHODS), PLACES);
}

export class Watching {
  readonly #watcher: Watcher;
  readonly #calls = new Map<Method, number>();

  /**
   * @param made the result of `watch`.
   * @param named gets the same events.
   * @throws TypeError when it is not a watcher, or has an unknown method.
   */
  constructor(
    made: unknown,
    readonly fail: (broken: PropertyBroken) => void,
    readonly inspector?: Inspector,
    readonly named?: DueChecks,
  ) {
    if (typeof made !== 'object' || made === null || Array.isArray(made) || isPromise(made))
      throw new TypeError(
        `\`watch\` returns ${isPromise(made) ? 'a promise' : inWords(made)}, but must return an object with methods, as in ` +
          '`watch: () => ({ note(fact) { … } })`. It cannot be `async`.',
      );
    this.#watcher = made;
    const problem = problemWithWatcher(made);
    if (problem !== undefined) throw new TypeError(`\`watch\`: ${problem}`);
    for (const method of WATCHER_METHODS)
      if ((this.#watcher[method] ?? undefined) !== undefined) this.#calls.set(method, 0);
  }

  has(method: Method): boolean {
    return this.#calls.has(method);
  }

  tell<Name extends Exclude<Method, 'unfinished'>>(
    method: Name,
    ...given: Parameters<Required<Watcher>[Name]>
  ): void {
    for (const each of this.named?.hear(method, given[0]) ?? []) this.fail(each);
    const broken = this.#call(method, given);
    if (broken === undefined) return;
    const [, property = broken, detail = broken] = /^([^:]+): *(.+)$/s.exec(broken) ?? [];
    this.inspector?.broke?.(property, Reflect.get(this.#watcher, method) as object);
    this.fail(new PropertyBroken(property, detail));
  }

  /** @throws PropertyBroken when the method throws, or returns another value than a text. */
  unfinished(): string | undefined {
    return this.#call('unfinished', []);
  }

  /** How often each check was called. A method of the watcher has the name `watch.METHOD`. */
  judged(): Readonly<Record<string, number>> {
    const own = [...this.#calls].map(([method, calls]) => [`watch.${method}`, calls] as const);
    return { ...Object.fromEntries(own), ...this.named?.judged() };
  }

  #call(method: Method, given: readonly unknown[]): string | undefined {
    const calls = this.#calls.get(method);
    if (calls === undefined) return undefined;
    this.#calls.set(method, calls + 1);
    const what = `watch.${method}`;
    const watcher = this.#watcher as Readonly<Record<Method, (...given: readonly unknown[]) => unknown>>;
    this.inspector?.see(
      { name: what, parameters: [PARAMETERS[method] ?? ''], reportsByText: true },
      watcher[method],
      given,
    );
    const result = callAuthored(what, () => watcher[method](...given)) ?? undefined;
    if (result === undefined || typeof result === 'string') return result;
    const wanted = `a text that says what is ${method === 'unfinished' ? 'still to be done' : 'wrong'}, or nothing`;
    throw new PropertyBroken(
      `${what} returns a text or nothing`,
      `${what} returns ${inWords(result instanceof Error ? String(result) : result)}, but must return ${wanted}. ` +
        "Write `{ if (…) return 'NAME: details'; }`, and put braces around a body that only collects" +
        (result === false ? '. If `false` means that your check has failed, this run shows the bug' : ''),
    );
  }
}
