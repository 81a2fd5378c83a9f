/** `wavetank gallery`: finds a known bug with an ordinary sweep, and shows it with its code. */

import { mkdirSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Command, Option } from 'commander';
import { suggest } from '../../../sim/scenario/shape.js';
import type { BugNotes, CodeLine } from '../../../sim/story/bug-notes.js';
import { lacksDriver, readCatalog, type ListedBug } from '../../tools/gallery/catalog.js';
import { recordFailure } from '../../tools/gallery/recording.js';
import { PAGE_FILE } from '../../service/http/page-file.js';
import { loadSystem } from '../../tools/systems/load-system.js';
import { wholeNumber } from '../shared/arguments.js';
import { quoted } from '../../adapter/support/quoted.js';
import { refuseArguments } from '../shared/refuse.js';
import type { SimFlags } from './sim-flags.js';
import { simCommand } from './sim.js';
import { sweep } from './sweep.js';
import { readViewFiles } from './view-files.js';
import { servePage } from './view.js';
import { printResult, type JsonFlag } from '../shared/json-option.js';
import { SIM_EXIT_CODES } from '../../service/sweep/report-text.js';
import { writeOutput } from '../../adapter/support/output-file.js';
import { readTextFile } from '../../adapter/support/text-file.js';

const NOT_FOUND = 3;

interface GalleryFlags extends JsonFlag {
  readonly seeds: number;
  readonly from: number;
  readonly jobs?: number;
  readonly page: boolean;
  readonly port?: number;
  readonly save?: boolean;
}

export function galleryCommand(): Command {
  return new Command('gallery')
    .description(
      'list known bugs of services, overload, Raft, Kafka and Redlock, or find one and show it in the page',
    )
    .argument('[bug]', 'such as raft/duplicate-votes')
    .option('--seeds <count>', 'give up after this many seeds', wholeNumber('--seeds', 1), 10_000)
    .option('--from <number>', 'the first seed', wholeNumber('--from', 0), 1)
    .option('--jobs <count>', 'worker threads (default: one for each core)', wholeNumber('--jobs', 1))
    .option('--no-page', 'print the failure, and end')
    .option(
      '--port <port>',
      'the port of the page on 127.0.0.1 (default: a free one)',
      wholeNumber('--port', 0),
    )
    .option(
      '--save',
      "in a checkout: keep the failure for the page's menu, and end; without a bug, those of all",
    )
    .addOption(
      new Option(
        '--json',
        'print the list, or the report of the search as `wavetank sim --json` does',
      ).conflicts('save'),
    )
    .addHelpText(
      'after',
      `
Exit codes: 0 listed or found, 2 bad arguments, 3 no seed failed.

Examples:
  wavetank gallery
  wavetank gallery services/torn-file
  wavetank gallery raft/duplicate-votes`,
    )
    .action(gallery);
}

async function gallery(id: string | undefined, flags: GalleryFlags, command: Command): Promise<void> {
  const catalog = await readCatalog();
  if (id === undefined && flags.save !== true) {
    const bugs = catalog.map(({ notes: { id, about, source } }) => ({ id, about, source }));
    return printResult(flags, { bugs }, listOf(catalog).join('\n'));
  }
  const chosen = catalog.filter(({ notes }) => id === undefined || notes.id === id);
  if (chosen.length === 0) {
    const ids = catalog.map(({ notes }) => notes.id);
    refuseArguments(command, `the gallery has no bug "${id}". ${suggest(id ?? '', ids)}`);
  }
  for (const bug of chosen) {
    if (bug.reportFile !== undefined && flags.json !== true) print(pointToRecording(bug.notes));
    if (lacksDriver(bug))
      refuseArguments(command, `the search for ${bug.notes.id} needs the package pg. Run "npm install pg"`);
    const { name, hasFailed } = await find(bug, flags, command);
    if (flags.json === true) return void (process.exitCode = hasFailed ? 0 : NOT_FOUND);
    if (name === undefined) {
      print([`not found  ${bug.notes.id} has no shrunk failure; try more --seeds`]);
      process.exitCode = NOT_FOUND;
      continue;
    }
    print(['', ...describeBug(bug.notes), '']);
    if (flags.save === true) {
      await save(bug, `${name}.json`);
      print([`saved      ${bug.scenarioFile}; \`npm run build\` puts it into the page`]);
    } else if (flags.page) {
      // The page can run a protocol's bug itself. For a service's bug, link to the recorded failure that is built into the page.
      await servePage(
        readViewFiles([`${name}.jsonl`], (note) => print([note])),
        undefined,
        flags.port,
        command,
        bug.reportFile === undefined ? '' : `#bug=${bug.notes.id}`,
      );
    }
  }
}

