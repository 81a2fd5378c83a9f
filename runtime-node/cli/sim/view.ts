/** `wavetank view`: serves the page, with a file or a system of the user. */

import { Command, Option } from 'commander';
import type { GivenFile } from '../../../sim/page/protocol.js';
import { isRecording } from '../../../sim/recording/format.js';
import { systemFileOf, type Origin } from '../../service/modules/trace-source.js';
import { exportedRun, pageWith } from '../../tools/page/exported-page.js';
import { createSourceReader, traceIn } from '../../tools/page/source-reader.js';
import { withStoreOnDemand } from '../../tools/page/store-on-demand.js';
import { startSystemProcess, type SystemProcess } from '../../tools/page/system-process.js';
import { isBuiltIn, loadViewed, type ViewedCode } from '../../tools/page/system-sessions.js';
import { createViewServer } from '../../tools/page/view-server.js';
import { decodeText } from '../../adapter/support/decode-text.js';
import { listen } from '../../adapter/support/listen.js';
import { seconds, wholeNumber } from '../shared/arguments.js';
import { refuseArguments, refuseCaught } from '../shared/refuse.js';
import { stopOnSignals } from '../shared/signals.js';
import { recordedSystem } from './recording-source.js';
import { systemFileFor } from './scenario-file.js';
import { variantOption } from './system-file.js';
import { readViewFiles, rereading } from './view-files.js';
import { writeOutput } from '../../adapter/support/output-file.js';

interface ViewFlags {
  readonly system?: string;
  readonly variant?: string;
  readonly port?: number;
  readonly export?: string;
  readonly withSource?: boolean;
  readonly until?: number;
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
    .option(
      '--until <seconds>',
      'of a recording: the shown part ends this long after its beginning',
      seconds('--until'),
    )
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
  if (flags.until !== undefined && !isRecorded) refuseArguments(command, '--until needs a recording');
  const untilUs = flags.until && Math.round(flags.until * 1_000_000);
  const systemFile = await orRefuse(() =>
    isRecorded
      ? recordedSystem(files, flags.system).systemFile
      : (flags.system ?? systemFileFor(paths[0], undefined, command).system ?? exploredSystemFile(files)),
  );
  const code: ViewedCode | undefined =
    systemFile === undefined
      ? undefined
      : { systemFile, isNamedByUser: flags.system !== undefined, isRecorded, variant: flags.variant, paths };
  const isOwn = code !== undefined && !isBuiltIn(code);
  const why = isOwn
    ? `${systemFile} is outside the project of this folder. Name it with --system FILE`
    : 'the run is not of a system of your own';
  const { export: file } = flags;
  if (file === undefined) {
    const running = code && (await orRefuse(() => startSystemProcess(code)));
    if (isOwn && running?.hasSource === false)
      process.stderr.write(`note: the page shows no source, because ${why}\n`);
    return servePage(files, running, flags.port, command, untilUs === undefined ? '' : `#until=${untilUs}`);
  }
  const system = code && (await orRefuse(() => loadViewed(code)));
  const reader =
    isOwn && flags.withSource === true
      ? await orRefuse(() => createSourceReader({ ...code, trace: traceIn(files) }))
      : undefined;
  if (reader === undefined && flags.withSource === true)
    refuseArguments(command, `--with-source finds no source, because ${why}`);
  const warn = (text: string): void => void process.stderr.write(`warning: ${text}\n`);
  await orRefuse(async () => {
    const json = await withStoreOnDemand((store) =>
      exportedRun(files, system, store, { warn, reader, untilUs }),
    );
    writeOutput(file, json, { wrap: pageWith });
  });
  const source = reader === undefined ? '' : ' It holds parts of your source.';
  process.stdout.write(
    `Wrote ${file}. It opens in a browser, and needs no network and none of your code.${source}\n`,
  );
}

/** The file of the system that the output of `explore --json` names. The page reports any other content. */
function exploredSystemFile([first]: readonly GivenFile[]): string | undefined {
  if (first === undefined) return undefined;
  let output: { readonly model?: unknown; readonly source?: Origin['source'] } | null;
  try {
    output = JSON.parse(decodeText(first.bytes)) as typeof output;
  } catch {
    return undefined;
  }
  if (typeof output?.model !== 'string' || typeof output.source?.file !== 'string') return undefined;
  return systemFileOf(first.name, { scenario: { system: output.model }, source: output.source });
}

/** Serves the page until a signal stops the process, and prints its address. */
export async function servePage(
  files: readonly GivenFile[],
  system: SystemProcess | undefined,
  wantedPort: number | undefined,
  command: Command,
  fragment: string = '',
): Promise<void> {
  try {
    const address = { host: '127.0.0.1', port: wantedPort ?? 0 };
    const { host, port } = await listen(
      createViewServer(rereading(files), system),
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
