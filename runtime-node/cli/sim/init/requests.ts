/** Gets the requests for `wavetank init`: by recording the project's tests, or from the files of other tools. */

import { basename } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { many } from '../../../../sim/story/rows.js';
import {
  MAX_FILE_BYTES,
  MAX_REQUESTS,
  REQUESTS_FILE,
  textOfLines,
  type Line,
  type RequestFile,
  type Settings,
} from '../../../simulator/requests/format.js';
import { parseRequestFile } from '../../../simulator/requests/read.js';
import { listed } from '../../../simulator/requests/text.js';
import { quoted } from '../../../support/quoted.js';
import { printable } from '../../../support/terminal.js';
import type { Guess } from './guess.js';
import { fieldsOf } from './packages.js';
import { localPath, type Project } from './project.js';
import type { Variables } from './saved-variables.js';
import { isSecret } from './variables.js';

export interface RequestFlags {
  readonly record?: boolean;
  readonly testCommand?: string;
  readonly serve?: string | true;
  readonly from?: readonly string[];
  readonly variable?: Readonly<Record<string, string>>;
  readonly host?: string;
}

export interface Requests {
  /** A command, or the names of files. */
  readonly source: string;
  /** The lines of the request file. Empty if no request was found, and `notes` then says why. */
  readonly lines: readonly Line[];
  readonly settings: Settings;
  readonly notes: readonly string[];
}

const SCRIPTS = /^test(?:[:-](?:integration|int|api|e2e))?$/;
/** Matches test scripts that send no HTTP requests from Node: browser tests, and the placeholder that `npm init` writes. */
const NO_HTTP_TESTS = /playwright|cypress|no test specified/;
/** The space reserved for the first line. */
const SPARE_BYTES = 1 << 20;

/** The script "test" and those for integration tests, because either can have the HTTP tests. A script that "test" calls runs only once. */
export function testCommandsOf({ manifest, tool }: Project): readonly string[] {
  const scripts = Object.entries(fieldsOf(manifest['scripts'])).filter(
    ([name, command]) => SCRIPTS.test(name) && !NO_HTTP_TESTS.test(String(command)),
  );
  const main = String(scripts.find(([name]) => name === 'test')?.[1]);
  return scripts
    .filter(([name]) => name === 'test' || !main.includes(name))
    .map(([name]) =>
      name === 'test' && tool.name !== 'bun' ? `${tool.name} test` : `${tool.name} run ${name}`,
    );
}

/** Undefined unless the user asks for requests, by a flag or by an answer. @throws Error with the cause and the remedy. */
export async function gatherRequests(
  project: Project,
  flags: RequestFlags,
  ask: ((question: string) => Promise<boolean>) | undefined,
): Promise<Requests | undefined> {
  const { from, host, variable: variables } = flags;
  if (from !== undefined) {
    const { convertFiles } = await import('../../../simulator/requests/sources/convert.js');
    const converted = await convertFiles(from, { folder: project.folder, host, variables });
    return withinLimits({
      ...converted,
      source: from.map((file) => basename(file)).join(', '),
      settings: {},
    });
  }
  const commands = flags.testCommand === undefined ? testCommandsOf(project) : [flags.testCommand];
  if (asksToRecord(flags)) {
    if (commands.length > 0)
      return record(project, commands, flags.serve === true ? startCommandOf(project) : flags.serve);
    throw new Error(
      'package.json has no script "test". Name the command with --test-command, or give requests with --from FILE',
    );
  }
  if (flags.record === false || commands.length === 0) return undefined;
  const question = [
    `Wavetank can run \`${commands.join('` and `')}\` once and record the HTTP requests, with the tables before each.`,
    `It only reads, and only a database on this computer. ${REQUESTS_FILE} will hold test data and tokens.`,
    'Record the tests?',
  ];
  return (await ask?.(question.join('\n'))) === true ? record(project, commands) : undefined;
}

export function asksToRecord({ record: isAsked, testCommand, serve }: RequestFlags): boolean {
  return isAsked === true || (testCommand ?? serve) !== undefined;
}

function startCommandOf(project: Project): string {
  const { script, file } = project.entry;
  return script === undefined
    ? `node ${quoted(localPath(project, file))}`
    : `${project.tool.name} run ${script}`;
}

/** Enter means yes. The end of the input means no. */
export async function askOnTerminal(question: string): Promise<boolean> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr, terminal: false });
  const ended = new Promise<string>((resolve) => terminal.once('close', () => resolve('no')));
  const answer = await Promise.race([terminal.question(`${question} [Y/n] `), ended]);
  terminal.close();
  return /^(?:y|yes)?$/i.test(answer.trim());
}

