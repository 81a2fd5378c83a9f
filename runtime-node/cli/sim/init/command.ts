/** `wavetank init`: adds a simulated test to the project of an HTTP service. It changes none of the project's own files. */

import { join, resolve } from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { REQUESTS_FILE, SCHEMA_FILE } from '../../../tester/requests/format.js';
import { parseRequestFile, readRequestFile } from '../../../tester/requests/read.js';
import { variablesOf } from '../../../tester/requests/recorded-env.js';
import { quoted } from '../../../adapter/support/quoted.js';
import { reasonOf } from '../../../adapter/support/reason.js';
import { printable } from '../../../adapter/support/terminal.js';
import { wholeNumber } from '../../shared/arguments.js';
import { printResult, withJsonOption, type JsonFlag } from '../../shared/json-option.js';
import { refuse, refuseArguments } from '../../shared/refuse.js';
import { CONTAINER_FILES, containerFiles, containerNotes, IN_CONTAINER } from '../container-files.js';
import { packageManagerOf } from '../../../service/modules/package-manager.js';
import { asTested, guessWithRequests } from '../../../tester/init/as-tested.js';
import { fileNames, systemText, testCommand, testText } from '../../../tester/init/files.js';
import { guessProject, type Choices } from '../../../tester/init/guess.js';
import { BUILD_NOTE, buildNext, builtConfigOf, usesNext } from '../../../tester/init/next-build.js';
import { exists, moveAway, replace } from '../../../tester/init/old-files.js';
import { askForEntry, completedEntry } from '../../../tester/init/own-entry.js';
import { manifestOf, namesIn, readProject, textIn } from '../../../tester/init/project.js';
import { setExitCode } from './exit-code.js';
import {
  headlineOf,
  installCommands,
  reasonsOf,
  reportTrial,
  trialLines,
} from '../../../tester/init/report.js';
import {
  filesOf,
  outsideHostsOf,
  reasonsOfRequests,
  testedBefore,
  type Requests,
} from '../../../tester/init/request-files.js';
import {
  askOnTerminal,
  asksToRecord,
  gatherRequests,
  type RequestFlags,
} from '../../../tester/init/requests.js';
import { RUNNERS } from '../../../tester/init/runner.js';
import { otherDatabasesOf, WITHOUT_COMPARISON } from '../../../tester/init/services.js';
import { keepRows } from '../../../tester/init/start-rows.js';
import { makeTrial } from '../../../tester/init/trial/trial.js';
import { isOwnPort } from '../../../tester/init/variables.js';

