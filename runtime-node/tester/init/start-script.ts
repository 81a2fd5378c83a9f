/** Follows a script of package.json to the program that it starts. No program is run. */

import { existsSync } from 'node:fs';
import { posix, resolve } from 'node:path';
import { textOf, tokensOf } from '../programs/node/children/shell-syntax.js';
import { decodeLeniently } from '../../adapter/support/decode-text.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import { dryRun, type ShellCommand } from './dry-run.js';

/** Paths of files begin at the project's folder. */
export interface Start {
  /** That folder. With it, scripts are observed in a dry run. Without it, or if that is impossible, their text is read. */
  readonly folder?: string;
  /** The working directory. */
  readonly cwd: string;
  /** A file, or with `isCommand` the command of a package. Undefined where the tool has a default. */
  readonly entry: string | undefined;
  readonly isCommand: boolean;
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly envFiles: readonly string[];
  readonly preload: readonly string[];
  /** The other commands of the script. */
  readonly leftOut: readonly string[];
}

type Scripts = Readonly<Record<string, unknown>>;

const RUNNER =
  /^(node|nodejs|tsx|ts-node(-dev|-esm)?|tsnd|node-dev|nodemon|babel-node|esno|vite-node|pm2(-runtime)?|forever)$/;
const WRAPPER = /^(cross-env|env|export|set|exec|npx|--|-y|--yes)$/;
const PRELOAD = /^(-r|--require|--import)$/;
const ENV_FILE = /^--env-file(-if-exists)?$/;
const TAKES_VALUE =
  /^(-[CPOweid]|--(conditions|(experimental-)?loader|project|tsconfig|compiler(-options)?|watch-path|ext|ignore(-watch)?|include|exclude|delay|signal|config|title|name|disable-warning|max-old-space-size))$/;
/** Compilers that are skipped, because the simulator's loader does their work. */
const COMPILER =
  /^(tsx|ts-node|tsconfig-paths|source-map-support|esbuild-register|@swc-node\/register|@swc\/register)(\/|$)/;
/** Scripts can call each other in a circle. */
const MAX_DEPTH = 24;

export const NO_START: Start = {
  cwd: '.',
  entry: undefined,
  isCommand: false,
  argv: [],
  env: {},
  envFiles: [],
  preload: [],
  leftOut: [],
};

export function readStart(
  script: string,
  scripts: Scripts,
  before: Start = NO_START,
  more: readonly string[] = [],
  depth = 0,
): Start {
  const observed =
    before.folder === undefined ? undefined : dryRun(script, resolve(before.folder, before.cwd));
  const commands = observed ?? commandsOf(script);
  if (commands === undefined) return { ...before, leftOut: [...before.leftOut, script] };
  return readCommands(commands, scripts, before, more, depth);
}

/** The last command is the program. */
function readCommands(
  commands: readonly ShellCommand[],
  scripts: Scripts,
  before: Start,
  more: readonly string[],
  depth: number,
): Start {
  let start = before;
  for (const { place, words } of commands.slice(0, -1)) {
    const [tool = '', ...rest] = words.slice(words.findIndex((word) => !/^\w+=/.test(word)));
    if (/^(set|export)$/.test(tool)) start = readCommand(words, {}, start, depth);
    else if (/^(\.|source)$/.test(tool))
      start = { ...start, envFiles: [...start.envFiles, posix.join(before.cwd, place, rest[0] ?? '')] };
    else start = { ...start, leftOut: [...start.leftOut, [tool, ...rest].join(' ')] };
  }
  const { place = '.', words = [] } = commands.at(-1) ?? {};
  return readCommand([...words, ...more], scripts, { ...start, cwd: posix.join(before.cwd, place) }, depth);
}

function pathOf({ cwd }: Start, name: string): string {
  return cwd === '.' || name.startsWith('/') ? name : `./${posix.join(cwd, name)}`;
}

/** Undefined unless the words run a file of the shell that can be observed. */
function commandsOfFile(
  { folder, cwd }: Start,
  words: readonly string[],
): readonly ShellCommand[] | undefined {
  const argv = words.slice(/^(ba)?sh$/.test(words[0] ?? '') ? 1 : 0);
  if (folder === undefined || argv[0]?.endsWith('.sh') !== true) return undefined;
  const file = resolve(folder, cwd, argv[0]);
  return existsSync(file)
    ? dryRun(readTextFile(file, decodeLeniently), resolve(folder, cwd), argv)
    : undefined;
}

/**
 * The commands of a script, without the part after a pipe, a redirection or `||`. A variable gets its default, or stays as it is
 * written. Undefined if a quote is not closed.
 */