async function record(project: Project, commands: readonly string[], serve?: string): Promise<Requests> {
  const [{ runTests }, { assemble }, { settle }] = await Promise.all([
    import('./recording/run-tests.js'),
    import('./recording/assemble.js'),
    import('./recording/settings.js'),
  ]);
  const runs = [];
  for (const command of commands) {
    process.stderr.write(
      printable(`Recording \`${command}\`. If it waits for changes, end it with Ctrl-C.\n`),
    );
    runs.push({ command, ...(await runTests(project.folder, command, undefined, serve)) });
  }
  const recording = assemble(
    project.folder,
    runs.flatMap(({ threads }) => threads),
  );
  const { lines, settings, notes } = settle(project, recording, process.env);
  const failures = runs.flatMap(({ command, failure }) =>
    failure === undefined ? [] : `\`${command}\` has failed with ${failure}`,
  );
  const outcome =
    lines.length > 0
      ? failures.map((text) => `${text}. The requests that it sent are kept`)
      : recording.unrecorded.length > 0
        ? [
            `no request was recorded. The tests call ${listed(recording.unrecorded)}, but do not start a server there. If your service runs there, stop it. Then run \`wavetank init --force --serve\`, which starts it with \`${startCommandOf(project)}\` and records it`,
          ]
        : failures.length > 0
          ? [
              `no request was recorded, and ${failures.join(' and ')}. Make the tests pass, with their database running, and record again`,
            ]
          : [
              'the tests sent no HTTP request to a service in Node. Name other tests with --test-command, or give requests with --from FILE',
            ];
  return withinLimits({
    // Strip `NAME=value` assignments from the commands, because they can hold secrets.
    source: commands.join(' and ').replace(/\b[A-Z_][A-Z\d_]*=(?:"[^"]*"|'[^']*'|\S*) */g, ''),
    lines,
    settings,
    notes: [...outcome, ...recording.notes, ...notes],
  });
}

/** Cuts the recording to the limits of a request file. The end is dropped, because a line depends only on earlier lines. */
export function withinLimits(requests: Requests): Requests {
  let [bytes, count] = [SPARE_BYTES, 0];
  const end = requests.lines.findIndex(
    (line) =>
      (bytes += Buffer.byteLength(JSON.stringify(line)) + 1) > MAX_FILE_BYTES ||
      (count += Number('path' in line)) > MAX_REQUESTS,
  );
  if (end < 0) return requests;
  const [lines, rest] = [requests.lines.slice(0, end), requests.lines.slice(end)];
  const note = `left out the last ${many(rest.filter((line) => 'path' in line).length, 'request')}, because a file holds ${MAX_REQUESTS} requests or ${MAX_FILE_BYTES >> 20} MiB`;
  return {
    ...requests,
    lines: lines.some((line) => 'path' in line) ? lines : [],
    notes: [...requests.notes, note],
  };
}

/** @throws TypeError if the reader would refuse it. */
export function textOf({ source, lines, settings }: Requests): string {
  const text = textOfLines(source, lines, settings);
  parseRequestFile(text, REQUESTS_FILE);
  return text;
}

export function outsideHostsOf(lines: readonly Line[]): readonly string[] {
  return [...new Set(lines.flatMap((line) => ('outside' in line ? line.outside : [])))];
}

/** The lines of the report. */
export function reasonsOfRequests({
  source,
  lines,
  settings,
  notes,
}: Requests): readonly (readonly [label: string, text: string])[] {
  const requests = lines.filter((line) => 'path' in line);
  const writes = requests.filter(({ method = '' }) => !/^(?:GET|HEAD|OPTIONS)$/.test(method)).length;
  const withTables = lines.filter((line) => 'tables' in line).length;
  const tables =
    withTables === 0
      ? ''
      : `, with the tables before ${withTables === requests.length ? 'each' : withTables}`;
  const names = Object.keys(settings.env ?? {});
  const hosts = outsideHostsOf(lines);
  const found = [
    ['requests', `${requests.length} from ${source}${tables}; ${writes} can write`],
    ...(names.length === 0 ? [] : [['env', `${names.join(', ')}, as in the tests`] as const]),
    ...(hosts.length === 0
      ? []
      : [['outside', `${hosts.join(', ')}, with the answers of the tests' mocks`] as const]),
    ['note', `${REQUESTS_FILE} holds test data and tokens. Read it before you commit it`],
  ] as const;
  return [...(requests.length === 0 ? [] : found), ...notes.map((note) => ['note', note] as const)];
}

/**
 * Adapts the guess to the recorded requests. For the trial run it picks a GET that needs no login and no existing row, because
 * such a request often reveals a missing table.
 */
export function withRequests(
  guess: Guess,
  { sequences, outside = [] }: RequestFile,
  recorded: Variables,
): Guess {
  const plain = sequences
    .flatMap(({ requests }) => requests)
    .find(
      ({ method, path, route = path, status, headers }) =>
        method === 'GET' &&
        status === 200 &&
        route === path &&
        /^[\w/.-]+$/.test(path) &&
        !('authorization' in headers || 'cookie' in headers),
    );
  // Prefer the tests' secrets to those of the start script, because the recorded tokens are valid only with them.
  const env = Object.entries(guess.env).filter(([name]) => !(name in recorded && isSecret(name)));
  const hosts = [...new Set(outside.map((line) => line.outside))];
  const forward = hosts.flatMap(
    (host) =>
      /^localhost-(\d+)$/
        .exec(host)
        ?.slice(1)
        .map((port) => [port, `${host}:80`]) ?? [],
  );
  return {
    ...guess,
    recorded,
    outside: hosts,
    forward: Object.fromEntries(forward) as Guess['forward'],
    env: Object.fromEntries(env),
    path: plain?.path ?? guess.path,
  };
}

/**
 * Returns the requests with only the secrets among the tests' variables. Undefined if all variables are secrets, so that nothing
 * would change.
 */
export function withSecretsOnly(requests: Requests): Requests | undefined {
  const { env = {}, envFrom = {} } = requests.settings;
  const secrets = (all: Variables): Variables =>
    Object.fromEntries(Object.entries(all).filter(([name]) => isSecret(name)));
  return Object.keys({ ...env, ...envFrom }).every(isSecret)
    ? undefined
    : { ...requests, settings: { env: secrets(env), envFrom: secrets(envFrom) } };
}
