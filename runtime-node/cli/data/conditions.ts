/** The flags for the conditions of `set`, `del` and `extend`. */

import { Option, type Command } from 'commander';

import type { KeyInfo, SetConditions } from '../../store/client/key-options.js';
import { wholeNumber } from '../shared/arguments.js';
import { no, type CommandResult } from '../shared/service.js';
import { infoJson } from './key-value.js';

export interface ConditionFlags {
  readonly ifExists?: boolean;
  readonly ifNotExists?: boolean;
  readonly ifValue?: string;
  readonly ifNull?: boolean;
  readonly ifRevision?: number;
}

export function withConditions(command: Command): Command {
  return command
    .option('--if-exists', 'only when the key exists')
    .option('--if-not-exists', 'only when the key does not exist')
    .option('--if-value <value>', 'only when this is its value')
    .addOption(new Option('--if-null', 'only when it has no value, or does not exist').conflicts('ifValue'))
    .option(
      '--if-revision <number>',
      'only when this is its revision; -1 for a key that was never written. For a deleted or expired key, use --if-not-exists',
      wholeNumber('--if-revision', -1),
    );
}

export function conditionsOf({
  ifExists,
  ifNotExists,
  ifValue,
  ifNull,
  ifRevision,
}: ConditionFlags): SetConditions {
  return {
    ifExists: ifExists === true,
    ifNotExists: ifNotExists === true,
    ...(ifValue === undefined ? {} : { ifValue }),
    ...(ifNull === true ? { ifValue: null } : {}),
    ...(ifRevision === undefined ? {} : { ifRevision }),
  };
}

export function refusedByCondition(verb: string, key: string, found: KeyInfo): CommandResult {
  const now = found.revision < 0 ? 'it was never written' : `it is at revision ${found.revision}`;
  return no(`did not ${verb} ${JSON.stringify(key)}: a condition refused; ${now}`, 'notSet', infoJson(found));
}