interface InitFlags extends Choices, JsonFlag, RequestFlags {
  readonly force?: boolean;
  readonly retry?: boolean;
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
    .option(
      '--port <number>',
      'the port on which it listens (default: from the trial)',
      wholeNumber('--port', 1),
    )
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
    .option('--table <name>', 'also record this table, now and later; repeatable', collect)
    .addOption(
      new Option(
        '--from <file>',
        'take the requests from a HAR, Postman, .http or OpenAPI file, or variables from an environment; repeatable',
      )
        .argParser(collect)
        .conflicts(['testCommand', 'serve', 'table']),
    )
    .option('--variable <name=value>', 'a variable of those files; repeatable', variable)
    .option('--host <host:port>', 'the service among the hosts of those files (default: a guess)')
    .option('--force', 'write the files again, and keep the old ones as *.old')
    .addOption(
      new Option('--retry', 'go on after your edit of wavetank.entry.mjs or the system file').conflicts([
        'entry',
        'port',
        'record',
        'from',
        'testCommand',
        'serve',
        'table',
        'force',
        'trial',
        'docker',
        'onlyDocker',
      ]),
    )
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
        'table',
        'force',
      ]),
    )
    .addHelpText(
      'after',
      '\nIt runs the service in the simulator to correct its guesses. It creates a system file, a test, and the files of the recorded requests and schema. It changes no other. If the service does not start, it also creates wavetank.entry.mjs for you to complete. If the system file exists, --record and --from replace only the recorded files.\n\nExit codes: 0 created, 1 the project cannot be used or has such a file, 2 bad arguments, 3 created, but that run fails.\n\nExamples:\n  wavetank init --record\n  wavetank init --from openapi.yaml',
    )
    .action(async (folder: string, flags: InitFlags, command: Command) => {
      if ((flags.port ?? 0) > 65_535) refuseArguments(command, '--port wants a number from 1 to 65535');
      if (flags.record === true && (flags.from ?? flags.onlyDocker) !== undefined)
        refuseArguments(command, '--record goes with neither --from nor --only-docker');
      if (flags.record === false && asksToRecord(flags))
        refuseArguments(
          command,
          '--table, --test-command and --serve record, so they cannot go with --no-record',
        );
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

function collect(value: string, before: readonly string[] | undefined): readonly string[] {
  return [...(before ?? []), value];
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
  if (flags.retry === true) return (await import('./retry.js')).retry(folder, existing, flags);
  const wantsRequests = asksToRecord(flags) || flags.from !== undefined;
  if (existing !== undefined && wantsRequests && flags.docker !== true)
    return replaceRequests(folder, existing, flags);
  const found = readProject(resolve(folder), flags.entry ?? completedEntry(folder));
  const { tool } = found;
  const plain = guessProject(found, flags);
  const { system, test } = fileNames(plain);
  const hasContainer = flags.docker === true;
  const otherWays = hasContainer
    ? ', or use --only-docker'
    : '. --retry tries your edit, --record or --from replaces only the requests, and --force all files';
  if (flags.force !== true) mustBeFree(folder, [existing ?? system, test], otherWays);
  if (hasContainer && flags.force !== true) mustBeFree(folder, CONTAINER_FILES);
  for (const name of otherDatabasesOf(found))
    process.stderr.write(`The project uses ${name}. ${WITHOUT_COMPARISON}.\n`);
  const hasRequests = exists(folder, REQUESTS_FILE);
  const gathered = await gatherRequests(
    found,
    flags,
    hasRequests && !wantsRequests ? undefined : askerFor(flags),
  );
  const requests = gathered?.lines.length === 0 ? undefined : gathered;
  // The recording is saved at once, so that a trial that is stopped does not lose it.
  const recordedFiles = requests === undefined ? [] : saveRequests(folder, requests, []);
  const file = resolve(folder, REQUESTS_FILE);
  const read = exists(folder, REQUESTS_FILE) ? readRequestFile(file) : undefined;
  const project = asTested(found, read ?? {});
  const first = read === undefined ? plain : guessWithRequests(project, flags, read, variablesOf(read, file));
  const whyEmpty = requests === undefined ? gathered?.notes[0] : undefined;
  const mayBuild = flags.trial && requests?.settings.tested !== undefined && usesNext(project);
  const obstacle = mayBuild
    ? buildNext(project, first.recorded ?? {})
    : whyEmpty !== undefined && read === undefined
      ? 'there are no requests'
      : undefined;
  const built = mayBuild ? { ...first, builtConfig: builtConfigOf(project) } : first;
  const tried = flags.trial ? await makeTrial(project, built, obstacle) : undefined;
  const guess = tried?.guess ?? first;
  const run = testCommand(guess, tool);
  const files = {
    [system]: systemText(guess, tried?.evidence.replay),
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
    ...(gathered === undefined
      ? []
      : reasonsOfRequests(gathered, guess.schema.type === 'recorded' ? guess.schema.startTables : [])),
    ...(hasRequests && requests === undefined ? [['requests', `those of ${REQUESTS_FILE}`] as const] : []),
    ...(hasContainer ? containerNotes(project.folder, tool) : []).map((text) => ['note', text] as const),
  ];
  const trial = tried && reportTrial(project, tried, askForEntry(folder, tried, read));
  const headline = whyEmpty === undefined ? trial && headlineOf(trial, system) : `Not ready: ${whyEmpty}.`;
  const names = [...Object.keys(files), ...recordedFiles, ...[trial?.entry ?? []].flat()];
  const lines = [
    ...(headline === undefined ? [] : [headline]),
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
  setExitCode(trial);
}

function askerFor({ json }: JsonFlag): typeof askOnTerminal | undefined {
  return process.stdin.isTTY && process.stderr.isTTY && json !== true ? askOnTerminal : undefined;
}

/** Returns the names of the files. @throws TypeError if the reader would refuse them. */
function saveRequests(folder: string, requests: Requests, startTables: readonly string[]): readonly string[] {
  const files = filesOf(requests, startTables);
  parseRequestFile(files[REQUESTS_FILE] ?? '', join(folder, REQUESTS_FILE));
  replace(folder, files);
  keepRows(folder, requests);
  return Object.keys(files);
}

async function replaceRequests(folder: string, system: string, flags: InitFlags): Promise<void> {
  const project = readProject(resolve(folder), flags.entry ?? entryIn(textIn(folder, system)));
  const gathered = await gatherRequests(project, flags, askerFor(flags));
  if (gathered === undefined || gathered.lines.length === 0)
    throw new Error(`${gathered?.notes.join('\n')}\nNothing was changed`);
  const text = textIn(folder, system);
  const hadRequests = exists(folder, REQUESTS_FILE);
  const usesRecording = text.includes('recorded');
  const hasOwnSchema = usesRecording && !exists(folder, SCHEMA_FILE) && !text.includes(SCHEMA_FILE);
  const requests = hasOwnSchema ? { ...gathered, schema: undefined } : gathered;
  const { startTables = [] } = testedBefore(folder);
  const files = saveRequests(folder, requests, startTables);
  const overridden = Object.keys({ ...requests.settings.env, ...requests.settings.envFrom }).filter(
    (name) => new RegExp(`\\b${name}:`).test(text) && !isOwnPort(name),
  );
  const lacked = outsideHostsOf(requests.lines).filter((host) => !text.includes(host));
  const advice = !usesRecording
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
  const reasons = [
    ...reasonsOfRequests(requests, startTables),
    ...(usesNext(project) || text.includes('/next/dist/') ? [['note', BUILD_NOTE] as const] : []),
  ];
  const commands = usesRecording ? ['sim'] : ['init --force', 'sim'];
  const next = [...goTo(folder), ...commands.map((command) => `${project.tool.exec} wavetank ${command}`)];
  const lines = [
    hadRequests
      ? `Replaced ${files.join(' and ')}, and kept the old content in *.old:`
      : `Created ${files.join(' and ')}:`,
    ...reasons.map(([label, reason]) => `  ${label.padEnd(8)} ${reason}`),
    ...advice,
    'Search for bugs:',
    ...next.map((command) => `  ${command}`),
  ];
  printResult(flags, { files, reasons, advice, next }, printable(lines.join('\n')));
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

function goTo(folder: string): readonly string[] {
  return folder === '.' ? [] : [`cd ${quoted(folder)}`];
}

function mustBeFree(folder: string, names: readonly string[], otherWay = ''): void {
  const taken = names.find((name) => exists(folder, name));
  if (taken !== undefined)
    throw new Error(`${taken} exists, and nothing was changed. Edit it, or move it away first${otherWay}`);
}
