/** `wavetank init`: adds a simulated test to the project of an HTTP service. It changes none of the project's own files. */

import { lstatSync, renameSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { REQUESTS_FILE } from '../../../simulator/requests/format.js';
import { readRequestFile } from '../../../simulator/requests/read.js';
import { variablesOf } from '../../../simulator/requests/recorded-env.js';
import { quoted } from '../../../support/quoted.js';
import { reasonOf } from '../../../support/reason.js';
import { printable, rewriteLine } from '../../../support/terminal.js';
import { wholeNumber } from '../../shared/arguments.js';
import { printResult, withJsonOption, type JsonFlag } from '../../shared/json-option.js';
import { refuse, refuseArguments } from '../../shared/refuse.js';
import { CONTAINER_FILES, containerFiles, containerNotes, IN_CONTAINER } from '../container-files.js';
import { packageManagerOf } from '../package-manager.js';
import { fileNames, systemText, testCommand, testText } from './files.js';
import { guessProject, type Choices, type Guess } from './guess.js';
import { manifestOf, namesIn, readProject, textIn, type Project } from './project.js';
import { installCommands, reasonsOf, reportTrial, trialLines } from './report.js';
import {
  askOnTerminal,
  asksToRecord,
  outsideHostsOf,
  gatherRequests,
  reasonsOfRequests,
  textOf,
  withRequests,
  withSecretsOnly,
  type RequestFlags,
  type Requests,
} from './requests.js';
import { RUNNERS } from './runner.js';
import { attempt } from './trial/attempt.js';
import { works } from './trial/evidence.js';
import { tryGuess, type Trial } from './trial/rounds.js';

interface InitFlags extends Choices, JsonFlag, RequestFlags {
  readonly force?: boolean;
  readonly trial: boolean;
  readonly docker?: boolean;
  readonly onlyDocker?: boolean;
}

const SYSTEM_FILE = /^wavetank\.system\.(?:[cm]?js|ts)$/;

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
    .option(
      '--record',
      "run the project's tests once, and record their requests (default: ask on a terminal)",
    )
    .option('--no-record', 'do not ask')
    .option('--test-command <command>', 'record this command (default: from package.json)')
    .option(
      '--serve [command]',
      'record tests that expect a running service, and start it for them (default: from package.json)',
    )
    .addOption(
      new Option(
        '--from <file>',
        'take the requests from a HAR, Postman, .http or OpenAPI file, or variables from an environment; repeatable',
      )
        .argParser((file, before: readonly string[] | undefined) => [...(before ?? []), file])
        .conflicts(['testCommand', 'serve']),
    )
    .option('--variable <name=value>', 'a variable of those files; repeatable', variable)
    .option('--host <host:port>', 'the service among the hosts of those files (default: a guess)')
    .option('--force', 'write the files again, and keep the old ones as *.old')
    .option('--no-trial', 'do not try the guesses in the simulator')
    .option('--docker', 'also create a Dockerfile and a compose file, for macOS and Windows')
    .addOption(
      new Option('--only-docker', 'create only those two, for a project that has its tests').conflicts([
        'entry',
        'port',
        'runner',
        'from',
        'testCommand',
        'serve',
        'force',
      ]),
    )
    .addHelpText(
      'after',
      '\nIt runs the service in the simulator to correct its guesses. It creates a system file, a test and the file of requests, and changes no other. If the system file exists, --record and --from replace only the requests.\n\nExit codes: 0 created (also if that run fails), 1 the project cannot be used or has such a file, 2 bad arguments.\n\nExamples:\n  wavetank init --record\n  wavetank init --from openapi.yaml',
    )
    .action(async (folder: string, flags: InitFlags, command: Command) => {
      if ((flags.port ?? 0) > 65_535) refuseArguments(command, '--port wants a number from 1 to 65535');
      if (flags.record === true && (flags.from ?? flags.onlyDocker) !== undefined)
        refuseArguments(command, '--record goes with neither --from nor --only-docker');
      if (flags.record === false && asksToRecord(flags))
        refuseArguments(command, '--test-command and --serve record, so they cannot go with --no-record');
      if ((flags.variable ?? flags.host) !== undefined && flags.from === undefined)
        refuseArguments(command, '--variable and --host need --from');
      try {
        if (flags.onlyDocker === true) addContainer(folder, flags);
        else await addTest(folder, flags);
      } catch (error) {
        refuse(
          printable(`cannot add ${flags.onlyDocker === true ? 'a container' : 'a test'}: ${reasonOf(error)}`),
        );
      }
    });
}

function variable(
  text: string,
  before: Readonly<Record<string, string>> | undefined,
): Readonly<Record<string, string>> {
  const [, name, value = ''] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  if (name === undefined) throw new InvalidArgumentError('Write it like baseUrl=http://localhost/api.');
  return { ...before, [name]: value };
}

