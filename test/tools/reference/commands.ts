/** The page of commands and flags, generated from the definitions that also give `--help`. */

import type { Argument, Command, Option } from 'commander';

import { createProgram } from '../../../runtime-node/cli/program.js';
import { FLAG_SETS, type FlagSet } from './flag-sets.js';
import { code, codeBlock, escaped, linkTo, page, table } from './markdown.js';

const SINGLE_FLAGS = 'Single flags';
/** A flag outside the sets is described only once if this number of commands have it with the same text. */
const MIN_SHARING_COMMANDS = 8;
const EXIT_CODES = /^Exit codes:.*(\n.+)*/m;

/** What the page says only once. */
interface Shared {
  /** By title. */
  readonly sets: ReadonlyMap<string, readonly Option[]>;
  readonly singles: readonly Option[];
  /** The text that each command's help prints after the flags: notes, exit codes and examples. */
  readonly notes: ReadonlyMap<Command, string>;
}

export async function commandsPage(): Promise<string> {
  const program = await createProgram();
  const commands = commandsBelow(program);
  const sets = new Map(FLAG_SETS.map((set) => [set.title, flagsOfSet(set, commands)]));
  const singles = singleFlagsOf(commands.flatMap((command) => flagsOutside(sets, command)));
  const notes = new Map(commands.map((command) => [command, notesOf(command)]));
  return page('Commands', [
    '`wavetank COMMAND --help` prints the same for one command. A subcommand has the exit codes of its command, unless it lists its own.',
    ...overviewOf(program),
    '## Shared flags',
    'Several commands take these flags. The section of each command says which of them it takes.',
    ...[...sets, [SINGLE_FLAGS, singles] as const].flatMap(([title, flags]) => [
      `### ${title}`,
      tableOf([], flags),
    ]),
    ...commands.flatMap((command) => sectionOf(command, { sets, singles, notes })),
  ]);
}

function overviewOf(program: Command): readonly string[] {
  const groups = new Map<string, Command[]>();
  for (const command of visibleCommands(program)) {
    const group = command.helpGroup().replace(/:$/, '') || 'Commands';
    groups.set(group, [...(groups.get(group) ?? []), command]);
  }
  return [...groups].map(([group, commands]) =>
    table(
      [group, 'Purpose'],
      commands.map((command) => [
        linkTo(pathOf(command), code(command.name())),
        escaped(command.summary() || command.description()),
      ]),
    ),
  );
}

function sectionOf(command: Command, { sets, singles, notes }: Shared): readonly string[] {
  const help = command.createHelp();
  const outside = flagsOutside(sets, command);
  const own = outside.filter((flag) => !includes(singles, flag));
  const others = [
    ...setsOf(sets, command).map(([title]) => linkTo(title, title.toLowerCase())),
    ...outside.filter((flag) => !own.includes(flag)).map(({ long = '' }) => linkTo(SINGLE_FLAGS, code(long))),
  ];
  const usage = help.commandUsage(command).replace(' [options]', '');
  const text = withoutRepeatedExitCodes(command, notes);
  return [
    `${command.parent?.parent ? '###' : '##'} ${pathOf(command)}`,
    `${code(usage)}: ${escaped(command.description())}`,
    tableOf(help.visibleArguments(command), own),
    others.length === 0 ? '' : `Shared flags: ${others.join(', ')}.`,
    text === '' ? '' : codeBlock('text', text),
  ];
}

/** @throws Error if the set has no flags. */
function flagsOfSet({ title, command, flags }: FlagSet, commands: readonly Command[]): readonly Option[] {
  const found = commands
    .filter((each) => pathOf(each) === `wavetank ${command}`)
    .flatMap(visibleFlags)
    .filter(({ long = '' }) => flags.test(long));
  if (found.length === 0) throw new Error(`"${title}" has no flags: correct flag-sets.ts`);
  return found;
}

function setsOf(sets: Shared['sets'], command: Command): readonly (readonly [string, readonly Option[]])[] {
  return [...sets].filter(([, flags]) => flags.every((flag) => includes(visibleFlags(command), flag)));
}

