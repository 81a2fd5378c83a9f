/** The arguments of Redis commands. */

import { NotModelled, Refusal, type Reply } from './protocol.js';

/** `arity` is the number of arguments after the name, or comes from `atLeast`. */
export type Command = readonly [arity: number, run: (...args: string[]) => Reply];
export type Commands = Readonly<Record<string, Command>>;

export function wrongCount(name: string): Refusal {
  return new Refusal(`ERR wrong number of arguments for '${name}' command`);
}

/** @throws NotModelled for an unknown name, and Refusal for a wrong number of arguments. */
export function prepare(commands: Commands, [word = '', ...args]: readonly string[]): () => Reply {
  const name = word.toLowerCase();
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (command === undefined)
    throw new NotModelled(`the command "${word}" (it has ${Object.keys(commands).sort().join(' ')})`);
  const [arity, run] = command;
  if (arity >= 0 ? args.length !== arity : args.length < ~arity) throw wrongCount(name);
  return () => run(...args);
}

/** The arity of a command with `least` arguments or more. */
export function atLeast(least: number): number {
  return ~least;
}

export function isInt64(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

export function bigInteger(text: string, problem = 'value is not an integer or out of range'): bigint {
  if (!/^(0|-?[1-9]\d*)$/.test(text) || !isInt64(BigInt(text))) throw new Refusal(`ERR ${problem}`);
  return BigInt(text);
}

export function integer(text: string): number {
  return Number(bigInteger(text));
}

export function sum(value: bigint, by: bigint): bigint {
  if (!isInt64(value + by)) throw new Refusal('ERR increment or decrement would overflow');
  return value + by;
}

export function double(text: string, problem = 'value is not a valid float'): number {
  const value = Number(text.replace(/^([+-]?)inf(inity)?$/i, '$1Infinity'));
  if (!/^\S+$/.test(text) || Number.isNaN(value)) throw new Refusal(`ERR ${problem}`);
  return value;
}

export function pairs(words: readonly string[], refusal: () => Refusal): readonly [string, string][] {
  if (words.length % 2 === 1) throw refusal();
  return words.flatMap((word, i): [string, string][] => (i % 2 === 0 ? [[word, words[i + 1] ?? '']] : []));
}

/** Fails the run if a command has further arguments, which the model does not support. */
export function noOptions(name: string, options: readonly string[]): void {
  if (options.length > 0) throw new NotModelled(`"${options.join(' ')}" in ${name}`);
}

export const syntaxError = (): Refusal => new Refusal('ERR syntax error');

export function natural(text: string): number {
  if (integer(text) < 0) throw new Refusal('ERR value is out of range, must be positive');
  return integer(text);
}

/** The only further argument of a command, if it has one. */
export function optional<Value>(words: readonly string[], parse: (word: string) => Value): Value | undefined {
  if (words.length > 1) throw syntaxError();
  return words[0] === undefined ? undefined : parse(words[0]);
}

/** Whether a word is the first of two choices. */
export function isFirstOf(word: string, ...choices: [string, string]): boolean {
  if (!choices.includes(word.toUpperCase())) throw syntaxError();
  return word.toUpperCase() === choices[0];
}

type Options<Name extends string> = Partial<Record<Name, readonly [string, string]>>;

/** Takes options from the front of `words`. `counts` says how many values each has, at most two. */
export function takeOptions<Name extends string>(
  words: string[],
  counts: Readonly<Record<Name, number>>,
): Options<Name> {
  const options: Options<Name> = {};
  for (let name: Name; (name = words[0]?.toUpperCase() as Name) in counts;) {
    if (words.length <= counts[name]) throw syntaxError();
    const [, first = '', second = ''] = words.splice(0, 1 + counts[name]);
    options[name] = [first, second];
  }
  return options;
}

/** Like `takeOptions`, but no other words may follow. */
export function optionsOf<Name extends string>(
  words: string[],
  counts: Readonly<Record<Name, number>>,
): Options<Name> {
  const options = takeOptions(words, counts);
  if (words.length > 0) throw syntaxError();
  return options;
}

/** Takes a number of keys, and the keys. */
export function takeKeys(words: string[]): string[] {
  const count = integer(words.shift() ?? '');
  if (count < 1 || count > words.length) throw syntaxError();
  return words.splice(0, count);
}

export function timeoutMs(seconds = ''): number {
  const value = double(seconds, 'timeout is not a float or out of range');
  if (value < 0) throw new Refusal('ERR timeout is negative');
  return Math.ceil(1_000 * value);
}

/** Converts a Redis range to the arguments of `slice`. Both ends are inclusive, and a negative index counts from the end. */
export function indexRange(first: string, last: string): readonly [number, number | undefined] {
  return [integer(first), integer(last) === -1 ? undefined : integer(last) + 1];
}

/** Redis adds with more bits than a double has, so 0.1 and 0.2 give 0.3. */
export function floatSum(value: number, by: number): string {
  if (!Number.isFinite(value + by)) throw new Refusal('ERR increment would produce NaN or Infinity');
  const written = (number: number, digits = 17): string =>
    number.toLocaleString('en', { useGrouping: false, maximumFractionDigits: digits });
  return written(
    value + by,
    Math.max(...[value, by].map((each) => written(each).split('.')[1]?.length ?? 0)),
  );
}

/** A command whose first argument names a subcommand. */
export function withActions(name: string, actions: Commands): Command {
  const named = Object.fromEntries(
    Object.entries(actions).map(([action, command]) => [`${name}|${action}`, command]),
  );
  return [atLeast(1), (action, ...args) => prepare(named, [`${name}|${action}`, ...args])()];
}