/** Printed before the search, because the search fails if a needed program is not installed. */
function pointToRecording({ id, needs }: BugNotes): readonly string[] {
  return [
    `recorded   ${pathToFileURL(PAGE_FILE).href}#bug=${id}`,
    ...(needs === undefined ? [] : [`           That link needs only a browser. The search needs ${needs}.`]),
  ];
}

async function save(bug: ListedBug, found: string): Promise<void> {
  const { systemFile, scenarioFile, reportFile } = bug;
  mkdirSync(dirname(scenarioFile), { recursive: true });
  writeOutput(scenarioFile, readTextFile(found));
  if (reportFile === undefined) return;
  const report = await recordFailure(await loadSystem(systemFile), bug);
  writeOutput(reportFile, `${JSON.stringify(report, null, 2)}\n`);
}

/** Runs a sweep as `wavetank sim` does. Returns the name of the shrunk failure's files, without an extension. */
async function find(
  { systemFile, variant }: ListedBug,
  { seeds, from, jobs, json }: GalleryFlags,
  command: Command,
): Promise<{ readonly name: string | undefined; readonly hasFailed: boolean }> {
  const near = relative('.', systemFile);
  const args = [
    ...[
      '--system',
      near.startsWith('..') ? systemFile : near,
      '--variant',
      variant,
      '--seeds',
      String(seeds),
    ],
    ...(from === 1 ? [] : ['--from', String(from)]),
    ...(jobs === undefined ? [] : ['--jobs', String(jobs)]),
    ...(json === true ? ['--json'] : []),
  ];
  if (json !== true) print([`searching  npx wavetank sim ${args.map(quoted).join(' ')}`, '']);
  const sim = simCommand();
  sim.parseOptions(args);
  let shrunk: string | undefined;
  const exitCode = await sweep(
    { ...sim.opts<SimFlags>(), marksVariant: true },
    command,
    (name) => (shrunk = name),
  );
  return { name: shrunk, hasFailed: exitCode === SIM_EXIT_CODES.invalid };
}

function listOf(catalog: readonly ListedBug[]): readonly string[] {
  const width = Math.max(...catalog.map(({ notes }) => notes.id.length));
  return [
    ...catalog.map(({ notes }) => `${notes.id.padEnd(width)}  ${notes.about}`),
    '',
    'Find one, and open it in the page: npx wavetank gallery BUG',
  ];
}

function describeBug({ about, explanation, source, fix, excerpts }: BugNotes): readonly string[] {
  return [
    `bug        ${about}. ${explanation}`,
    ...(fix === undefined ? [] : [`fix        ${fix}`]),
    ...(source === undefined ? [] : [`published  ${source}`]),
    ...excerpts.flatMap(({ file, firstLine, faulty, fixed }) => [
      `faulty     ${file}, from line ${firstLine}`,
      ...faulty.map(describeLine),
      'fixed',
      ...fixed.map(describeLine),
    ]),
  ];
}

function describeLine({ text, isMarked }: CodeLine): string {
  return `${(isMarked ? '>' : '').padStart(9)}  ${text}`;
}

function print(lines: readonly string[]): void {
  process.stdout.write(`${lines.join('\n')}\n`);
}
