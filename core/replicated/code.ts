/** Calls a user's functions on the stored state. Whatever they throw becomes a refusal. */

import { budgetFor, OverBudget } from '../data/budget.js';
import type { Effect } from '../machine/effect.js';
import { FORGED_RESULT, hasResult } from '../machine/forged-results.js';
import { jsonOfThrown } from '../machine/error-text.js';
import { isPromise } from '../machine/promise.js';
import { describeIssues, validate, type Schema } from '../machine/standard-schema.js';
import { bytesOfAgenda, type Agenda, type Ask } from './agenda.js';
import { bytesOf, entriesOf, openContents, type Contents, type OpenState } from './contents.js';
import { checkAsked, openContext, type CommandContext, type Surroundings } from './context.js';
import { beginMetering, type Meter } from './costs.js';
import { encodeWithin, MAX_READ_BYTES, MAX_REPLY_BYTES, NotStorable } from './limits.js';
import { bytesOfPatch, closeWithPatch, type Patch } from './patch.js';
import { refused, type Refused } from './protocol.js';
import { bothObservers, type Observer } from './touches.js';

/** One version of a user's code, without its types. `ReplicatedDefinition` describes the fields. */
export interface Code {
  readonly name: string;
  readonly version: number;
  readonly maxBytes: number;
  readonly initial: Contents;
  readonly apply: (state: OpenState, command: unknown, context: CommandContext) => unknown;
  readonly reads: ReadonlyMap<
    string,
    (state: OpenState, input: unknown, context: { readonly now: number }) => unknown
  >;
  readonly effects: readonly Effect[];
  readonly idempotencyKeyMs: number | undefined;
  readonly schema: Schema<unknown> | undefined;
  readonly migrate: (old: OpenState, version: number) => unknown;
  readonly migrateCommand: ((old: unknown, version: number) => unknown) | undefined;
  readonly previous: this | undefined;
  /** Learns the costs of commands and reads. It changes no result. */
  readonly meter?: Meter;
}

export function withMeter<Own extends Code>(code: Own, meter: Meter): Own {
  return { ...code, meter, previous: code.previous && withMeter(code.previous, meter) };
}

/** The node cannot go on with the code that it has. */
export class MissingCode extends Error {
  override readonly name = 'MissingCode';
}

/** @throws MissingCode */
export function codeAt<Own extends Code>(newest: Own, version: number): Own {
  for (let code: Own | undefined = newest; code !== undefined; code = code.previous)
    if (code.version === version) return code;
  const remedy =
    version > newest.version
      ? `start the node with version ${version}`
      : `give the definition of version ${version} as \`previous\``;
  throw new MissingCode(
    `the data of "${newest.name}" needs version ${version} of its code, and this is version ${newest.version}: ${remedy}`,
  );
}

/** The versions of a definition that are higher than this one, oldest first. */
export function versionsAfter<Own extends Code>(newest: Own | undefined, version: number): readonly Own[] {
  return newest === undefined || newest.version <= version
    ? []
    : [...versionsAfter(newest.previous, version), newest];
}

/** The version that follows this one, so that no `migrate` is skipped. */
export function codeAfter(newest: Code, version: number): Code | undefined {
  return versionsAfter(newest, version)[0];
}

class InvalidCommand extends Error {}

/** The command as `apply` gets it. It goes through each version in turn, as the state has done. */
export function admitCommand(
  code: Code,
  command: unknown,
  { version, isOwn = false, leader }: Pick<Call, 'version' | 'isOwn' | 'leader'>,
): unknown {
  // No effect runs under an entry of release 0.5.0.
  const isGuarded = !isOwn && leader !== undefined && code.schema === undefined && hasEffects(code);
  if (isGuarded && hasResult(command)) throw new InvalidCommand(FORGED_RESULT);
  let current = command;
  let from = version;
  for (const next of versionsAfter(code, version)) {
    // An entry of release 0.5.0 must give the result that it gave there, where only the newest version converted.
    if (leader === undefined && next !== code) continue;
    const { migrateCommand } = next;
    // A later `migrateCommand` may convert for this version too, so it must learn that the command is older.
    if (migrateCommand === undefined) continue;
    current = migrateCommand(current, from);
    from = next.version;
  }
  if (isGuarded && hasResult(current)) throw new InvalidCommand(FORGED_RESULT);
  if (code.schema === undefined || isOwn) return current;
  const checked = validate(code.schema, current);
  if (checked.issues === undefined) return checked.value;
  throw new InvalidCommand(`the command does not fit the schema: ${describeIssues(checked.issues)}`);
}

function hasEffects({ effects, previous }: Code): boolean {
  return effects.length > 0 || (previous !== undefined && hasEffects(previous));
}

export interface Call extends Surroundings {
  /** The version of the client, the timer or the call. */
  readonly version: number;
  readonly maxBytes: number;
  /** A heap has lowered `maxBytes` (`room.ts`). */
  readonly isHeapLimit?: boolean;
  /** The disk of this node has lowered it. */
  readonly fullDisk?: number | undefined;
  /** By the smallest heap: the size of the rows that a command may write, unless the state is larger already. */
  readonly safeBytes?: number | undefined;
  readonly isForDebugger: boolean;
}

/** Commands that add no entry may exceed the limit by this factor. Otherwise nobody could take a job from a full queue. */
const RESERVE = 1.1;

export interface Ran {
  readonly contents: Contents;
  /** The encoded `Done` or `Refused`. */
  readonly outcome: string;
  readonly readsCaller: boolean;
  /** Absent after a refusal. */
  readonly changes?: {
    readonly patch: Patch;
    readonly asks: readonly Ask[];
    readonly agenda: Agenda;
    readonly bytes: number;
  };
}

