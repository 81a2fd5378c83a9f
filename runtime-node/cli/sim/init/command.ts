/** `wavetank init`: adds a simulated test to the project of an HTTP service. It only creates files. */

import { lstatSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Command, Option } from 'commander';
import { quoted } from '../../../support/quoted.js';
import { reasonOf } from '../../../support/reason.js';
import { printable } from '../../../support/terminal.js';
import { packageVersion } from '../../../support/version.js';
import { wholeNumber } from '../../shared/arguments.js';
import { printResult, withJsonOption, type JsonFlag } from '../../shared/json-option.js';
import { refuse, refuseArguments } from '../../shared/refuse.js';
import { packageFolder } from '../new-files.js';
import { fileNames, systemText, testCommand, testText } from './files.js';
import { guessProject, RUNNERS, type Choices } from './guess.js';

export function initCommand(): Command {
  return withJsonOption(new Command('init'))
    .description('add a simulated test to the project of an existing HTTP service')
    .argument('[folder]', 'the folder with its package.json', '.')
    .option(
      '--entry <file>',
      'the file that starts the service, from that folder (default: from package.json)',
    )
    .option('--port <number>', 'the port on which it listens (default: a guess)', wholeNumber('--port', 1))
    .addOption(new Option('--runner <name>', "the test runner (default: the project's)").choices(RUNNERS))
    .addHelpText(
      'after',
      '\nIt creates two files, and changes no other.\n\nExit codes: 0 created, 1 the project cannot be used or has such a file, 2 bad arguments.\n\nExample:\n  wavetank init',
    )
    .action((folder: string, flags: Choices & JsonFlag, command: Command) => {
      if ((flags.port ?? 0) > 65_535) refuseArguments(command, '--port wants a number from 1 to 65535');
      try {
        addTest(folder, flags);
      } catch (error) {
        refuse(printable(`cannot add a test: ${reasonOf(error)}`));
      }
    });
}

function addTest(folder: string, flags: Choices & JsonFlag): void {
  const guess = guessProject(resolve(folder), flags);
  const { system, test } = fileNames(guess);
  const taken = [system, test].find((name) => lstatSync(join(folder, name), { throwIfNoEntry: false }));
  if (taken !== undefined)
    throw new Error(`${taken} exists, and nothing was changed. Edit it, or move it away first`);
  writeFileSync(join(folder, system), systemText(guess), { flag: 'wx' });
  writeFileSync(join(folder, test), testText(guess), { flag: 'wx' });
  const next = [
    ...(folder === '.' ? [] : [`cd ${quoted(folder)}`]),
    ...installCommands(guess.missing),
    testCommand(guess),
  ];
  const lines = [
    `Created ${system} and ${test}, with these guesses:`,
    ...guess.reasons.map(([label, text]) => `  ${label.padEnd(8)} ${text}`),
    'Run the test:',
    ...next.map((command) => `  ${command}`),
    `Then add your requests to ${system}, and search on all cores:`,
    `  npx wavetank sim --system ${system} --seeds 200`,
  ];
  const { entry, port, runner, reasons } = guess;
  printResult(
    flags,
    { files: [system, test], entry, port, runner, reasons, next },
    printable(lines.join('\n')),
  );
}

/** No registry has Wavetank, so the project gets a tarball of the package that runs this command. */
function installCommands(missing: readonly string[]): readonly string[] {
  if (missing.length === 0) return [];
  const specs: Readonly<Record<string, string>> = {
    wavetank: `./wavetank-${packageVersion()}.tgz`,
    // As Wavetank has, so that the project gets only one copy.
    'fast-check': 'fast-check@4',
  };
  return [
    ...(missing.includes('wavetank') ? [`npm pack ${quoted(packageFolder())}`] : []),
    `npm install --save-dev ${missing.map((name) => specs[name] ?? name).join(' ')}`,
  ];
}
