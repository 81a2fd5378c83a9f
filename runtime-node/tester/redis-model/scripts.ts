/** The commands of the model of Redis for Lua scripts. */

import { createHash } from 'node:crypto';
import { atLeast, integer, withActions, type Commands } from './arguments.js';
import { context, inDatabase } from './keyspace.js';
import { Interpreter } from './lua/interpreter.js';
import { BIT, CJSON } from './lua/libraries.js';
import { format, numberOf, stringOf } from './lua/numbers.js';
import {
  fieldTable,
  listTable,
  replyOfValue,
  valueOfReply,
  wordOf,
  type Native,
  type Value,
} from './lua/values.js';
import { NotModelled, OK, Refusal, replyOf, type Reply } from './protocol.js';
import { VERSION } from './sessions.js';

/** Matches comments and strings, and captures the operators that only later versions of Lua have. */
const NEWER_SYNTAX =
  /(?:--)?\[(=*)\[[^]*?\]\1\]|--.*|"(?:\\[^]|[^"\\])*"|'(?:\\[^]|[^'\\])*'|(\/\/|::|<<|>>|[&|]|~(?!=))/g;

const sha1 = (text: Value): string => createHash('sha1').update(stringOf(text), 'latin1').digest('hex');

/** Lua 5.3 lacks these functions, or does not convert their string arguments. */
const MATH = (['min', 'max', 'log10', 'sinh', 'cosh', 'tanh'] as const).map((name): [string, Native] => [
  name,
  (first, ...rest) => (Math[name] as (...values: number[]) => number)(numberOf(first), ...rest.map(numberOf)),
]);

function inBase(value: Value, base: Value): Value {
  const digits = stringOf(value)
    .trim()
    .replace(/^0x/i, base === 16 ? '' : '$&');
  const isValid = digits !== '' && digits.split('').every((digit) => parseInt(digit, numberOf(base)) >= 0);
  return isValid ? parseInt(digits, numberOf(base)) : undefined;
}

function lacks(what: Value): never {
  throw new NotModelled(`${stringOf(what)} in scripts`);
}

/** @param execute runs a command of a script. */
export function scriptCommands(execute: (words: readonly string[]) => Reply): Commands {
  const loaded = new Set<string>();
  let interpreter: Interpreter | undefined;
  const command: Native = (name, ...args) =>
    valueOfReply(replyOf(() => execute([name, ...args].map(wordOf))));

  function register(source: string): string {
    const sha = sha1(source);
    if (loaded.has(sha)) return sha;
    if (/^#!lua .*no-writes/.test(source)) lacks('the flag no-writes');
    for (const [, , symbol] of source.matchAll(NEWER_SYNTAX))
      if (symbol !== undefined)
        throw new Refusal(`ERR Error compiling script (new function): unexpected symbol near '${symbol}'`);
    interpreter ??= new Interpreter(
      fieldTable({
        command,
        lacks,
        format,
        sha1,
        inBase,
        math: new Map(MATH),
        cjson: CJSON,
        bit: BIT,
        version: VERSION,
      }),
    );
    interpreter.compile(sha, source.replace(/^#!lua\b.*/, ''));
    loaded.add(sha);
    return sha;
  }

  function evalsha(sha: string, count: string, ...args: string[]): Reply {
    const keys = integer(count);
    if (keys > args.length) throw new Refusal("ERR Number of keys can't be greater than number of args");
    if (keys < 0) throw new Refusal("ERR Number of keys can't be negative");
    if (!loaded.has(sha.toLowerCase())) throw new Refusal('NOSCRIPT No matching script. Please use EVAL.');
    // A SELECT lasts only for the script.
    return inDatabase(context.database, () =>
      replyOfValue(
        interpreter?.run(sha.toLowerCase(), listTable(args.slice(0, keys)), listTable(args.slice(keys))),
      ),
    );
  }

  return {
    eval: [atLeast(2), (source, count, ...args) => evalsha(register(source), count, ...args)],
    evalsha: [atLeast(2), evalsha],
    script: withActions('script', {
      load: [1, register],
      exists: [atLeast(1), (...shas) => shas.map((sha) => Number(loaded.has(sha.toLowerCase())))],
      flush: [
        atLeast(0),
        () => {
          loaded.clear();
          interpreter = undefined;
          return OK;
        },
      ],
    }),
  };
}
