/** The argument of `defineReplicated`, and its checks. */

import type { Draft } from 'immer';
import type { Arbitrary } from '../../core/machine/arbitrary.js';
import {
  problemWithCount,
  problemWithTypeName,
  unknownFields,
} from '../../core/machine/definition-fields.js';
import { problemWithSchema, type Schema } from '../../core/machine/standard-schema.js';
import { codeIn } from '../../core/replicated/carried.js';
import type { ReplicatedTypes } from '../../core/replicated/client-types.js';
import type { Code, CommandContext } from '../../core/replicated/code.js';
import { bytesOf, closeContents, isPlainObject, type OpenState } from '../../core/replicated/contents.js';
import { MAX_STATE_BYTES } from '../../core/replicated/limits.js';
import { FAILURE_OPTIONS, type FailureOptions } from '../system/accept.js';
import { CHECK_KINDS, problemWithAddedChecks } from '../system/checks.js';
import type { AnySystem } from '../system/system.js';

/** The reads of a replicated state machine, by name. Each may take one input. */
export type ReadsOf<State> = Readonly<Record<string, (state: State, input: never) => unknown>>;

/** The argument of `defineReplicated`. */
export interface ReplicatedDefinition<State, Command, Reply, Reads, Input = never> extends FailureOptions {
  /** 1 to 64 letters, digits, `-` and `_`. */
  readonly name: string;
  /** The state before the first command: a plain object. Keep what grows in fields that are a `Map`. */
  readonly initial: State;
  /** Changes the state in place, and returns the reply. It must be pure. If it throws, the command is refused and nothing changes. */
  apply(state: Draft<NoInfer<State>>, command: Command, context: CommandContext): Reply;
  /** Pure functions of the state. They are linearizable, and write nothing to the log. */
  readonly reads?: Reads & ReadsOf<NoInfer<State>>;
  /** Validates commands. Clients may send the schema's `Input`, and `apply` gets its output. */
  readonly schema?: Schema<Command> & {
    readonly '~standard': { readonly types?: { readonly input: Input } | undefined };
  };
  /** The limit of the encoded state. Default and maximum: 256 MiB. */
  readonly maxBytes?: number;
  /** Raise it whenever `apply` or `schema` would treat a command differently. Default 1. */
  readonly version?: number;
  /** What `defineReplicated` gave for the version that the cluster runs now. It applies commands until all nodes have this one. */
  readonly previous?: AnySystem;
  /** Converts the state of an older version. By default it stays as it is. */
  migrate?(old: unknown, version: number): NoInfer<State>;
  /** Converts a command of a client that has an older version. By default it stays as it is. */
  migrateCommand?(old: unknown, version: number): NoInfer<Command | Input>;
  /** For the simulator: the commands that clients send. A function gets a recent state, for commands that refer to something in it. */
  readonly commands?:
    Arbitrary<NoInfer<Command | Input>> | ((state: NoInfer<State>) => Arbitrary<NoInfer<Command | Input>>);
  /** For the simulator: the input of each read that takes one. */
  readonly inputs?: Readonly<
    Record<string, Arbitrary<unknown> | ((state: NoInfer<State>) => Arbitrary<unknown>)>
  >;
  /** For the simulator: the conditions that must hold after every command, by name. A text instead of `false` says what is wrong. */
  readonly always?: Readonly<
    // A method's parameters are checked less strictly, so that a next version can take over the invariants.
    Record<
      string,
      {
        holds(state: NoInfer<State>, step: NoInfer<CommandStep<State, Command, Reply>>): boolean | string;
      }['holds']
    >
  >;
  /** For the simulator: the conditions that must hold once the faults have ended and all commands are applied. */
  readonly eventually?: Readonly<Record<string, { holds(state: NoInfer<State>): boolean | string }['holds']>>;
  /** For the simulator: the goals that must hold after some command of a sweep. */
  readonly sometimes?: Readonly<Record<string, { holds(state: NoInfer<State>): boolean | string }['holds']>>;
  /** For the simulator: the conditions on the last state. Only commands change a state, so this equals `eventually`. */
  readonly atEnd?: Readonly<Record<string, { holds(state: NoInfer<State>): boolean | string }['holds']>>;
  /** The earlier name of `always`. */
  readonly invariants?: Readonly<
    Record<
      string,
      {
        holds(state: NoInfer<State>, step: NoInfer<CommandStep<State, Command, Reply>>): boolean | string;
      }['holds']
    >
  >;
}

/** The command that led to a state. */
export interface CommandStep<State, Command, Reply> {
  readonly before: State;
  readonly command: Command;
  readonly reply: Reply;
  readonly now: number;
}

