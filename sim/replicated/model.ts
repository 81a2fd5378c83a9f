/**
 * The reference for a replicated state machine: the user's own functions on ordinary objects that are never encoded. A node that
 * differs from it has lost something in its storage, or the functions are not pure.
 */

import { readValue, writeValue } from '../../core/data/tagged-json.js';
import { admitCommand, encodeDone, runMigration } from '../../core/replicated/code.js';
import { openContents, type Contents, type OpenState } from '../../core/replicated/contents.js';
import { openContext, type CommandContext } from '../../core/replicated/context.js';
import { NotStorable } from '../../core/replicated/limits.js';
import type { Outcome, ReadRequest } from '../../core/replicated/protocol.js';
import type { Applied } from '../../core/replicated/replica.js';
import { thawedCopy } from '../system/freeze.js';
import { ImpureCall, withoutOutside } from '../system/impurity.js';
import { showData } from '../system/plain-subject.js';
import { thrownInWords } from '../world/authored.js';
import { placeInStack } from '../world/place.js';
import { PropertyBroken } from '../world/state.js';
import type { TestedCode } from './definition.js';
import { livingCopy, whatIsLost } from './living.js';
import { differences } from './words.js';

export const PURE = 'commands and reads are pure';
export const SURVIVES = 'the state survives a snapshot';
export const REPLIES = 'replies are data';
export const MIGRATES = 'the state can be migrated';
export const NO_CRASH = 'no command or read crashes';
export const EVERY_FIELD = 'a migration gives every field';

export type AppliedCommand = Extract<Applied, { type: 'Command' }>;

export interface ModelResult {
  readonly state: OpenState;
  /** The encoded state. */
  readonly text: string;
  /** The encoded `Done`; undefined if the function threw. */
  readonly done: string | undefined;
  readonly thrown?: unknown;
}

/** The same code, in which a clock or a random number throws. A node then refuses the command, and the run can be replayed. */
export function withoutClocks(code: TestedCode): TestedCode {
  const { migrateCommand } = code;
  return {
    ...code,
    migrateCommand: migrateCommand && ((...given) => purely(() => migrateCommand(...given))),
    apply: (...given) => purely(() => code.apply(...given)),
    migrate: (...given) => withoutOutside(() => code.migrate(...given)),
    reads: new Map(
      [...code.reads].map(([name, read]) => [name, (...given) => withoutOutside(() => read(...given))]),
    ),
    previous: code.previous && withoutClocks(code.previous),
  };
}

/** The remedy in the error's own message is for machines. */
function purely(call: () => unknown): unknown {
  try {
    return withoutOutside(call);
  } catch (thrown) {
    throw thrown instanceof ImpureCall
      ? new Error(`the simulator has stopped it at ${thrown.called}`)
      : thrown;
  }
}

export function plainState(contents: Contents): OpenState {
  const state = openContents(contents);
  for (const { name } of contents.maps) state[name] = new Map(state[name] as Map<unknown, unknown>);
  return state;
}

/** Calls a function of the user on a copy of the state. `call` gives the next state and the reply. @throws PropertyBroken */
function attempt(
  what: () => string,
  before: OpenState,
  call: (state: OpenState) => readonly [unknown, unknown],
): ModelResult {
  let state: unknown, reply: unknown;
  try {
    [state, reply] = withoutOutside(() => call(livingCopy(before)));
  } catch (thrown) {
    if (!(thrown instanceof ImpureCall))
      return { state: before, text: writeValue(before), done: undefined, thrown };
    throw new PropertyBroken(
      PURE,
      `${what()} calls ${thrown.called}, so no run can be replayed. Take the time from \`now\` of the context, and let the client put anything else into the command`,
    );
  }
  try {
    return { state: state as OpenState, text: writeValue(state, 'state'), done: encodeDone(reply, Infinity) };
  } catch (error) {
    throw new PropertyBroken(
      error instanceof NotStorable ? REPLIES : SURVIVES,
      `after ${what()}: ${(error as Error).message}`,
    );
  }
}

/** @throws PropertyBroken */
export function readModel(
  code: TestedCode,
  open: () => OpenState,
  { read: name, input }: ReadRequest,
  now: number,
): Pick<ModelResult, 'done' | 'thrown'> {
  const what = (): string => `the read "${name}"`;
  const read = (): ModelResult =>
    attempt(what, {}, (none) => [none, code.reads.get(name)?.(open(), thawedCopy(input), { now })]);
  if (!code.reads.has(name)) return { done: undefined };
  const result = read();
  if (read().done === result.done) return result;
  throw new PropertyBroken(PURE, `${what()} gives different answers for the same state. ${OUTSIDE}`);
}

const OUTSIDE =
  'It depends on a variable outside the state, which other nodes do not have and a snapshot loses. Move that into the state';

