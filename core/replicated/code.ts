/** Calls a user's functions on the stored state. Whatever they throw becomes a refusal. */

import { isPromise } from '../machine/promise.js';
import { describeIssues, validate, type Schema } from '../machine/standard-schema.js';
import {
  bytesOf,
  closeContents,
  entriesOf,
  openContents,
  type Contents,
  type OpenState,
} from './contents.js';
import { encodeWithin, MAX_READ_BYTES, MAX_REPLY_BYTES, NotStorable } from './limits.js';
import { refused, type Refused } from './protocol.js';

/** The last argument of `apply`. */
export interface CommandContext {
  /** Milliseconds since 1970, as the clocks of a majority had reached them. It is the same on all nodes, and never goes back. */
  readonly now: number;
}

/** One version of a user's code, without its types. `ReplicatedDefinition` describes the fields. */
export interface Code {
  readonly name: string;
  readonly version: number;
  readonly maxBytes: number;
  readonly initial: Contents;
  readonly apply: (state: OpenState, command: unknown, context: CommandContext) => unknown;
  readonly reads: ReadonlyMap<string, (state: OpenState, input: unknown) => unknown>;
  readonly schema: Schema<unknown> | undefined;
  readonly migrate: (old: OpenState, version: number) => unknown;
  readonly migrateCommand: (old: unknown, version: number) => unknown;
  readonly previous: this | undefined;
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

class InvalidCommand extends Error {}

/** The command as `apply` gets it. @param version that of the client. */
export function admitCommand(code: Code, command: unknown, version: number): unknown {
  const current = version < code.version ? code.migrateCommand(command, version) : command;
  if (code.schema === undefined) return current;
  const checked = validate(code.schema, current);
  if (checked.issues === undefined) return checked.value;
  throw new InvalidCommand(`the command does not fit the schema: ${describeIssues(checked.issues)}`);
}

export interface Call {
  readonly now: number;
  /** The version of the client. */
  readonly version: number;
  readonly maxBytes: number;
  /** A heap has lowered `maxBytes` (`room.ts`). */
  readonly isHeapLimit?: boolean;
  readonly isForDebugger: boolean;
}

/** Commands that add no entry may exceed the limit by this factor. Otherwise nobody could take a job from a full queue. */
const RESERVE = 1.1;

/** The next state, and the encoded `Done` or `Refused`. */
export function runCommand(
  code: Code,
  before: Contents,
  command: unknown,
  call: Call,
): { readonly contents: Contents; readonly outcome: string } {
  try {
    const state = openContents(before, call.isForDebugger);
    const outcome = encodeDone(
      code.apply(state, admitCommand(code, command, call.version), { now: call.now }),
      MAX_REPLY_BYTES,
    );
    const contents = closeContents(state);
    const bytes = bytesOf(contents);
    const allowed = call.maxBytes * (entriesOf(contents) > entriesOf(before) ? 1 : RESERVE);
    if (bytes <= Math.max(allowed, bytesOf(before))) return { contents, outcome };
    const limit =
      call.isHeapLimit === true
        ? `the heap of a node has room for ${call.maxBytes}: give each node a larger heap, or`
        : `maxBytes is ${call.maxBytes}:`;
    throw new NotStorable(
      `the state would have ${bytes} bytes, and ${limit} send commands that remove data`,
      true,
    );
  } catch (thrown) {
    return { contents: before, outcome: encodeRefusal(refusalOf(thrown)) };
  }
}

/** The encoded `Done` or `Refused`. */
export function runRead(
  code: Code,
  contents: Contents,
  name: string,
  input: unknown,
  isForDebugger: boolean,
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
    return encodeDone(read(openContents(contents, isForDebugger), input), MAX_READ_BYTES);
  } catch (thrown) {
    return encodeRefusal(refusalOf(thrown));
  }
}

/** The converted state, or why there is none. */
export function runMigration(code: Code, contents: Contents, from: number): Contents | Refused {
  try {
    return closeContents(synchronous(code.migrate(openContents(contents), from)));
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
      thrown instanceof Error ? thrown.message : typeof thrown === 'object' ? JSON.stringify(thrown) : thrown;
    return refused(code, String(reason).slice(0, REFUSAL_LENGTH));
  } catch {
    return refused(code, 'it threw a value that has no text');
  }
}

/** All refusals have one length. Versions of Node word their errors differently, and the length decides when a session is forgotten. */
function encodeRefusal(refusal: Refused): string {
  const text = JSON.stringify(refusal);
  return text.length <= REFUSAL_LENGTH
    ? text.padEnd(REFUSAL_LENGTH)
    : encodeRefusal({ ...refusal, reason: `${refusal.reason.slice(0, -20)}…` });
}
