/** Scripts run on the nodes, each as one transaction. */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import { ScriptCode } from '../../../core/script/effects.js';
import type { TransactionPriority } from '../../../core/transactions/calls.js';
import { blake3, bytesToHex } from '../../adapter/libraries/blake3.js';
import type { CallOptions } from '../../service/client/call-options.js';
import { WavetankError, type WavetankErrorCode } from '../../service/client/error.js';
import type { ClientPort, RunScriptRequest, Settled } from './port.js';
import { describeAsk, unexpectedAnswer } from './request.js';
import { persist } from './retry-policy.js';
import { textOf } from './values.js';
import { isUnknownOutcome } from '../../../core/operations/unknown-outcome.js';

/** Values by name, with or without the `@`. In the script they are text. A `null` counts as not given. */
export type ScriptParameters = Readonly<Record<string, string | number | bigint | boolean | null>>;

/** The options of `script.run`. */
export interface RunOptions extends CallOptions {
  /** Default `normal`. */
  readonly priority?: TransactionPriority;
}

/** The outcome of a script that has succeeded. */
export type ScriptOutcomeName = 'set' | 'notSet' | 'extended' | 'got' | 'deleted' | 'exists' | 'doesNotExist';

/** One value in the result of a script. */
export interface ScriptEntry {
  /** Absent for a value that the script computed. */
  readonly key?: string;
  /** Undefined if the entry has no value. */
  readonly value: Uint8Array | undefined;
  /** -1 for a value that the script computed. */
  readonly revision: number;
  readonly expires?: Timestamp;
  readonly lastModified?: Timestamp;
}

/** The result of `script.run`. */
export interface ScriptResult {
  /** The outcome of the last statement that has one. */
  readonly outcome: ScriptOutcomeName;
  readonly entries: readonly ScriptEntry[];
  /** The first entry as text; undefined where there is none, or no value in it. @throws TypeError for bytes that are no UTF-8 */
  text(): string | undefined;
  /** All entries as text. @throws TypeError for bytes that are no UTF-8 */
  texts(): readonly (string | undefined)[];
}

/** A script that can be run many times. Each run is one transaction. */
export interface Script {
  readonly source: string;
  /** The key under which nodes cache the parsed script: the BLAKE3 hash of its source in UTF-8, in lower-case hex. */
  readonly hash: string;
  /**
   * Runs the script once. If its answer is lost, it is not retried, because it could then run twice: the error says that the
   * outcome is unknown.
   *
   * @throws WavetankError with `errored` and the reason if the script is invalid or throws, and with `aborted` if it was rolled
   * back or conflicted with another transaction. The script had no effect, unless the error has `isOutcomeUnknown`.
   */
  run(parameters?: ScriptParameters, options?: RunOptions): Promise<ScriptResult>;
}

/**
 * The client's method for scripts.
 *
 * @example
 * ```ts
 * const take = client.script(`
 *   let stock = get @item
 *   if to_int(stock) < to_int(@count) then
 *     throw "short"
 *   end
 *   let left = to_int(stock) - to_int(@count)
 *   set @item left
 *   return left
 * `);
 * await client.keys.set('stock/7', '5');
 * const taken = await take.run({ item: 'stock/7', count: 3 });
 * console.log(taken.outcome, taken.text()); //=> got 2
 * ```
 */
export interface Scripts {
  /** Prepares a script. Nothing is sent before it runs. */
  script(source: string): Script;
}

export function createScripts(port: ClientPort, timeoutMs: number): Scripts {
  return {
    script(source) {
      const bytes = new TextEncoder().encode(source);
      const hash = bytesToHex(blake3(bytes));
      return {
        source,
        hash,
        async run(parameters = {}, options = {}) {
          const { priority = 'normal' } = options;
          const ask: RunScriptRequest = {
            type: 'RunScript',
            script: bytes,
            hash,
            parameters: Object.entries(parameters).map(([name, value]) => ({
              name: name.startsWith('@') ? name : `@${name}`,
              value: value === null ? null : String(value),
            })),
            priority,
          };
          return resultOf(ask, await persist(port, ask, { timeoutMs, ...options, mayRepeat: false }));
        },
      };
    },
  };
}

const OUTCOMES: Readonly<Record<number, ScriptOutcomeName>> = {
  [ScriptCode.set]: 'set',
  [ScriptCode.notSet]: 'notSet',
  [ScriptCode.extended]: 'extended',
  [ScriptCode.got]: 'got',
  [ScriptCode.deleted]: 'deleted',
  [ScriptCode.exists]: 'exists',
  [ScriptCode.doesNotExist]: 'doesNotExist',
};

const FAILURES: Readonly<Record<number, readonly [WavetankErrorCode, string]>> = {
  [ScriptCode.errored]: ['errored', 'the script failed'],
  [ScriptCode.invalidInput]: ['invalidInput', 'the input is not valid'],
  [ScriptCode.aborted]: ['aborted', 'the script was aborted'],
  [ScriptCode.admissionRefused]: ['admissionRefused', 'too many are under way'],
};

function resultOf(ask: RunScriptRequest, settled: Settled<RunScriptRequest>): ScriptResult {
  const { code, entries: told, reason } = settled.answer;
  const outcome = OUTCOMES[code];
  if (outcome === undefined) {
    const failed = FAILURES[code];
    if (failed === undefined) throw unexpectedAnswer(ask, settled);
    const { attempts, endpoint } = settled;
    throw new WavetankError({
      operation: describeAsk(ask),
      code: failed[0],
      reason: reason ?? failed[1],
      attempts,
      endpoint,
      isOutcomeUnknown: isUnknownOutcome(settled.answer),
    });
  }
  const entries = told.map(({ value, ...rest }) => ({ ...rest, value }));
  const texts = (): readonly (string | undefined)[] =>
    entries.map(({ value }) => (value === undefined ? undefined : (textOf(value) ?? undefined)));
  return { outcome, entries, text: () => texts()[0], texts };
}
