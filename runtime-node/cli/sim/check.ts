/**
 * `wavetank check`: a verdict on a recorded history of any system. The simulator reads, checks and describes it
 * (`sim/check/history-files`); this file handles the files and the exit codes.
 */

import { Command, Option } from 'commander';
import { judgeHistory, type JudgedModel, type Judgement } from '../../../sim/check/history-files/judge.js';
import type { HistoryFormat } from '../../../sim/check/history-files/read.js';
import type { FailedCas } from '../../../sim/check/history-files/to-operations.js';
import { UnreadableHistory } from '../../../sim/check/history-files/unreadable.js';
import type { IsolationLevel } from '../../../sim/check/isolation/anomaly.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import { wholeNumber } from '../shared/arguments.js';
import { pc } from '../../adapter/support/colours.js';
import { decodeLeniently } from '../../adapter/support/decode-text.js';
import { refuseArguments } from '../shared/refuse.js';
import { acceptOption, type AcceptFlag } from './accept-option.js';
import { writeOutput } from '../../adapter/support/output-file.js';

interface CheckFlags extends AcceptFlag {
  readonly model: JudgedModel;
  readonly format: HistoryFormat | 'auto';
  readonly level?: IsolationLevel;
  readonly initial?: string;
  readonly failedCas?: FailedCas;
  readonly maxSteps?: number;
  readonly json?: boolean;
  readonly svg?: string;
}

const EXIT_CODES: Readonly<Record<Judgement['verdict'], number>> = { valid: 0, invalid: 1, unknown: 3 };

const MODELS: readonly JudgedModel[] = ['register', 'cas-register', 'kv', 'list-append', 'rw-register'];
const LEVELS: readonly IsolationLevel[] = [
  'read-uncommitted',
  'read-committed',
  'snapshot-isolation',
  'repeatable-read',
  'serializable',
  'strong-session-serializable',
  'strict-serializable',
];
const FORMATS = ['auto', 'edn', 'log', 'json'] as const;

export function checkCommand(): Command {
  return new Command('check')
    .description('judge a history file, such as one from Jepsen (`sim` runs seeds)')
    .argument('<file>', 'the history; - reads standard input')
    .addOption(
      new Option('--model <name>', 'the model that the history must satisfy')
        .choices(MODELS)
        .makeOptionMandatory(),
    )
    .addOption(
      new Option(
        '--level <name>',
        'how isolated transactions must be (default: strict-serializable)',
      ).choices(LEVELS),
    )
    .addOption(new Option('--format <name>', 'how the file is written').choices(FORMATS).default('auto'))
    .option('--initial <value>', 'the initial value, in the notation of the history (default: nothing)')
    .addOption(
      new Option(
        '--failed-cas <meaning>',
        'what :fail of a compare-and-set says: it was not executed, or it found another value (default: not-executed)',
      ).choices(['not-executed', 'compared']),
    )
    .option(
      '--max-steps <n>',
      'give up after N steps of the search (default: 4000000 for each key, or 50000000 for all transactions)',
      wholeNumber('--max-steps', 1),
    )
    .addOption(acceptOption('pass in spite of this gap in the history, as the report names it'))
    .option('--json', 'print one JSON object')
    .option('--svg <file>', 'draw the violation into this file')
    .addHelpText(
      'after',
      `
Models:
  register      read, write
  cas-register  read, write, cas
  kv            get, put, append on texts, by key
  list-append   transactions that append to lists and read them
  rw-register   transactions that write and read registers

The first three are checked for linearizability, transactions for the isolation level that --level names.

Formats: Jepsen's history.edn (edn), the lines that Jepsen prints (log), JSON or JSON Lines (json).

Exit codes: 0 valid, 1 invalid, 2 bad arguments or an unreadable file, 3 unknown: input was dropped, the history
tests nothing, or the steps ran out.

Examples:
  wavetank check history.edn --model cas-register
  wavetank check jepsen.log --model cas-register --svg why.svg
  wavetank check history.edn --model list-append --level serializable
  wavetank check - --model kv --json < history.jsonl`,
    )
    .action((file: string, flags: CheckFlags, command: Command) => {
      const judgement = judge(file, flags, command);
      const drawn = draw(judgement, flags, command);
      if (flags.json === true) printJson(file, judgement);
      else printText(file, judgement, drawn);
      process.exitCode = EXIT_CODES[judgement.verdict];
    });
}

