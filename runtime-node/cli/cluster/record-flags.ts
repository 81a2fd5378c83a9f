/** The flags of the flight recorder, for `serve` and `up`. */

import { Option, type Command } from 'commander';

import {
  DEFAULT_RECORD_MEGABYTES,
  DEFAULT_RECORD_SECONDS,
  type RecordOptions,
} from '../../recorder/options.js';
import { wholeNumber } from '../shared/arguments.js';
import { refuseArguments } from '../shared/refuse.js';

export interface RecordFlags {
  readonly record?: string | true;
  readonly recordSize?: number;
  readonly recordAge?: number;
  readonly recordRedacted?: boolean;
  readonly system?: string;
}

export function addRecordOptions(command: Command): Command {
  return command
    .addOption(
      new Option(
        '--record [folder]',
        'keep the recent inputs for `wavetank replay` (default: beside the data, in DATA-recording)',
      ).env('WAVETANK_RECORD'),
    )
    .addOption(
      new Option(
        '--record-size <megabytes>',
        `the limit of a node's recording; half is for earlier runs (default: ${DEFAULT_RECORD_MEGABYTES})`,
      )
        .env('WAVETANK_RECORD_SIZE')
        .argParser(wholeNumber('--record-size', 1)),
    )
    .addOption(
      new Option('--record-age <seconds>', `how far back a run is kept (default: ${DEFAULT_RECORD_SECONDS})`)
        .env('WAVETANK_RECORD_AGE')
        .argParser(wholeNumber('--record-age', 1)),
    )
    .addOption(
      new Option(
        '--record-redacted',
        'record no keys, values or scripts; only messages, roles and indexes can be shown',
      ).env('WAVETANK_RECORD_REDACTED'),
    );
}

/** Undefined without `--record`; its other flags alone end the command. */
export function recordOptionsOf(flags: RecordFlags, command: Command): RecordOptions | undefined {
  const { record, recordSize, recordAge, recordRedacted, system } = flags;
  if (record === undefined) {
    const [stray] = recordArguments(flags);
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

/** The same flags for a child process. */
export function recordArguments({
  record,
  recordSize,
  recordAge,
  recordRedacted,
}: RecordFlags): readonly string[] {
  return [
    ...(record === undefined ? [] : record === true ? ['--record'] : ['--record', record]),
    ...(recordSize === undefined ? [] : ['--record-size', `${recordSize}`]),
    ...(recordAge === undefined ? [] : ['--record-age', `${recordAge}`]),
    ...(recordRedacted === true ? ['--record-redacted'] : []),
  ];
}
