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

/** For a command whose further arguments the model lacks. */
export function noOptions(name: string, options: readonly string[]): void {
  if (options.length > 0) throw new NotModelled(`"${options.join(' ')}" in ${name}`);
}