function judge(file: string, flags: CheckFlags, command: Command): Judgement {
  const { model, format, level, initial, failedCas, maxSteps, accept } = flags;
  refuseMisfits(flags, command);
  const text = readText(file, command);
  try {
    return judgeHistory(text, {
      model,
      format,
      ...(level === undefined ? {} : { level }),
      ...(initial === undefined ? {} : { initial }),
      ...(failedCas === undefined ? {} : { failedCas }),
      ...(maxSteps === undefined ? {} : { maxSteps }),
      ...(accept === undefined ? {} : { accept }),
    });
  } catch (error) {
    if (!(error instanceof UnreadableHistory)) throw error;
    return refuseArguments(command, `${nameOf(file)}, ${error.message}`);
  }
}

function refuseMisfits({ model, level, initial, failedCas, svg }: CheckFlags, command: Command): void {
  const isTransactional = model === 'list-append' || model === 'rw-register';
  const misfit =
    !isTransactional && level !== undefined
      ? '--level is about transactions, --model list-append or --model rw-register'
      : isTransactional && (initial ?? svg) !== undefined
        ? `--${initial === undefined ? 'svg' : 'initial'} is about single keys, --model register, cas-register or kv`
        : model !== 'cas-register' && failedCas !== undefined
          ? '--failed-cas is about --model cas-register'
          : undefined;
  if (misfit === undefined) return;
  refuseArguments(command, `${misfit}; the model here is ${model}.`);
}

function readText(file: string, command: Command): string {
  try {
    return readTextFile(file === '-' ? 0 : file, decodeLeniently);
  } catch (error) {
    return refuseArguments(command, `cannot read ${nameOf(file)}: ${reasonOf(error)}`);
  }
}

/** The name of the file with the picture, if there is one. */
function draw(judgement: Judgement, { svg }: CheckFlags, command: Command): string | undefined {
  if (svg === undefined || judgement.picture === undefined) return undefined;
  try {
    writeOutput(svg, judgement.picture);
    return svg;
  } catch (error) {
    return refuseArguments(command, `cannot write ${svg}: ${reasonOf(error)}`);
  }
}

function nameOf(file: string): string {
  return file === '-' ? 'standard input' : file;
}

function printJson(file: string, { picture: _, ...judgement }: Judgement): void {
  process.stdout.write(`${JSON.stringify({ file: nameOf(file), ...judgement })}\n`);
}

function printText(file: string, judgement: Judgement, drawn: string | undefined): void {
  const { verdict, format, model, operations, answered, unanswered, ignored, keys, explanation } = judgement;
  const colour = verdict === 'valid' ? pc.green : verdict === 'invalid' ? pc.red : pc.yellow;
  const others = ignored === 0 ? '' : `, ${ignored} other lines`;
  const what = keys.length === 0 ? 'transactions' : 'operations';
  const steps = keys.reduce((sum, key) => sum + key.steps, 0);
  const size = `, ${keys.length} ${keys.length === 1 ? 'key' : 'keys'}, ${steps} steps for ${operations} operations`;
  const lines = [
    `history    ${nameOf(file)} (${format}): ${answered} answered and ${unanswered} unanswered ${what}${others}`,
    `model      ${model}${keys.length === 0 ? '' : size}`,
    `verdict    ${colour(verdict)}`,
    '',
    explanation,
    ...(drawn === undefined ? [] : ['', `Drawn in ${drawn}.`]),
  ];
  process.stdout.write(`${lines.join('\n')}\n`);
}
