/**
 * A debugger for traces, with commands and answers as text. It is pure, so that a terminal, a script and a browser page can all
 * use it. `runtime-node/cli/sim/debug.ts` is the terminal.
 */

import { LOOKS } from './debugger/looks.js';
import { MOVES } from './debugger/moves.js';
import { refuses, shows, type Answer, type DebuggerCommand, type Session } from './debugger/session.js';

const HELP: DebuggerCommand = {
  names: ['help', 'h', '?'],
  usage: '[COMMAND]',
  about: 'what there is',
  complete: () => commandNames(),
  run: (session, args) => help(session, args[0]),
};

const QUIT: DebuggerCommand = {
  names: ['quit', 'q', 'exit'],
  usage: '',
  about: 'end',
  run: (session) => ({ ...shows(session, []), quit: true }),
};

const COMMANDS: readonly DebuggerCommand[] = [...MOVES, ...LOOKS, HELP, QUIT];

/** Executes a line of text as a command. An empty line does nothing. */
export function command(session: Session, text: string): Answer {
  const [name = '', ...args] = text.trim().split(/\s+/);
  if (name === '') return shows(session, []);
  const found = commandNamed(name);
  if (found === undefined) return refuses(session, `there is no command "${name}"; help lists them`);
  return found.run(session, args, text.trim().slice(name.length).trim());
}

/** Finds a command by one of its names, or by a unique prefix. */
function commandNamed(name: string): DebuggerCommand | undefined {
  const exact = COMMANDS.find(({ names }) => names.includes(name));
  if (exact !== undefined) return exact;
  const starting = COMMANDS.filter(({ names }) => names[0].startsWith(name));
  return starting.length === 1 ? starting[0] : undefined;
}

function commandNames(): readonly string[] {
  return COMMANDS.map(({ names }) => names[0]);
}

export interface Completion {
  /** The completions of the last word. */
  readonly candidates: readonly string[];
  /** The last word of the input, as typed so far. */
  readonly word: string;
}

/** The completions for a line that is being typed. */
export function complete(session: Session, text: string): Completion {
  const words = text.trimStart().split(/\s+/);
  const word = words[words.length - 1] ?? '';
  const [name = '', ...args] = words;
  const known = words.length === 1 ? commandNames() : (commandNamed(name)?.complete?.(session, args) ?? []);
  return { candidates: known.filter((candidate) => candidate.startsWith(word)), word };
}

function help(session: Session, name: string | undefined): Answer {
  if (name === undefined) {
    const rows = COMMANDS.map(
      ({ names, usage, about }) => `  ${`${names.join(', ')} ${usage}`.padEnd(42)} ${about}`,
    );
    return shows(session, [
      ...rows,
      'help break shows how conditions are written; a path is like raft.log.lastIndex',
    ]);
  }
  const found = commandNamed(name);
  if (found === undefined) return refuses(session, `there is no command "${name}"; help lists them`);
  const { names, usage, about } = found;
  const more = names[0] === 'break' ? conditionHelp(session) : [];
  return shows(session, [`${names.join(', ')} ${usage}`.trimEnd(), `  ${about}`, ...more]);
}

const OUR_EXAMPLES = [
  '  role(1) == leader and term(1) > 3     a field of a node; FIELD(NODE, GROUP) for another group than 1',
  '  count(role, leader) > 1               how many nodes have that value',
  '  changed(1, vote)                      the line changed a field of a node, or a path such as raft.vote',
  '  state(1, raft.log.lastIndex) > 9      the value at a path',
];

const ANY_EXAMPLES = [
  '  FIELD(1) > 3                          a field of a node',
  '  count(FIELD, 3) > 1                   how many nodes have that value',
  '  changed(1, FIELD)                     the line changed a field of a node, or the value at a path',
  '  state(1, PATH) > 9                    the value at a path, such as list[0].name',
];

function conditionHelp({ timeline }: Session): readonly string[] {
  const { fields, messageTypes } = timeline.subject;
  const example = messageTypes.find((type) => type === 'VoteRequest') ?? messageTypes[0] ?? 'any';
  return [
    '',
    'Conditions:',
    ...(fields.some(({ name }) => name === 'role') ? OUR_EXAMPLES : ANY_EXAMPLES),
    '  node 2 crashes                        or: starts, acts, writes, replies, halts',
    `  ${`message ${example} from 1 to 3`.padEnd(37)} it is received; "sends" when it leaves; "any" for all types`,
    '  up(1), down(1), line > 9, time > 900  joined by and, or, not and ( )',
    'Fields:',
    ...fields.map(
      ({ name, about, words }) =>
        `  ${name.padEnd(12)} ${about}${words === undefined ? '' : `: ${words.join(', ')}`}`,
    ),
    `Messages: ${messageTypes.join(', ')}`,
  ];
}