export function runCommand(code: Code, before: Contents, command: unknown, call: Call): Ran {
  const { context, asked } = openContext(code, call);
  const bytesBefore = bytesOf(before) + bytesOfAgenda(asked.agenda);
  try {
    const metering = code.meter && beginMetering(code.meter, before, '`apply`');
    const state = openContents(before, call.isForDebugger, metering);
    const reply = code.apply(state, admitCommand(code, command, call), context);
    metering?.returned();
    const outcome = encodeDone(reply, MAX_REPLY_BYTES);
    checkAsked(asked);
    const { contents, patch } = closeWithPatch(before, state, budgetFor(writableBytes(call, bytesBefore)));
    const { asks, agenda, readsCaller, bytes: askBytes } = asked;
    const bytes = bytesOf(contents) + bytesOfAgenda(agenda);
    const allowed = call.maxBytes * (entriesOf(contents) > entriesOf(before) ? 1 : RESERVE);
    // The user's code may keep its context, and ask for more later.
    if (bytes <= Math.max(allowed, bytesBefore))
      return {
        contents,
        outcome,
        readsCaller,
        changes: { patch, asks: [...asks], agenda, bytes: askBytes + bytesOfPatch(patch) },
      };
    throw stateTooLarge(call, String(bytes));
  } catch (thrown) {
    const cause = thrown instanceof OverBudget ? tooMuchWritten(call, bytesBefore) : thrown;
    return { contents: before, outcome: encodeRefusal(refusalOf(cause)), readsCaller: asked.readsCaller };
  }
}

/** The changed rows are part of the next state, so its limit bounds them too. */
function writableBytes({ maxBytes, safeBytes = Infinity }: Call, bytesBefore: number): number {
  return Math.max(bytesBefore, Math.min(Math.ceil(RESERVE * maxBytes), safeBytes));
}

function tooMuchWritten(call: Call, bytesBefore: number): NotStorable {
  const bytes = writableBytes(call, bytesBefore);
  if (bytes >= RESERVE * call.maxBytes) return stateTooLarge(call, `more than ${bytes}`);
  return new NotStorable(
    `the command writes more than ${bytes} bytes, which is too much for the heap of a node: write less at once, or give each node a larger heap (NODE_OPTIONS=--max-old-space-size=MB)`,
    true,
  );
}

function stateTooLarge({ maxBytes, isHeapLimit, fullDisk }: Call, bytes: string): NotStorable {
  if (fullDisk !== undefined)
    return new NotStorable(
      `the disk of node ${fullDisk} is almost full (minFreeDiskBytes), so the state cannot grow: free some space there, stop that node, or send commands that remove data`,
      true,
    );
  const limit =
    isHeapLimit === true
      ? `the heap of a node has room for ${maxBytes}: give each node a larger heap, or`
      : `maxBytes is ${maxBytes}:`;
  return new NotStorable(
    `the state would have ${bytes} bytes, and ${limit} send commands that remove data`,
    true,
  );
}

/** The encoded `Done` or `Refused`. */
export function runRead(
  code: Code,
  contents: Contents,
  name: string,
  input: unknown,
  context: { readonly now: number },
  isForDebugger: boolean,
  observer?: Observer,
): string {
  const read = code.reads.get(name);
  if (read === undefined)
    return encodeRefusal(
      refused(
        'invalidInput',
        `version ${code.version} has no read "${name}"; its reads are: ${[...code.reads.keys()].join(', ') || 'none'}`,
      ),
    );
  try {
    const metering = code.meter && beginMetering(code.meter, contents, `the read "${name}"`);
    const value = read(
      openContents(contents, isForDebugger, bothObservers(observer, metering)),
      input,
      context,
    );
    metering?.returned();
    return encodeDone(value, MAX_READ_BYTES);
  } catch (thrown) {
    return encodeRefusal(refusalOf(thrown));
  }
}

/** The converted state, or why there is none. */
export function runMigration(
  code: Code,
  contents: Contents,
  from: number,
): { readonly contents: Contents; readonly patch: Patch } | Refused {
  try {
    return closeWithPatch(contents, synchronous(code.migrate(openContents(contents), from)));
  } catch (thrown) {
    return refusalOf(thrown);
  }
}

/** @throws NotStorable */
export function encodeDone(reply: unknown, maxBytes: number): string {
  if (synchronous(reply) === undefined) return '{"type":"Done"}';
  return `{"type":"Done","value":${encodeWithin(reply, 'the reply', maxBytes, 'return less at once')}}`;
}

function synchronous(result: unknown): unknown {
  if (!isPromise(result)) return result;
  throw new NotStorable('the function returned a promise, but it cannot wait: remove `async`');
}

const REFUSAL_LENGTH = 512;

function refusalOf(thrown: unknown): Refused {
  const code =
    thrown instanceof InvalidCommand
      ? 'invalidInput'
      : thrown instanceof NotStorable && thrown.isTooLarge
        ? 'limitReached'
        : 'handlerFailed';
  try {
    const reason: unknown =
      thrown instanceof Error ? thrown.message : typeof thrown === 'object' ? jsonOfThrown(thrown) : thrown;
    return refused(code, String(reason).slice(0, REFUSAL_LENGTH));
  } catch {
    return refused(code, 'it threw a value that has no text');
  }
}

/** All refusals have one length, for the entries that each node runs. Versions of Node word their errors differently, and the length
 * decides when a session is forgotten. */
function encodeRefusal(refusal: Refused): string {
  const text = JSON.stringify(refusal);
  return text.length <= REFUSAL_LENGTH
    ? text.padEnd(REFUSAL_LENGTH)
    : encodeRefusal({ ...refusal, reason: `${refusal.reason.slice(0, -20)}…` });
}
