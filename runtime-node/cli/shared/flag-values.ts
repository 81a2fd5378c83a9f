/**
 * Cleans the values of environment variables and flags. `docker run --env-file` and `kubectl create secret --from-env-file` keep
 * quotes, a file from Windows ends each value with a carriage return, and a template writes `false` where it means "off".
 */

import { existsSync } from 'node:fs';

import type { Command, Option } from 'commander';

import { refuseLostProtection } from './empty-variables.js';
import { refuseArguments } from './refuse.js';

const OFF = /^(?:false|0|no|off|)$/i;
const ON = /^(?:true|1|yes|on)$/i;
/** Flags with a value that turn something on. Elsewhere `0` and `no` are ordinary values. */
const SWITCHES = ['backup-store', 'restore-root', 'otlp-endpoint', 'audit-log'];
const QUOTES = ['""', "''", '“”', '‘’'];
/** A parser's result for "off". It cannot be undefined, which commander treats as "on". */
const IS_OFF = Symbol('off');

/** Strips surrounding blanks and line ends, and one pair of quotes. */
export function cleanValue(text: string): string {
  const trimmed = text.trim();
  const isQuoted = trimmed.length >= 2 && QUOTES.includes(`${trimmed.at(0)}${trimmed.at(-1)}`);
  return isQuoted ? trimmed.slice(1, -1).trim() : trimmed;
}

/** Applies these rules to a command and its subcommands. Called before they parse their arguments. */
export function cleanValues(command: Command, environment: NodeJS.ProcessEnv): void {
  for (const name of Object.keys(environment)) {
    if (/^(?:AWS_|OTEL_|WAVETANK_TOKEN$)/.test(name)) environment[name] = cleanValue(environment[name] ?? '');
  }
  cleanCommand(command, environment);
}

function cleanCommand(command: Command, environment: NodeJS.ProcessEnv): void {
  const empty = command.options.filter(
    ({ envVar = '' }) => cleanValue(environment[envVar] ?? 'unset') === '',
  );
  for (const option of command.options) {
    if (option.envVar !== undefined) cleanVariable(command, option, option.envVar, environment);
    const isPlace = /[<[](?:file|folder|store|url)[>\]]/.test(option.flags);
    if (
      !option.isBoolean() &&
      !option.variadic &&
      (isPlace || isSwitch(option) || option.envVar !== undefined)
    )
      cleanFlag(command, option);
  }
  takeSwitchValues(command, environment);
  command.hook('preAction', () => {
    for (const option of command.options) {
      const name = option.attributeName();
      if (command.getOptionValue(name) === IS_OFF) command.setOptionValue(name, option.defaultValue);
    }
    refuseLostProtection(command, empty);
  });
  command.hook('preSubcommand', (_parent, inner) => cleanCommand(inner, environment));
}

function isSwitch(option: Option): boolean {
  return option.isBoolean() || option.optional || SWITCHES.includes(option.name());
}

/** An empty variable counts as unset. Commander would treat any variable of a boolean flag as "on". */
function cleanVariable(command: Command, option: Option, name: string, environment: NodeJS.ProcessEnv): void {
  const given = environment[name];
  if (given === undefined) return;
  const value = cleanValue(given);
  if (value === '' || (isSwitch(option) && OFF.test(value))) Reflect.deleteProperty(environment, name);
  else if (option.isBoolean() && !ON.test(value))
    refuseArguments(command, `${name} is ${JSON.stringify(given)}: write true or false.`);
}

function cleanFlag(command: Command, option: Option): void {
  const { parseArg, envVar } = option;
  option.parseArg = <T>(given: string, before: T): T => {
    const value = cleanValue(given);
    if (isSwitch(option) && OFF.test(value)) return IS_OFF as T;
    if (option.optional && ON.test(value)) return true as T;
    const isEmptyPath = value === '' && /<(?:file|folder)>/.test(option.flags);
    const problem = isEmptyPath ? 'is empty: give it a path, or leave it out.' : problemWith(given, value);
    if (problem !== undefined) {
      const name = `--${option.name()}${envVar === undefined ? '' : ` (${envVar})`}`;
      refuseArguments(command, `${name} ${problem}`);
    }
    return parseArg === undefined
      ? (value as T)
      : parseArg.call<Option, [string, T], T>(option, value, before);
  };
}

function problemWith(given: string, value: string): string | undefined {
  if (/(?![\n\r\t])\p{Cc}/u.test(value)) return 'has a control character: write its value again.';
  const quotes = value.match(/["“”]/g)?.length ?? 0;
  if (quotes === 1 && /^["“”]|["“”]$/.test(value)) return 'has a quote on one side only: leave it out.';
  // Earlier releases did not clean the value, and may have stored data under the path with its quotes or blanks. Using the
  // cleaned path would miss that data.
  if (value !== given && value !== '' && existsSync(given))
    return `is ${JSON.stringify(given)}, and something has that name, quotes and blanks included. Rename it, and give the new name.`;
  return undefined;
}

/** Lets a flag without a value take one after `=`, such as `--rebalance=false`. */
function takeSwitchValues(command: Command, environment: NodeJS.ProcessEnv): void {
  const parse = command.parseOptions.bind(command);
  command.parseOptions = (args) => {
    const end = args.includes('--') ? args.indexOf('--') : args.length;
    return parse(
      args.flatMap((arg, place) => {
        const [, flag, given = ''] = /^(--[^=]+)=(.*)$/s.exec(arg) ?? [];
        const option = command.options.find((one) => one.long === flag && one.isBoolean());
        if (place >= end || flag === undefined || option === undefined) return [arg];
        const value = cleanValue(given);
        if (ON.test(value)) return [flag];
        if (!OFF.test(value))
          refuseArguments(command, `${flag} is ${JSON.stringify(given)}: write true or false.`);
        if (option.envVar !== undefined) Reflect.deleteProperty(environment, option.envVar);
        return [];
      }),
    );
  };
}