/** Takes the model through a call that a node has made, and compares the two. @throws PropertyBroken */
export function followCall(code: TestedCode, before: OpenState, call: Applied): ModelResult {
  const what = (): string => (call.type === 'Migration' ? '`migrate`' : describeCommand(call));
  const run = (state: OpenState): ModelResult =>
    attempt(what, state, (copy) =>
      call.type === 'Migration'
        ? [code.migrate(copy, call.from), undefined]
        : [copy, code.apply(copy, commandOf(code, call), contextOf(code, call))],
    );
  const expected = run(before);
  if (call.type === 'Migration' && call.after === call.before)
    throw new PropertyBroken(
      MIGRATES,
      expected.done === undefined
        ? `\`migrate\` throws ${thrownInWords(expected.thrown)}`
        : 'reason' in runMigration(code, call.before, call.from)
          ? '`migrate` must return the new state: a plain object within the limits'
          : (call.reason ?? 'the migration has failed'),
    );
  const outcome: Outcome = call.type === 'Command' ? (readValue(call.outcome) as Outcome) : { type: 'Done' };
  if (outcome.type === 'Refused' && outcome.code === 'limitReached')
    return { state: before, text: writeValue(before), done: undefined };
  const [text, done] = [writeValue(openContents(call.after)), doneOf(outcome)];
  const fits = (result: ModelResult): boolean => result.text === text && result.done === done;
  if (fits(expected)) {
    checkNoCrash(what, expected);
    checkNothingLost(expected.state, () => `after ${what()}, storage changes a value`);
    if (call.type === 'Migration') checkFields(code, expected.state);
    return expected;
  }

  const how =
    expected.done === done
      ? differences(expected.state, plainState(call.after)).join('; ')
      : `${expected.done ?? 'a refusal'} → ${showData(outcome, 300)}`;
  const seen = `${what()} has another result on the stored state than on ordinary objects (${how})`;
  const again = run(before);
  if (again.text !== expected.text || again.done !== expected.done)
    throw new PropertyBroken(
      PURE,
      `${what()} gives different results for the same state (${how}). ${OUTSIDE}`,
    );
  checkNothingLost(before, () => seen);
  if (fits(run(plainState(call.before))))
    throw new PropertyBroken(
      SURVIVES,
      `${seen}. An object that is in two places of the state is stored as two copies: keep it once, and its id elsewhere`,
    );
  throw new PropertyBroken(
    SURVIVES,
    `${seen}. Look for a variable outside the state, an object as the key of a Map, or structuredClone of a Map of the state`,
  );
}

/** @param seen how a node differs from the model. @throws PropertyBroken if the state explains that. */
export function checkNothingLost(state: OpenState, seen: () => string): void {
  const lost = whatIsLost(state);
  if (lost !== undefined) throw new PropertyBroken(SURVIVES, `${seen()}: ${lost}. Store plain data instead`);
}

/** Throwing is the way to refuse. But errors of these classes come from the engine, for a mistake in the code. @throws PropertyBroken */
export function checkNoCrash(what: () => string, { thrown }: Pick<ModelResult, 'thrown'>): void {
  if (!(thrown instanceof TypeError || thrown instanceof ReferenceError)) return;
  const words = thrownInWords(thrown);
  throw new PropertyBroken(
    NO_CRASH,
    `${what()} throws ${words}\nIf that is meant as a refusal, throw an \`Error\` instead`,
    placeInStack(words),
  );
}

function checkFields({ definition, version }: TestedCode, migrated: OpenState): void {
  for (const [field, value] of Object.entries(definition.initial))
    if (value !== undefined && !(field in migrated))
      throw new PropertyBroken(
        EVERY_FIELD,
        `after the upgrade to version ${version}, the state lacks "${field}" of \`initial\`: let \`migrate\` add it`,
      );
}

export function describeCommand({ command }: AppliedCommand): string {
  return `the command ${showData(readValue(command), 200)}`;
}

/** What the command throws by itself on the stored state; undefined if it does not. */
export function thrownBy(code: TestedCode, call: AppliedCommand): { readonly thrown: unknown } | undefined {
  try {
    withoutOutside(() => code.apply(openContents(call.before), commandOf(code, call), contextOf(code, call)));
    return undefined;
  } catch (thrown) {
    return thrown instanceof ImpureCall || thrown instanceof NotStorable ? undefined : { thrown };
  }
}

export function doneOf(outcome: Outcome): string | undefined {
  return outcome.type === 'Done' ? encodeDone(outcome.value, Infinity) : undefined;
}

function contextOf(code: TestedCode, call: AppliedCommand): CommandContext {
  return openContext(code, { ...call, isOwn: call.ends !== undefined }).context;
}

export function commandOf(
  code: TestedCode,
  { command, clientVersion, ends, leader }: AppliedCommand,
): unknown {
  return admitCommand(code, readValue(command), {
    version: clientVersion,
    isOwn: ends !== undefined,
    leader,
  });
}