async function addTest(folder: string, flags: InitFlags): Promise<void> {
  const [existing] = flags.force === true ? [] : namesIn(folder, SYSTEM_FILE);
  const wantsRequests = asksToRecord(flags) || flags.from !== undefined;
  if (existing !== undefined && wantsRequests && flags.docker !== true)
    return replaceRequests(folder, existing, flags);
  const project = readProject(resolve(folder), flags.entry);
  const { tool } = project;
  const first = guessProject(project, flags);
  const { system, test } = fileNames(first);
  const hasContainer = flags.docker === true;
  const otherWays = hasContainer
    ? ', or use --only-docker'
    : '. --record or --from replaces only the requests, and --force all files';
  if (flags.force !== true) mustBeFree(folder, [existing ?? system, test], otherWays);
  if (hasContainer && flags.force !== true) mustBeFree(folder, CONTAINER_FILES);
  const hasRequests = exists(folder, REQUESTS_FILE);
  const canAsk = process.stdin.isTTY && process.stderr.isTTY && flags.json !== true && !hasRequests;
  const gathered = await gatherRequests(project, flags, canAsk ? askOnTerminal : undefined);
  const requests = gathered?.lines.length === 0 ? undefined : gathered;
  // The recording is saved at once, so that a trial that is stopped does not lose it.
  if (requests !== undefined) replace(folder, { [REQUESTS_FILE]: textOf(requests) });
  const tried = await tryWithRequests(project, first, flags, requests);
  const { guess } = tried;
  const run = testCommand(guess, tool);
  const files = {
    [system]: systemText(guess),
    [test]: testText(guess),
    ...(hasContainer && containerFiles(project.folder, tool, run)),
  };
  for (const other of namesIn(folder, SYSTEM_FILE)) moveAway(folder, other);
  replace(folder, files);
  const search = `${hasContainer ? `${IN_CONTAINER} ` : ''}${tool.exec} wavetank sim`;
  const isRecorded = guess.recorded !== undefined;
  const next = [
    ...goTo(folder),
    ...installCommands(project, guess),
    isRecorded ? search : hasContainer ? IN_CONTAINER : run,
  ];
  const reasons = [
    ...reasonsOf(project, guess),
    ...(gathered === undefined ? [] : reasonsOfRequests(gathered)),
    ...(hasRequests && requests === undefined ? [['requests', `those of ${REQUESTS_FILE}`] as const] : []),
    ...(hasContainer ? containerNotes(project.folder, tool) : []).map((text) => ['note', text] as const),
  ];
  const trial = 'evidence' in tried ? reportTrial(project, tried) : undefined;
  const names = [...Object.keys(files), ...(requests === undefined ? [] : [REQUESTS_FILE])];
  const lines = [
    `Created ${names.slice(0, -1).join(', ')} and ${names.at(-1)}, with these guesses:`,
    ...reasons.map(([label, text]) => `  ${label.padEnd(8)} ${text}`),
    ...(trial === undefined ? [] : trialLines(trial, system)),
    `${trial?.result === 'fails' ? 'Once that run works, ' : ''}${isRecorded ? 'search for bugs' : 'run the test'}:`.replace(
      /^./,
      (first) => first.toUpperCase(),
    ),
    ...next.map((command) => `  ${command}`),
    ...(isRecorded
      ? ['The same search as a test:', `  ${hasContainer ? IN_CONTAINER : run}`]
      : [
          `It sends only GET ${guess.path}. Add requests to ${system}, or take those of your tests, and search on all cores:`,
          `  ${tool.exec} wavetank init --force --record   # or --from FILE, for HAR, Postman, .http and OpenAPI`,
          `  ${search}`,
        ]),
  ];
  const { entry, port, runner } = guess;
  printResult(
    flags,
    { files: names, entry, port: port.number, runner, reasons, next, trial },
    printable(lines.join('\n')),
  );
}

/**
 * Makes the trial run with the recorded requests. A variable from the tests' environment can keep the service from starting; the
 * trial is then repeated with only the secrets among those variables.
 */
async function tryWithRequests(
  project: Project,
  first: Guess,
  flags: InitFlags,
  requests: Requests | undefined,
): Promise<Trial | Pick<Trial, 'guess'>> {
  const file = join(project.folder, REQUESTS_FILE);
  const guessOf = (): Guess => {
    if (!exists(project.folder, REQUESTS_FILE)) return first;
    const read = readRequestFile(file);
    return withRequests(first, read, variablesOf(read, file));
  };
  if (!flags.trial) return { guess: guessOf() };
  const tried = await tryWithProgress(project, guessOf());
  const fewer = requests && withSecretsOnly(requests);
  if (fewer === undefined || works(tried.evidence) || tried.evidence.obstacle !== undefined) return tried;
  const again = await tryWithProgress(project, { ...guessOf(), recorded: variablesOf(fewer.settings, file) });
  if (!works(again.evidence)) return tried;
  writeFileSync(file, textOf(fewer));
  const correction = "kept only the secrets among the tests' variables, because it does not work with all";
  return { ...again, corrections: [correction, ...again.corrections], runs: tried.runs + again.runs };
}

