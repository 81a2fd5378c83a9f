/** Turns the flags of the flight recorder into its options. */

import type { Command } from 'commander';

import type { RecordOptions } from '../../adapter/recorder/options.js';
import { argumentsOf } from '../shared/flag-table.js';
import { refuseArguments } from '../shared/refuse.js';
import { RECORD_FLAGS, type ForwardedFlags } from './node-flags.js';

/** The recorder's options; undefined without `--record`. Another recording flag without `--record` ends the command with an error. */
export function recordOptionsOf(flags: ForwardedFlags, command: Command): RecordOptions | undefined {
  const { record, recordSize, recordAge, recordRedacted, system } = flags;
  if (record === undefined) {
    const [stray] = argumentsOf(RECORD_FLAGS, flags);
    return stray === undefined
      ? undefined
      : refuseArguments(command, `${stray} has no effect alone: add --record.`);
  }
  return {
    folder: record === true || record === '' ? undefined : record,
    maxBytes: recordSize && recordSize * 1_000_000,
    maxAgeMs: recordAge && recordAge * 1_000,
    isRedacted: recordRedacted,
    systemFile: system,
  };
}
