/** `wavetank view`: serves the page, with a file or a system of the user. */

import { Command, Option } from 'commander';
import type { GivenFile } from '../../../sim/page/protocol.js';
import type { SourceReader } from '../../../sim/page/source.js';
import { isRecording } from '../../../sim/recording/format.js';
import { RUNTIME_SYSTEM } from '../../service/modules/trace-source.js';
import { exportedRun, pageWith } from '../../tools/page/exported-page.js';
import { createSourceReader, type Viewed } from '../../tools/page/source-reader.js';
import { withStoreOnDemand } from '../../tools/page/store-on-demand.js';
import { createViewServer } from '../../tools/page/view-server.js';
import { headerIn } from '../../service/sweep/scenario-file.js';
import { decodeText } from '../../adapter/support/decode-text.js';
import { listen } from '../../adapter/support/listen.js';
import { wholeNumber } from '../shared/arguments.js';
import { refuseArguments, refuseCaught } from '../shared/refuse.js';
import { stopOnSignals } from '../shared/signals.js';
import { recordedSystem } from './recording-source.js';
import { systemFileFor } from './scenario-file.js';
import { loadRecordedSystem, loadSystem } from '../../tools/systems/load-system.js';
import { variantOption } from './system-file.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { readViewFiles } from './view-files.js';
import { writeOutput } from '../../adapter/support/output-file.js';

interface ViewFlags {
  readonly system?: string;
  readonly variant?: string;
  readonly port?: number;
  readonly export?: string;
  readonly withSource?: boolean;
}

export function viewCommand(): Command {
  return new Command('view')
    .description('serve the page: break a simulated cluster, take a lesson, or step through a trace')
    .argument('[files...]', 'a trace, a scenario, the output of explore or why, or recordings')
    .option('--system <file>', 'the system that this .ts, .js or .mjs file exports, instead of ours')
    .addOption(variantOption())
    .option('--port <port>', 'the port on 127.0.0.1 (default: a free one)', wholeNumber('--port', 0))
    .addOption(
      new Option('--export <file>', 'write one HTML file with the run and its states, and end').conflicts(
        'port',
      ),
    )
    .option('--with-source', 'with --export: add the parts of your source that the story shows')
    .addHelpText(
      'after',
      `
Examples:
  wavetank view
  wavetank view wavetank-failure-files/42.jsonl
  wavetank view --system service.ts
  wavetank view wavetank-failure-files/42.jsonl --export failure.html`,
    )
    .action(view);
}

async function view(paths: readonly string[], flags: ViewFlags, command: Command): Promise<void> {
  const orRefuse = async <Result>(run: () => Result | Promise<Result>): Promise<Result> => {
    try {
      return await run();
    } catch (error) {
      return refuseCaught(command, error);
    }
  };
  if (flags.variant !== undefined && (paths.length > 0 || flags.system === undefined))
    refuseArguments(
      command,
      '--variant needs --system FILE and no other file: a trace or a scenario names its own variant',
    );
  if (flags.export !== undefined && (paths.length === 0 || !/\.html?$/i.test(flags.export)))
    refuseArguments(
      command,
      '--export needs a run to read and an HTML file to write, as in `wavetank view wavetank-failure-files/42.jsonl --export failure.html`',
    );
  if (flags.withSource === true && flags.export === undefined)
    refuseArguments(
      command,
      '--with-source needs --export FILE. Without it, the page shows your source anyway',
    );
  const files = await orRefuse(() => readViewFiles(paths, (note) => process.stderr.write(`note: ${note}\n`)));
  const isRecorded = files.some(({ bytes }) => isRecording(bytes));
  const code = isRecorded
    ? await orRefuse(() => recordedSystem(files, flags.system).systemFile)
    : (flags.system ?? systemFileFor(paths[0], undefined, command).system);
  const system =
    code === undefined
      ? undefined
      : await orRefuse(() =>
          isRecorded ? loadRecordedSystem(code) : loadSystem(code, undefined, undefined, flags.variant),
        );
  const { export: file } = flags;
  const wantsSource =
    code !== undefined && code !== RUNTIME_SYSTEM && (file === undefined || flags.withSource === true);
  const isNamedByUser = flags.system !== undefined;
  const reader = wantsSource
    ? await orRefuse(() => createSourceReader({ systemFile: code, isNamedByUser, trace: traceIn(files) }))
    : undefined;
  const why = wantsSource
    ? `${code} is outside the project of this folder. Name it with --system FILE`
    : 'the run is not of a system of your own';
  if (reader === undefined && flags.withSource === true)
    refuseArguments(command, `--with-source finds no source, because ${why}`);
  if (reader === undefined && wantsSource)
    process.stderr.write(`note: the page shows no source, because ${why}\n`);
  if (file === undefined) return servePage(files, system, flags.port, command, '', reader);
  const warn = (text: string): void => void process.stderr.write(`warning: ${text}\n`);
  await orRefuse(async () =>
    writeOutput(file, await withStoreOnDemand((store) => exportedRun(files, system, store, warn, reader)), {
      wrap: pageWith,
    }),
  );
  const source = reader === undefined ? '' : ' It holds parts of your source.';
  process.stdout.write(
    `Wrote ${file}. It opens in a browser, and needs no network and none of your code.${source}\n`,
  );
}

/** A file that is no trace, or is damaged, gives undefined. The page reports a damaged one. */
function traceIn([first]: readonly GivenFile[]): Viewed['trace'] {
  if (first === undefined || isRecording(first.bytes)) return undefined;
  try {
    const header = headerIn(decodeText(first.bytes));
    return header && { file: first.name, source: header.source ?? undefined };
  } catch {
    return undefined;
  }
}

/** Serves the page until a signal stops the process, and prints its address. */
export async function servePage(
  files: readonly GivenFile[],
  system: AnySystem | undefined,
  wantedPort: number | undefined,
  command: Command,
  fragment: string = '',
  reader?: SourceReader,
): Promise<void> {
  try {
    const address = { host: '127.0.0.1', port: wantedPort ?? 0 };
    const { host, port } = await listen(
      createViewServer(files, system, reader),
      address,
      'the page',
      '--port',
    );
    stopOnSignals(() => Promise.resolve());
    process.stdout.write(`Open http://${host}:${port}/${fragment} in a browser. Ctrl-C stops the server.\n`);
  } catch (error) {
    refuseCaught(command, error);
  }
}