/** What `defineReplicated` returns: a system for the simulator, for real nodes and for `createReplicatedClient`. */
export interface Replicated<
  State = unknown,
  Command = unknown,
  Reply = unknown,
  Reads = unknown,
  Input = never,
>
  extends AnySystem, ReplicatedTypes<State, Command, Reply, Reads, Input> {
  /** For unit tests of its functions, and as the base of a next version. It lacks the migrations, which must not run again. */
  readonly definition: ReplicatedDefinition<State, Command, Reply, Reads, Input>;
}

export type AnyDefinition = ReplicatedDefinition<OpenState, unknown, unknown, unknown>;

/** A version of the user's code, with the parts that only the simulator uses. */
export interface TestedCode extends Code {
  readonly definition: AnyDefinition;
}

const FIELDS = [
  ...[
    'name',
    'initial',
    'apply',
    'reads',
    'schema',
    'maxBytes',
    'version',
    'previous',
    'migrate',
    'migrateCommand',
  ],
  ...['commands', 'inputs', ...CHECK_KINDS, 'invariants', ...FAILURE_OPTIONS],
];

/** @throws TypeError that says what is wrong with the definition. */
export function codeOf(definition: AnyDefinition): TestedCode {
  const problem = problemWith(definition);
  if (problem !== undefined)
    throw new TypeError(`defineReplicated ${JSON.stringify(definition.name)}: ${problem}`);
  const { name, version = 1, maxBytes = MAX_STATE_BYTES, reads = {}, schema } = definition;
  return {
    name,
    version,
    maxBytes,
    schema,
    definition,
    initial: closeContents(definition.initial),
    apply: definition.apply.bind(definition),
    reads: new Map(
      Object.entries(reads).map(([read, run]) => [read, run.bind(reads)]),
    ) as unknown as Code['reads'],
    migrate: definition.migrate?.bind(definition) ?? ((old) => old),
    migrateCommand: definition.migrateCommand?.bind(definition) ?? ((old) => old),
    previous: codeIn(definition.previous) as TestedCode | undefined,
  };
}

function problemWith(definition: AnyDefinition): string | undefined {
  const {
    name,
    version = 1,
    maxBytes = MAX_STATE_BYTES,
    reads = {},
    invariants = {},
    inputs = {},
  } = definition;
  const stray = unknownFields(name, definition, FIELDS).find(({ isRead }) => !isRead);
  if (stray !== undefined) return `it has no field "${stray.field}"; the fields are ${FIELDS.join(', ')}`;
  for (const [field, value] of Object.entries({ reads, invariants, inputs }))
    if (!isPlainObject(value)) return `${field} must be an object with a field for each name`;
  const functions: readonly (readonly [string, unknown])[] = [
    ...['apply', 'migrate', 'migrateCommand']
      .map((field) => [field, Reflect.get(definition, field)] as const)
      .filter(([field, value]) => field === 'apply' || value !== undefined),
    ...Object.entries(reads).map(([read, value]) => [`reads.${read}`, value] as const),
    ...Object.entries(invariants).map(
      ([invariant, value]) => [`the invariant "${invariant}"`, value] as const,
    ),
  ];
  for (const [field, value] of functions) {
    if (typeof value !== 'function') return `${field} must be a function`;
    if (value.constructor.name === 'AsyncFunction') return `${field} cannot wait: remove \`async\``;
  }
  const unread = Object.keys(inputs).find((read) => !Object.hasOwn(reads, read));
  if (unread !== undefined) return `inputs has "${unread}", but reads has not`;
  return (
    problemWithTypeName(name) ??
    problemWithAddedChecks('the definition', definition, CHECK_KINDS) ??
    problemWithSchema(definition.schema, 'schema') ??
    problemWithCount('version', version, Number.MAX_SAFE_INTEGER) ??
    problemWithCount('maxBytes', maxBytes, MAX_STATE_BYTES) ??
    problemWithPrevious(definition) ??
    problemWithInitial(definition.initial, maxBytes)
  );
}

function problemWithPrevious({ previous, name, version = 1 }: AnyDefinition): string | undefined {
  if (previous === undefined) return undefined;
  const code = codeIn(previous);
  if (code === undefined) return 'previous must be what defineReplicated gave for the earlier version';
  if (code.name !== name) return `previous has the name "${code.name}", but all versions need the same one`;
  return code.version < version
    ? undefined
    : `previous has version ${code.version}, so this version must be higher`;
}

function problemWithInitial(initial: unknown, maxBytes: number): string | undefined {
  try {
    const bytes = bytesOf(closeContents(initial));
    return bytes > maxBytes ? `initial has ${bytes} bytes, and maxBytes is ${maxBytes}` : undefined;
  } catch (error) {
    return `initial cannot be stored: ${(error as Error).message}`;
  }
}