/** The flags of a command that none of its sets has. */
function flagsOutside(sets: Shared['sets'], command: Command): readonly Option[] {
  const inSets = setsOf(sets, command).flatMap(([, flags]) => flags);
  return visibleFlags(command).filter((flag) => !includes(inSets, flag));
}

function singleFlagsOf(flags: readonly Option[]): readonly Option[] {
  const keys = flags.map(keyOf);
  const isShared = (flag: Option): boolean =>
    keys.filter((key) => key === keyOf(flag)).length >= MIN_SHARING_COMMANDS;
  // Two shared flags with one name could not be told apart, so only the first one counts.
  return flags
    .filter(isShared)
    .filter((flag, index, all) => all.findIndex(({ long }) => long === flag.long) === index);
}

function includes(flags: readonly Option[], flag: Option): boolean {
  return flags.some((each) => each.long === flag.long && keyOf(each) === keyOf(flag));
}

function keyOf(flag: Option): string {
  return rowOf(flag).join('\n');
}

/** The table has a column for environment variables only if a flag has one. */
function tableOf(inputs: readonly Argument[], flags: readonly Option[]): string {
  const columns = flags.some(({ envVar }) => envVar !== undefined) ? 3 : 2;
  const rows = [
    ...inputs.map((input) => [code(input.name()), meaningOf(input), '']).filter(([, text]) => text !== ''),
    ...flags.map(rowOf),
  ];
  return table(
    [inputs.length > 0 ? 'Argument' : 'Flag', 'Meaning', 'Variable'].slice(0, columns),
    rows.map((row) => row.slice(0, columns)),
  );
}

function rowOf(flag: Option): readonly string[] {
  return [code(flag.flags), meaningOf(flag), flag.envVar === undefined ? '' : code(flag.envVar)];
}

function meaningOf(input: Argument | Option): string {
  const { description, argChoices, defaultValueDescription } = input;
  const value: unknown = input.defaultValue;
  const isShown = value !== undefined && value !== false && !(Array.isArray(value) && value.length === 0);
  const notes = [
    ...('mandatory' in input && input.mandatory && !isShown ? ['required'] : []),
    ...(argChoices === undefined ? [] : [`one of ${argChoices.map(code).join(', ')}`]),
    ...(isShown
      ? [
          `default: ${defaultValueDescription ?? code(typeof value === 'string' ? value : JSON.stringify(value))}`,
        ]
      : []),
  ];
  return escaped(notes.length === 0 ? description : `${description} (${notes.join('; ')})`);
}

function notesOf(command: Command): string {
  let text = '';
  command.configureOutput({ writeOut: (part) => (text += part) }).configureHelp({ formatHelp: () => '' });
  command.outputHelp();
  return text;
}

/** A subcommand's notes lose the exit codes that its command has too. */
function withoutRepeatedExitCodes(command: Command, notes: Shared['notes']): string {
  const own = notes.get(command) ?? '';
  const inherited = EXIT_CODES.exec((command.parent && notes.get(command.parent)) ?? '')?.[0];
  return own
    .replace(EXIT_CODES, (codes) => (codes === inherited ? '' : codes))
    .replace(/\n{3,}/g, '\n\n')
    .replace(/^\n+/, '')
    .trimEnd();
}

/** Each command is followed by its subcommands. */
function commandsBelow(parent: Command): readonly Command[] {
  return visibleCommands(parent).flatMap((command) => [command, ...commandsBelow(command)]);
}

function visibleFlags(command: Command): readonly Option[] {
  return command.options.filter(({ hidden }) => !hidden);
}

function visibleCommands(command: Command): readonly Command[] {
  const visible = command.createHelp().visibleCommands(command);
  return command.commands.filter((subcommand) => visible.includes(subcommand));
}

function pathOf(command: Command): string {
  return command.parent === null ? command.name() : `${pathOf(command.parent)} ${command.name()}`;
}