function commandsOf(script: string): readonly ShellCommand[] | undefined {
  const tokens = tokensOf(script.replace(/\$\{\w+:?[-=]([^}]*)\}/g, '$1'), true);
  if ('type' in tokens) return undefined;
  const commands: string[][] = [[]];
  let isSkipped = false;
  for (const token of tokens) {
    if (typeof token !== 'string') {
      if (!isSkipped) commands.at(-1)?.push(textOf(token, () => ''));
    } else if (/^(&&?|;|\n)$/.test(token)) {
      commands.push([]);
      isSkipped = false;
    } else isSkipped ||= token !== '(';
  }
  let place = '.';
  return commands.flatMap((words) => {
    if (words[0] === 'cd' && words[1]?.startsWith('/') === false) place = posix.join(place, words[1]);
    return words.length === 0 || words[0] === 'cd' ? [] : { place, words };
  });
}

function readCommand(
  [first, ...rest]: readonly string[],
  scripts: Scripts,
  start: Start,
  depth: number,
): Start {
  if (first === undefined || depth > MAX_DEPTH) return start;
  const goOn = (words: readonly string[], now = start): Start => readCommand(words, scripts, now, depth);
  const [, variable, value = ''] = /^(\w+)=(.*)$/s.exec(first) ?? [];
  if (variable === 'NODE_OPTIONS')
    return goOn(rest, readFlags('node', commandsOf(value)?.[0]?.words ?? [], start, depth));
  if (variable !== undefined) return goOn(rest, { ...start, env: { ...start.env, [variable]: value } });
  const tool = first.replace(/^(\.\/)?node_modules\/\.bin\//, '');
  if (WRAPPER.test(tool)) return goOn(rest);
  if (RUNNER.test(tool)) return readFlags(tool, rest, start, depth);
  if (tool === 'nest')
    return { ...readFlags(tool, rest, start, depth), entry: 'nest', isCommand: true, argv: rest };
  if (/^(dotenvx?|env-cmd)$/.test(tool)) {
    const files: string[] = [];
    while (/^(-|run$)/.test(rest[0] ?? ''))
      if (/^(-[ef]|--(env-)?file)$/.test(rest.shift() ?? '')) files.push(...rest.splice(0, 1));
    return goOn(rest, {
      ...start,
      envFiles: [
        ...start.envFiles,
        ...(files.length > 0 ? files.reverse() : ['.env']).map((name) => pathOf(start, name)),
      ],
    });
  }
  if (/^(npm|pnpm|yarn)$/.test(tool)) {
    const [name = '', ...more] = rest.slice(
      rest.findIndex((word) => !/^(run(-script)?|exec|-.*)$/.test(word)),
    );
    const script = scripts[name];
    return typeof script === 'string'
      ? readStart(
          script,
          scripts,
          start,
          more.filter((word) => word !== '--'),
          depth + 1,
        )
      : readCommand([name, ...more], scripts, start, depth + 1);
  }
  const ofFile = commandsOfFile(start, [tool, ...rest]);
  if (ofFile !== undefined) return readCommands(ofFile, scripts, start, [], depth + 1);
  const isCommand = !/[\\/]/.test(tool);
  return { ...start, entry: isCommand ? tool : pathOf(start, tool), isCommand, argv: rest };
}

function readFlags(tool: string, given: readonly string[], before: Start, depth: number): Start {
  const hasVerb = /^(tsx watch|(nest|pm2.*|forever) start)$/.test(`${tool} ${given[0]}`);
  const words = given.slice(hasVerb ? 1 : 0);
  const isNodemon = tool === 'nodemon';
  const rest: string[] = [];
  let start = before;
  let exec: string | undefined;
  for (let word; (word = words.shift()) !== undefined;) {
    const [flag = '', attached] = word.split(/=(.*)/s);
    const value = (): string => attached ?? words.shift() ?? '';
    // Only nodemon has flags of its own after the file.
    if (isNodemon && /^(-x|--exec)$/.test(flag)) exec = value();
    else if (isNodemon && /^(-[wei]|--(watch|ext|ignore|delay))$/.test(flag)) value();
    else if (word === '--' && tool !== 'node') continue;
    else if (rest.length > 0 || !word.startsWith('-')) rest.push(word);
    else if (ENV_FILE.test(flag)) start = { ...start, envFiles: [...start.envFiles, pathOf(start, value())] };
    else if (PRELOAD.test(flag))
      start = {
        ...start,
        preload: [...start.preload, value().replace(/^\..*/, (name) => pathOf(before, name))].filter(
          (name) => !COMPILER.test(name),
        ),
      };
    else if (TAKES_VALUE.test(flag) || (flag === '--watch' && /-dev$|tsnd/.test(tool))) value();
  }
  return exec === undefined
    ? { ...start, entry: rest[0] && pathOf(start, rest[0]), argv: rest.slice(1) }
    : readStart(exec, {}, start, rest, depth + 1);
}
