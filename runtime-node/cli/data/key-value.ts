/** The shared parts of the commands on keys: read options, and how keys and values are shown. */

import { InvalidArgumentError, Option, type Command } from 'commander';

import { READ_MODES, type ReadMode, type Value } from '../../../core/operations/key-value-command.js';
import type { KeyInfo, ReadOptions } from '../../store/client/key-options.js';
import { wholeNumber, written } from '../shared/arguments.js';
import { timeJson, withEphemeralOption, withServiceOptions, type ServiceFlags } from '../shared/service.js';
import { nameText } from '../../adapter/support/terminal.js';

/** The flags of the commands that read. */
export interface ReadFlags extends ServiceFlags {
  readonly read: ReadMode;
  readonly revision?: number;
  readonly at?: Date;
}

export function readModeOption(): Option {
  return new Option(
    '--read <mode>',
    'the read mode; `follower` and `stale` are answered by the node that receives the request',
  )
    .choices(READ_MODES)
    .default('linearizable' satisfies ReadMode);
}

/** Adds the options of every command on keys. */
export function withKeyValueOptions(command: Command): Command {
  return withEphemeralOption(withServiceOptions(command));
}

/** Also adds the options of every read of one key. */
export function withReadOptions(command: Command): Command {
  return withKeyValueOptions(command)
    .addOption(readModeOption())
    .option('--revision <number>', 'read this revision instead of the newest', wholeNumber('--revision', 0))
    .addOption(atOption().conflicts('revision'));
}

export function atOption(): Option {
  return new Option(
    '--at <time>',
    'read the state at this time: milliseconds since 1970, or an ISO date',
  ).argParser((text) => moment(text, '--at'));
}

export function moment(text: string, flag: string): Date {
  const date = new Date(/^\d+$/.test(text) ? Number(text) : text);
  if (!Number.isNaN(date.getTime())) return date;
  throw new InvalidArgumentError(
    `${flag} wants a time, for example ${written(flag, 1_790_000_000_000)} or ${written(flag, '2026-11-21T20:00:00Z')}.`,
  );
}

export function readOptions({ read, revision, at, ephemeral }: ReadFlags): ReadOptions {
  return {
    read,
    ...(revision === undefined ? {} : { revision }),
    ...(at === undefined ? {} : { at }),
    ephemeral: ephemeral === true,
  };
}

/** The result for a missing key. It names the requested time or revision. */
export function noKey(key: string, { revision, at }: Pick<ReadFlags, 'revision' | 'at'> = {}): string {
  const name = JSON.stringify(key);
  if (revision !== undefined) return `the key ${name} has no revision ${revision}, or it was deleted by it`;
  return at === undefined ? `there is no key ${name}` : `there was no key ${name} at ${at.toISOString()}`;
}

export function infoJson({ revision, lastModified, expires }: KeyInfo): Readonly<Record<string, unknown>> {
  return {
    revision,
    lastModified: timeJson(lastModified),
    ...(expires === undefined ? {} : { expires: timeJson(expires) }),
  };
}

export function valueJson(value: Value): Readonly<Record<string, unknown>> {
  return { value: textOf(value), valueBase64: base64(value) };
}

/** The value as text. Null if the key has no value, or if its bytes are not UTF-8; such bytes are shown in `valueBase64`. */
function textOf(value: Value): string | null {
  if (value === null) return null;
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(value);
  } catch {
    return null;
  }
}

function base64(value: Value): string | null {
  return value === null ? null : Buffer.from(value).toString('base64');
}

/** The value on one line, without terminal control characters. */
export function valueText(value: Value): string {
  const text = textOf(value);
  if (value === null) return '(null)';
  if (text === null) return `base64:${base64(value)}`;
  return nameText(text);
}