async function replaceRequests(folder: string, system: string, flags: InitFlags): Promise<void> {
  const project = readProject(resolve(folder), flags.entry ?? entryIn(textIn(folder, system)));
  const requests = await gatherRequests(project, flags, undefined);
  if (requests === undefined || requests.lines.length === 0)
    throw new Error(`${requests?.notes.join('\n')}\nNothing was changed`);
  const hadRequests = exists(folder, REQUESTS_FILE);
  replace(folder, { [REQUESTS_FILE]: textOf(requests) });
  const text = textIn(folder, system);
  const overridden = Object.keys({ ...requests.settings.env, ...requests.settings.envFrom }).filter((name) =>
    text.includes(`${name}:`),
  );
  const lacked = outsideHostsOf(requests.lines).filter((host) => !text.includes(host));
  const advice = !text.includes('recorded')
    ? [
        `${system} does not use it yet. \`wavetank init --force\` writes that file again. Or add these to it:`,
        `  httpClients({ recorded: '${REQUESTS_FILE}', … })`,
        `  env: { ...recordedEnv('${REQUESTS_FILE}'), … }`,
      ]
    : [
        ...(overridden.length === 0
          ? []
          : [
              `${system} has its own ${overridden.join(', ')}. Remove that, unless it is meant to replace the tests' value.`,
            ]),
        ...(lacked.length === 0
          ? []
          : [
              `${system} has no host for ${lacked.join(', ')}. \`wavetank init --force\` writes that file again.`,
            ]),
      ];
  const reasons = reasonsOfRequests(requests);
  const next = [...goTo(folder), `${project.tool.exec} wavetank sim`];
  const lines = [
    hadRequests
      ? `Replaced ${REQUESTS_FILE}, and kept the old one as ${REQUESTS_FILE}.old:`
      : `Created ${REQUESTS_FILE}:`,
    ...reasons.map(([label, reason]) => `  ${label.padEnd(8)} ${reason}`),
    ...advice,
    'Search for bugs:',
    ...next.map((command) => `  ${command}`),
  ];
  printResult(flags, { files: [REQUESTS_FILE], reasons, advice, next }, printable(lines.join('\n')));
}

/** Extracts the service's entry file from the text of an existing system file, so that the user need not repeat `--entry`. */
function entryIn(system: string): string | undefined {
  return /\bserver: await program\((?:new URL\(|join\(__dirname, )['"](\.[^'"]+)['"]/.exec(system)?.[1];
}

function addContainer(folder: string, flags: JsonFlag): void {
  const place = resolve(folder);
  manifestOf(place);
  mustBeFree(folder, CONTAINER_FILES);
  const tool = packageManagerOf(place);
  replace(folder, containerFiles(place, tool, `${tool.name} run test`));
  const next = [...goTo(folder), IN_CONTAINER];
  const notes = containerNotes(place, tool);
  const lines = [
    `Created ${CONTAINER_FILES.join(' and ')}.`,
    ...notes.map((text) => `  note     ${text}`),
    'Run the script "test", or a command that you add at the end:',
    ...next.map((command) => `  ${command}`),
  ];
  printResult(
    flags,
    { files: CONTAINER_FILES, reasons: notes.map((text) => ['note', text]), next },
    printable(lines.join('\n')),
  );
}

async function tryWithProgress(project: Project, first: Guess): Promise<Trial> {
  const show = (text: string): void => (process.stderr.isTTY ? rewriteLine(process.stderr, text) : undefined);
  let runs = 0;
  const trial = await tryGuess(project, first, (guess) => {
    show(`Trying the service in the simulator, run ${(runs += 1)} (--no-trial skips this)`);
    return attempt(project.folder, guess);
  });
  show('');
  return trial;
}

function goTo(folder: string): readonly string[] {
  return folder === '.' ? [] : [`cd ${quoted(folder)}`];
}

function mustBeFree(folder: string, names: readonly string[], otherWay = ''): void {
  const taken = names.find((name) => exists(folder, name));
  if (taken !== undefined)
    throw new Error(`${taken} exists, and nothing was changed. Edit it, or move it away first${otherWay}`);
}

function exists(folder: string, name: string): boolean {
  return lstatSync(join(folder, name), { throwIfNoEntry: false }) !== undefined;
}

function moveAway(folder: string, name: string): void {
  if (exists(folder, name)) renameSync(join(folder, name), join(folder, `${name}.old`));
}

function replace(folder: string, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    moveAway(folder, name);
    writeFileSync(join(folder, name), text, { flag: 'wx' });
  }
}
