/**
 * The mapping that all built-in workloads share: the user's functions that turn operations into requests, and answers into
 * results. The checkers read a history through these functions. A mistake in them is reported as such, and not as a bug of the
 * system.
 */

import type { Operation } from '../../check/linearizability/history.js';
import { callAuthored, inWords } from '../../world/authored.js';
import { PropertyBroken } from '../../world/state.js';
import type { ClientContext, ClientOptions, Workload } from '../workload.js';

/** `ok`: the operation took effect. `failed`: it did not and never will. `unknown`: it may, now or later. */
export type Outcome = 'ok' | 'failed' | 'unknown';

/** The options of every ready workload. */
export interface Mapping<Request, Answer> extends Omit<ClientOptions<Request, Answer>, 'settles'> {
  /** Classifies an answer. By default every answer is `ok`. */
  readonly outcome?: (answer: Answer) => Outcome;
}

/** The fields that every updating operation passes to the function that makes its request. */
export interface Update {
  /** Unique in the run, and the same when the request is sent again. */
  readonly id: string;
  /** How many nodes there are. */
  readonly nodes: number;
}

/** An operation of the history, read through the mapping. */
export interface Call<Input, Result = unknown> {
  readonly operation: Operation<Input, unknown>;
  readonly input: Input;
  readonly outcome: Outcome;
  readonly invokedAt: number;
  /** Infinite if the outcome is unknown. */
  readonly answeredAt: number;
  /** Undefined unless the outcome is `ok` and the operation has a result. */
  readonly result: Result | undefined;
}

/** The type that a result must have: its description for error messages, and a test for it. */
export interface Expected {
  readonly words: string;
  readonly accepts: (result: unknown) => boolean;
}

export const BOOLEAN: Expected = { words: 'true or false', accepts: (result) => typeof result === 'boolean' };
export const NUMBERS: Expected = {
  words: 'an array of numbers',
  accepts: (result) => Array.isArray(result) && result.every((value) => typeof value === 'number'),
};

/** The rules for one type of operation of a workload, such as `read`. */
interface Kind {
  /** Whether the user may leave out the function for this request. Clients then never make this operation. */
  readonly isOptional?: boolean;
  readonly result?: Expected;
  readonly resultIsOptional?: boolean;
}

interface Options<Request, Answer> extends Mapping<Request, Answer> {
  readonly requests: object;
  readonly results?: object;
}

/** The user's mapping functions after validation, wrapped for the clients and the checker. */
export interface Mapped<Request, Answer, Input> {
  /** The parts of a workload that follow from the mapping alone. */
  readonly client: ClientOptions<Request, Answer> &
    Pick<Workload<unknown, Request, Answer, Input>, 'toRequest' | 'isProgress'>;
  readonly read: <Result>(history: readonly Operation<Input, Answer>[]) => readonly Call<Input, Result>[];
}

const MAPPING = 'the workload can read every answer';
const SHARED = ['requests', 'results', 'outcome', 'workload', 'mayAskAgain', 'accepts', 'node', 'redirect'];

/**
 * Validates the options of a built-in workload, and wraps the user's mapping functions.
 *
 * @param own the names of the options that only this workload has.
 * @throws Error if a function is missing or an option is unknown.
 */
export function mappingOf<Request, Answer, Input extends { readonly type: string }>(
  name: string,
  options: Options<Request, Answer>,
  kinds: Readonly<Record<Input['type'], Kind>>,
  own: readonly string[] = [],
): Mapped<Request, Answer, Input> {
  const where = `workloads.${name}`;
  checkOptions(where, options, kinds, own);
  const requests = options.requests as Record<string, (input: Input) => Request>;
  const results = (options.results ?? {}) as Record<string, ((answer: Answer) => unknown) | undefined>;

  const saidBy = (answer: Answer): Outcome => {
    if (callAuthored(`redirect of ${where}`, () => options.redirect?.(answer), MAPPING) !== undefined)
      return 'failed';
    if (options.outcome === undefined) return 'ok';
    const outcome: unknown = callAuthored(`outcome of ${where}`, () => options.outcome?.(answer), MAPPING);
    if (outcome === 'ok' || outcome === 'failed' || outcome === 'unknown') return outcome;
    throw new PropertyBroken(
      MAPPING,
      `outcome of ${where} returns ${inWords(outcome)} for the answer ${inWords(answer)}. ` +
        "It must return 'ok', 'failed' or 'unknown'.",
    );
  };
  const outcomeOf = ({ output }: Operation<Input, Answer>): Outcome => {
    if (output === undefined) return 'unknown';
    const outcome = saidBy(output);
    // If clients retry, `failed` covers only the last attempt. An earlier attempt may still take effect, so the outcome is
    // unknown.
    return outcome === 'failed' && options.mayAskAgain === true ? 'unknown' : outcome;
  };
  const resultOf = (type: Input['type'], answer: Answer): unknown => {
    const [map, expected] = [results[type], kinds[type].result];
    if (map === undefined || expected === undefined) return undefined;
    const result = callAuthored(`results.${type} of ${where}`, () => map(answer), MAPPING);
    if (expected.accepts(result)) return result;
    throw wrongResult(`results.${type} of ${where}`, result, answer, expected.words);
  };
  const shared = Object.entries(options).filter(
    ([option]) => SHARED.indexOf(option) > SHARED.indexOf('outcome'),
  );
  return {
    client: {
      ...(Object.fromEntries(shared) as ClientOptions<Request, Answer>),
      settles: (answer) => saidBy(answer) !== 'unknown',
      isProgress: (answer, { type }) => type !== 'read' && saidBy(answer) === 'ok',
      toRequest: (input) => (requests[input.type] as (input: Input) => Request)(input),
    },
    read: <Result>(history: readonly Operation<Input, Answer>[]) =>
      history.map((operation): Call<Input, Result> => {
        const { input, invokedAt, answeredAt = Infinity, output } = operation;
        const outcome = outcomeOf(operation);
        const result = outcome === 'ok' ? (resultOf(input.type, output as Answer) as Result) : undefined;
        return {
          operation,
          input,
          outcome,
          invokedAt,
          answeredAt: outcome === 'unknown' ? Infinity : answeredAt,
          result,
        };
      }),
  };
}

