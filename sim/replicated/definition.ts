/** The argument of `defineReplicated`, and its checks. */

import type { Draft } from 'immer';
import type { Arbitrary } from '../../core/machine/arbitrary.js';
import type { Caller } from '../../core/machine/caller.js';
import {
  ARBITRARY,
  byName,
  CHECKS,
  DRAWN,
  problemWithCount,
  problemWithFields,
  problemWithTypeName,
} from '../../core/machine/definition-fields.js';
import { isEffect, type AnyEffect } from '../../core/machine/effect.js';
import { problemWithEntities } from '../../core/machine/entity.js';
import { ANY, REQUIRED, type Known } from '../../core/machine/known-options.js';
import { problemWithSchema, type Schema } from '../../core/machine/standard-schema.js';
import { FUNCTION, mustBe, NUMBER, TEXT, type Check } from '../../core/machine/value-checks.js';
import { codeIn } from '../../core/replicated/carried.js';
import type { ReplicatedTypes } from '../../core/replicated/client-types.js';
import type { Code } from '../../core/replicated/code.js';
import { bytesOf, closeContents, type OpenState } from '../../core/replicated/contents.js';
import type { CommandContext } from '../../core/replicated/context.js';
import { MAX_STATE_BYTES } from '../../core/replicated/limits.js';
import { FAILURE_FIELDS, type FailureOptions } from '../system/accept.js';
import { CHECK_FIELDS } from '../system/checks.js';
import type { AnySystem } from '../system/system.js';

/** The reads of a replicated state machine, by name. Each may take one input. One that needs the time returns a function, which gets `{ now }`. */
export type ReadsOf<State> = Readonly<
  // The result may be anything. `unknown` would give that function's argument no type.
  Record<
    string,
    (
      state: State,
      input: never,
    ) => ((context: { readonly now: number }) => unknown) | NonNullable<unknown> | null | undefined | void
  >
>;

/** The argument of `defineReplicated`. */
export interface ReplicatedDefinition<State, Command, Reply, Reads, Input = never> extends FailureOptions {
  /** 1 to 64 letters, digits, `-` and `_`. */
  readonly name: string;
  /** The state before the first command: a plain object. Keep what grows in fields that are a `Map`. */
  readonly initial: State;
  /** Changes the state in place, and returns the reply. It must be pure. If it throws, the command is refused and nothing changes. */
  apply(
    state: Draft<NoInfer<State>>,
    command: Command,
    // Like `NoInfer`, which would keep `call` from choosing among the commands.
    context: CommandContext<[Command][Command extends unknown ? 0 : never]>,
  ): Reply;
  /** Pure functions of the state. They are linearizable, and write nothing to the log. */
  readonly reads?: Reads & ReadsOf<NoInfer<State>>;
  /** Validates commands. Clients may send the schema's `Input`, and `apply` gets its output. Without it, a service with `effects` refuses a client's command that has a field `result`. */
  readonly schema?: Schema<Command> & {
    readonly '~standard': { readonly types?: { readonly input: Input } | undefined };
  };
  /** The effects that `apply` may give to `send` and `call`. */
  readonly effects?: readonly AnyEffect[];
  /**
   * The minimum time for which a command with a repeated idempotency key does not run again; at most a year. If the room for keys is
   * full, new ones are refused. Default 24 hours.
   */
  readonly idempotencyKeyMs?: number;
  /** The limit of the encoded state, with its timers and open calls. Default and maximum: 256 MiB. */
  readonly maxBytes?: number;
  /** Raise it when the shape of the state or of the commands changes. Default 1. */
  readonly version?: number;
  /** What `defineReplicated` gave for the version that the cluster runs now. It applies commands until all nodes have this one. */
  readonly previous?: AnySystem;
  /** Converts the state of `previous`. By default it stays as it is. */
  migrate?(old: unknown, version: number): NoInfer<State>;
  /**
   * Converts a command of `previous`: that of a timer or an open call when the state is migrated, and that of an older client when
   * it arrives. By default it stays as it is. An older command first goes through the `migrateCommand` of each version in `previous`.
   * `version` is the last one that has converted the command, or else the one that has made it.
   */
  migrateCommand?(old: unknown, version: number): NoInfer<Command | Input>;
  /** For the simulator: the commands that clients send. A function gets a recent state, for commands that refer to something in it. */
  readonly commands?:
    Arbitrary<NoInfer<Command | Input>> | ((state: NoInfer<State>) => Arbitrary<NoInfer<Command | Input>>);
  /** For the simulator: the callers that send the commands. By default the users ada and bob, and none. */
  readonly callers?: Arbitrary<Caller>;
  /** For the simulator: the input of each read that takes one. */
  readonly inputs?: Readonly<
    Record<string, Arbitrary<unknown> | ((state: NoInfer<State>) => Arbitrary<unknown>)>
  >;
  /** For the simulator: the conditions that must hold after every command, by name. A text instead of `false` says what is wrong. */
  readonly always?: Readonly<
    // A method's parameters are checked less strictly, so that a next version can take over the invariants. It infers `Reply` here.
    Record<
      string,
      {
        holds(
          state: NoInfer<State>,
          step: CommandStep<NoInfer<State>, NoInfer<Command>, Reply>,
        ): boolean | string;
      }['holds']
    >
  >;
  /** For the simulator: the conditions that must hold once the faults and the clients have ended. Timers and calls go on until then. */
  readonly eventually?: Readonly<
    Record<string, { holds(state: NoInfer<State>, outside: ReplicatedOutside): boolean | string }['holds']>
  >;
  /** For the simulator: the goals that must hold after some command of a sweep. */
  readonly sometimes?: Readonly<Record<string, { holds(state: NoInfer<State>): boolean | string }['holds']>>;
  /** For the simulator: the conditions on the last state, after the wait for `eventually` and for the calls. */
  readonly atEnd?: Readonly<
    Record<string, { holds(state: NoInfer<State>, outside: ReplicatedOutside): boolean | string }['holds']>
  >;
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
  /** Undefined for timers and results. */
  readonly caller?: Caller | undefined;
}

