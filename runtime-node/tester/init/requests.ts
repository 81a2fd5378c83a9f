/** Gets the requests for `wavetank init`: by recording the project's tests, or from the files of other tools. */

import { basename } from 'node:path';
import { createInterface } from 'node:readline/promises';
import { REQUESTS_FILE } from '../requests/format.js';
import { usesNext } from './next-build.js';
import { fieldsOf } from './packages.js';
import type { Project } from './project.js';
import type { TestCommand } from './recording/record.js';
import { testedBefore, withinLimits, type Requests } from './request-files.js';

export interface RequestFlags {
  readonly record?: boolean;
  readonly testCommand?: string;
  readonly serve?: string | true;
  readonly table?: readonly string[];
  readonly from?: readonly string[];
  readonly variable?: Readonly<Record<string, string>>;
  readonly host?: string;
}

/** @param usual the answer that Enter gives. */
type Ask = (question: string, usual?: boolean) => Promise<boolean>;

interface Candidate {
  readonly command: string;
  /** The user expects the script "test", or the command of --test-command. */
  readonly isExpected: boolean;
}

const SCRIPTS = /^test(?:[:-](?:integration|int|api|e2e))?$/;
/** Matches test scripts that send no HTTP requests from Node: browser tests, and the placeholder that `npm init` writes. */
const NO_HTTP_TESTS = /playwright|cypress|no test specified/;

/** The script "test" and those for integration tests, because either can have the HTTP tests. A script that "test" calls runs only once. */
export function testCommandsOf({ manifest, tool }: Project): readonly Candidate[] {
  const scripts = Object.entries(fieldsOf(manifest['scripts'])).filter(
    ([name, command]) => SCRIPTS.test(name) && !NO_HTTP_TESTS.test(String(command)),
  );
  const main = String(scripts.find(([name]) => name === 'test')?.[1]);
  return scripts
    .filter(([name]) => name === 'test' || !main.includes(name))
    .map(([name]) => ({
      command: name === 'test' && tool.name !== 'bun' ? `${tool.name} test` : `${tool.name} run ${name}`,
      isExpected: name === 'test',
    }));
}

/** Undefined unless the user asks for requests, by a flag or by an answer. @throws Error with the cause and the remedy. */
export async function gatherRequests(
  project: Project,
  flags: RequestFlags,
  ask: Ask | undefined,
): Promise<Requests | undefined> {
  const { from, host, variable: variables } = flags;
  if (from !== undefined) {
    const { convertFiles } = await import('../requests/sources/convert.js');
    const converted = await convertFiles(from, { folder: project.folder, host, variables });
    return withinLimits({
      ...converted,
      source: from.map((file) => basename(file)).join(', '),
      settings: {},
    });
  }
  const commands =
    flags.testCommand === undefined
      ? testCommandsOf(project)
      : [{ command: flags.testCommand, isExpected: true }];
  if (asksToRecord(flags)) {
    if (commands.length > 0) return record(project, await allowed(commands, ask), flags);
    throw new Error(
      'package.json has no script "test". Name the command with --test-command, or give requests with --from FILE',
    );
  }
  if (flags.record === false || commands.length === 0) return undefined;
  const question = [
    `Wavetank can run \`${commands.map(({ command }) => command).join('` and `')}\` once and record the HTTP requests, with the tables before each.`,
    `The tests change their database as usual. The recorder only reads, and only a database on this computer. ${REQUESTS_FILE} will hold test data and tokens.`,
    ...(usesNext(project) ? ['Afterwards it runs `next build`.'] : []),
    'Record the tests?',
  ];
  return (await ask?.(question.join('\n'))) === true
    ? record(project, await allowed(commands, ask), flags)
    : undefined;
}

/** A command that the user does not expect needs a yes, or else is confined. */
async function allowed(
  commands: readonly Candidate[],
  ask: Ask | undefined,
): Promise<readonly TestCommand[]> {
  const chosen: TestCommand[] = [];
  for (const { command, isExpected } of commands) {
    if (
      isExpected ||
      ask === undefined ||
      (await ask(`Run \`${command}\`? Check that it is aimed at no deployed server.`, false))
    )
      chosen.push({ command, isConfined: !isExpected && ask === undefined });
  }
  return chosen;
}

export function asksToRecord({ record: isAsked, testCommand, serve, table }: RequestFlags): boolean {
  return isAsked === true || (testCommand ?? serve ?? table) !== undefined;
}

/** The end of the input means no. */
export async function askOnTerminal(question: string, usual = true): Promise<boolean> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr, terminal: false });
  const ended = new Promise<string>((resolve) => terminal.once('close', () => resolve('no')));
  const answer = await Promise.race([terminal.question(`${question} ${usual ? '[Y/n]' : '[y/N]'} `), ended]);
  terminal.close();
  return answer.trim() === '' ? usual : /^y(?:es)?$/i.test(answer.trim());
}

async function record(
  project: Project,
  commands: readonly TestCommand[],
  { serve, table = [] }: RequestFlags,
): Promise<Requests> {
  const recorder = await import('./recording/record.js');
  const tables = new Set([...(testedBefore(project.folder).tables ?? []), ...table]);
  return withinLimits(await recorder.record(project, commands, serve, [...tables]));
}
