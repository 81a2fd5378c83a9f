/** `wavetank view`: serves the page, with a file or a system of the user. */

import { writeFileSync } from 'node:fs';
import { Command, Option } from 'commander';
import type { GivenFile } from '../../../sim/page/protocol.js';
import { isRecording } from '../../../sim/recording/format.js';
import { exportedPage } from '../../page/exported-page.js';
import { withStoreOnDemand } from '../../page/store-on-demand.js';
import { createViewServer } from '../../page/view-server.js';
import { listen } from '../../support/listen.js';
import { wholeNumber } from '../shared/arguments.js';
import { refuseArguments, refuseCaught } from '../shared/refuse.js';
import { stopOnSignals } from '../shared/signals.js';
import { recordedSystem } from './recording-source.js';
import { systemFileFor } from './scenario-file.js';
import { loadRecordedSystem, loadSystem } from '../../systems/load-system.js';
import { variantOption } from './system-file.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { readViewFiles } from './view-files.js';

interface ViewFlags {
  readonly system?: string;
  readonly variant?: string;
  readonly port?: number;
  readonly export?: string;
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
    .addHelpText(
      'after',
      `
Examples:
  wavetank view
  wavetank view wavetank-failure-42.jsonl
  wavetank view --system service.ts
  wavetank view wavetank-failure-42.jsonl --export failure.html`,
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
      '--export needs a run to read and an HTML file to write, as in `wavetank view wavetank-failure-42.jsonl --export failure.html`',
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
  if (file === undefined) return servePage(files, system, flags.port, command);
  const warn = (text: string): void => void process.stderr.write(`warning: ${text}\n`);
  await orRefuse(async () =>
    writeFileSync(file, await withStoreOnDemand((store) => exportedPage(files, system, store, warn))),
  );
  process.stdout.write(`Wrote ${file}. It opens in a browser, and needs no network and none of your code.\n`);
}

/** Serves the page until a signal stops the process, and prints its address. */
export async function servePage(
  files: readonly GivenFile[],
  system: AnySystem | undefined,
  wantedPort: number | undefined,
  command: Command,
  fragment: string = '',
): Promise<void> {
  try {
    const address = { host: '127.0.0.1', port: wantedPort ?? 0 };
    const { host, port } = await listen(createViewServer(files, system), address, 'the page', '--port');
    stopOnSignals(() => Promise.resolve());
    process.stdout.write(`Open http://${host}:${port}/${fragment} in a browser. Ctrl-C stops the server.\n`);
  } catch (error) {
    refuseCaught(command, error);
  }
}