/** The outside services at the end of a run. `fake(effect)` is the state of that effect's fake. @opaque */
export interface ReplicatedOutside {
  readonly fake: <Fake>(effect: { readonly name: string; readonly fake: { readonly initial: Fake } }) => Fake;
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
  readonly callers: Arbitrary<Caller> | undefined;
}

const YEAR_MS = 366 * 86_400_000;

const SYNCHRONOUS: Check = (given, name) =>
  FUNCTION(given, name) ??
  ((given as object).constructor.name === 'AsyncFunction'
    ? `${name} cannot wait: remove \`async\``
    : undefined);

const FIELDS: Known<AnyDefinition> = {
  name: TEXT,
  initial: ANY,
  apply: SYNCHRONOUS,
  reads: byName('a function for each read', SYNCHRONOUS),
  schema: problemWithSchema,
  effects: [mustBe('what defineEffect gave', isEffect)],
  idempotencyKeyMs: NUMBER,
  maxBytes: NUMBER,
  version: NUMBER,
  previous: ANY,
  migrate: SYNCHRONOUS,
  migrateCommand: SYNCHRONOUS,
  commands: DRAWN,
  callers: ARBITRARY,
  inputs: byName('an arbitrary for each read', DRAWN),
  ...CHECK_FIELDS,
  invariants: CHECKS,
  ...FAILURE_FIELDS,
  [REQUIRED]: ['name', 'initial', 'apply'],
};
const PLACES = {
  'Its checks are `always`, `eventually`, `sometimes` and `atEnd`': [
    'never',
    'properties',
    'invariant',
    'checks',
  ],
  'A replicated service has `commands` and `migrateCommand`': ['messages', 'migrateMessage'],
  'Check `caller` in `apply`, and throw to refuse the command': ['authorize'],
};

/** @throws TypeError that says what is wrong with the definition. */
export function codeOf(definition: AnyDefinition): TestedCode {
  const problem = problemWithFields(definition, FIELDS, PLACES) ?? problemWith(definition);
  if (problem !== undefined)
    throw new TypeError(`defineReplicated ${JSON.stringify(definition?.name)}: ${problem}`);
  const { name, version = 1, maxBytes = MAX_STATE_BYTES, reads = {}, schema } = definition;
  const { effects = [], idempotencyKeyMs, callers } = definition;
  return {
    effects: effects.filter(isEffect),
    idempotencyKeyMs,
    callers,
    name,
    version,
    maxBytes,
    schema,
    definition,
    initial: closeContents(definition.initial),
    apply: definition.apply.bind(definition),
    reads: new Map(Object.entries(reads).map(([read, run]) => [read, withTime(run.bind(reads))])),
    migrate: definition.migrate?.bind(definition) ?? ((old) => old),
    migrateCommand: definition.migrateCommand?.bind(definition),
    previous: codeIn(definition.previous) as TestedCode | undefined,
  };
}

/** A read gets the time through a function that it returns. A third argument would reach its optional parameters. */
function withTime(
  read: (state: OpenState, input: never) => unknown,
): (state: OpenState, input: unknown, context: object) => unknown {
  return (state, input, context) => {
    const result = read(state, input as never);
    return typeof result === 'function' ? (result as (context: object) => unknown)(context) : result;
  };
}

function problemWith(definition: AnyDefinition): string | undefined {
  const { name, version = 1, maxBytes = MAX_STATE_BYTES, idempotencyKeyMs = 1 } = definition;
  const { reads = {}, inputs = {}, effects = [] } = definition;
  const unread = Object.keys(inputs).find((read) => !Object.hasOwn(reads, read));
  if (unread !== undefined) return `inputs has "${unread}", but reads has not`;
  return (
    problemWithTypeName(name) ??
    problemWithEntities(effects) ??
    problemWithCount('idempotencyKeyMs', idempotencyKeyMs, YEAR_MS) ??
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