export function wrongResult(
  what: string,
  result: unknown,
  answer: unknown,
  expected: string,
): PropertyBroken {
  return new PropertyBroken(
    MAPPING,
    `${what} returns ${inWords(result)} for the answer ${inWords(answer)}. It must return ${expected}. ` +
      "If this answer is an error, let `outcome` return 'failed' or 'unknown' for it.",
  );
}

function checkOptions(
  where: string,
  options: unknown,
  kinds: Readonly<Record<string, Kind>>,
  own: readonly string[],
): void {
  const fieldsOf = (value: unknown, what: string, known: readonly string[]): Record<string, unknown> => {
    if (typeof value !== 'object' || value === null)
      throw new Error(`${what} must be an object with some of ${known.join(', ')}; it is ${inWords(value)}.`);
    const strange = Object.keys(value).find((field) => !known.includes(field));
    if (strange !== undefined) throw new Error(`${what} cannot have "${strange}". Use ${known.join(', ')}.`);
    return value as Record<string, unknown>;
  };
  const all = fieldsOf(options, `The argument of ${where}`, [...SHARED, ...own]);
  const types = Object.keys(kinds);
  const requests = fieldsOf(all['requests'], `requests of ${where}`, types);
  const withResult = types.filter((type) => kinds[type]?.result !== undefined);
  const results = fieldsOf(all['results'] ?? {}, `results of ${where}`, withResult);
  for (const [type, { isOptional = false, result, resultIsOptional = false }] of Object.entries(kinds)) {
    if (isOptional && requests[type] === undefined) continue;
    if (typeof requests[type] !== 'function')
      throw new Error(`${where} needs requests.${type}: a function from the operation to your request.`);
    if (result === undefined || (resultIsOptional && results[type] === undefined)) continue;
    if (typeof results[type] !== 'function')
      throw new Error(`${where} needs results.${type}: a function from your answer to ${result.words}.`);
  }
}

/** @throws Error unless the option is one of `choices`. */
export function choiceOf<Choice extends string>(
  what: string,
  given: Choice,
  choices: readonly Choice[],
): Choice {
  if (choices.includes(given)) return given;
  throw new Error(`${what} is ${inWords(given)}. Choose one of ${choices.join(', ')}.`);
}

/** The key names `k1`, `k2` … up to `count`. */
export function keysOf(name: string, count: number): readonly string[] {
  if (!Number.isInteger(count) || count < 1 || count > 1_000)
    throw new Error(`keys of workloads.${name} is ${inWords(count)}. Give a whole number from 1 to 1000.`);
  return Array.from({ length: count }, (_, i) => `k${i + 1}`);
}

type Asking = Pick<ClientContext<unknown, unknown, unknown>, 'client' | 'number' | 'nodes'>;

export function updateOf({ client, number, nodes }: Asking): Update {
  return { id: `${client}:${number}`, nodes };
}

/**
 * A positive number that no other operation has, such as 2007 for the 7th operation of client 2. If either number is 1,000 or
 * more, Cantor's pairing function is used.
 */
export function uniqueValueOf({ client, number }: Asking): number {
  if (client < 1_000 && number < 1_000) return 1_000 * client + number;
  return 1_000_000 + ((client + number) * (client + number + 1)) / 2 + number;
}
