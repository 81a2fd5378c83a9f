/** The definition of a workflow: a generator function whose steps survive crashes. It is an entity (`run.ts`). */

import { dataCodec, decodeOrThrow } from '../data/codec.js';
import {
  ERASURE,
  REPLAY,
  WORKFLOW_HOST,
  type Erasure,
  type ReplayRows,
  type WorkflowHost,
} from '../entities/workflow-host.js';
import { RUN_LIMITS } from '../entities/run-limits.js';
import type { Arbitrary } from '../machine/arbitrary.js';
import type { Access, Caller } from '../machine/caller.js';
import {
  ARBITRARY,
  byName,
  CHECKS,
  DRAWN,
  fieldsOf,
  problemWithFields,
} from '../machine/definition-fields.js';
import {
  DEFAULT_MAX_BYTES,
  defineEntity,
  OF_ENTITY_SYSTEM,
  type Entity,
  type EntityDefinition,
} from '../machine/entity.js';
import { REQUIRED, type Known } from '../machine/known-options.js';
import { OF_THIS_RELEASE } from '../machine/release.js';
import { problemWithSchema, validate, type Checked, type Schema } from '../machine/standard-schema.js';
import { FUNCTION, NUMBER, oneOf, TEXT } from '../machine/value-checks.js';
import { entityKey } from '../operations/entity-command.js';
import type { WorkflowControl } from './control.js';
import type { Flow, FlowStep } from './flow.js';
import { replayedRows, type WorkflowCode } from './replay.js';
import type { Run, RunStatus } from './run-state.js';
import { receiveInWorkflow } from './run.js';
import type { Handling } from './steps.js';
import { isNotice, noticesOfErasure } from './ties.js';

/** The messages that clients and entities send to a workflow. */
export type WorkflowMessage<In, Signal> = { readonly start: In } | { readonly signal: Signal };

/** The state of one run of a workflow. It has `input` once it is started, and `output` at its end. */
export interface WorkflowState<In, Out> {
  input: In;
  output?: Out;
  isDone?: true;
  /** Absent for a run that began before the upgrade from release 0.2.0 was finalized, until it ends. */
  status?: RunStatus;
  /** Why it has failed, or is cancelled. */
  error?: string;
  /** The caller that started the run. */
  caller?: Caller;
}

/** The argument of `defineWorkflow`. */
export interface WorkflowDefinition<In, Out, Signal, Event = never> {
  /** 1 to 64 letters, digits, `-` and `_`. */
  readonly name: string;
  /** The inputs that clients may send. */
  readonly schema?: Schema<NoInfer<In>>;
  /** The signals that clients may send. */
  readonly signalSchema?: Schema<NoInfer<Signal>>;
  /** Whether a client may send, read, subscribe or list; see `authorize` of `EntityDefinition`. */
  authorize?(
    caller: Caller | undefined,
    access: Access<
      Partial<WorkflowState<NoInfer<In>, NoInfer<Out>>>,
      WorkflowMessage<NoInfer<In>, NoInfer<Signal>> | WorkflowControl
    >,
  ): boolean;
  /** The minimum time for which a repeated idempotency key gets its first reply; see `EntityDefinition`. */
  readonly idempotencyKeyMs?: number;
  /** For the simulator: who sends messages. */
  readonly callers?: Arbitrary<Caller>;
  /** The code of the workflow. It is replayed from its start with the recorded results, so it must be pure. */
  run(flow: Flow<Signal, Event>, input: In): FlowStep<Out>;
  /** Raise it when the steps change. A run keeps the version with which it began. Default 1. */
  readonly version?: number;
  /** The `run` of earlier versions, by their numbers. */
  readonly previous?: Readonly<
    Record<number, (flow: Flow<Signal, NoInfer<Event>>, input: never) => FlowStep<NoInfer<Out>>>
  >;
  /** How long a run is kept after it is done or cancelled, before it is destroyed. A new value also applies to earlier runs. By default it stays. */
  readonly keepMs?: number;
  /** The limit for its input, its output, each result, and its waiting signals together. Default 256 KiB, at most 4 MiB. */
  readonly maxBytes?: number;
  /**
   * When a step reads its input: when the code makes the step, or at its `yield*`. By default it is read when the step is made,
   * and a later change gives a warning. A run keeps the choice with which it began.
   */
  readonly readInputs?: 'whenMade' | 'whenBegun';
  /** For the simulator: the messages that clients send. */
  readonly messages?: Arbitrary<WorkflowMessage<NoInfer<In>, NoInfer<Signal>>>;
  /** For the simulator: the conditions that must hold after every message to a run that has started. A text instead of `false` says what is wrong. */
  readonly always?: Readonly<
    Record<
      string,
      (
        run: WorkflowState<NoInfer<In>, NoInfer<Out>>,
        step: { readonly before: Partial<WorkflowState<NoInfer<In>, NoInfer<Out>>>; readonly now: number },
      ) => boolean | string
    >
  >;
  /** The earlier name of `always`. */
  readonly invariants?: Readonly<
    Record<
      string,
      (
        run: WorkflowState<NoInfer<In>, NoInfer<Out>>,
        step: { readonly before: Partial<WorkflowState<NoInfer<In>, NoInfer<Out>>>; readonly now: number },
      ) => boolean | string
    >
  >;
}

const FIELDS: Known<WorkflowDefinition<unknown, unknown, unknown>> = {
  name: TEXT,
  schema: problemWithSchema,
  signalSchema: problemWithSchema,
  authorize: FUNCTION,
  idempotencyKeyMs: NUMBER,
  run: FUNCTION,
  version: NUMBER,
  previous: byName('the generator function of each earlier version', FUNCTION),
  keepMs: NUMBER,
  maxBytes: NUMBER,
  readInputs: oneOf(['whenMade', 'whenBegun']),
  messages: DRAWN,
  callers: ARBITRARY,
  always: CHECKS,
  invariants: CHECKS,
  [REQUIRED]: ['name', 'run'],
};

/**
 * Defines a workflow. It is an entity: `{ start: input }` starts the run with that id once, and `{ signal }` sends it a signal. The reply
 * is the output, if the run has ended. The end is published too.
 *
 * @throws TypeError that says what is wrong with the definition.
 */
export function defineWorkflow<In, Out, Signal = never, Event = never>(
  definition: WorkflowDefinition<In, Out, Signal, Event>,
): Entity<
  WorkflowState<In, Out>,
  WorkflowMessage<In, Signal>,
  Out | undefined,
  { readonly output: Out } | Event
> {
  const given = { ...fieldsOf(definition) };
  const { name, run, version = 1, previous = {}, keepMs, maxBytes = DEFAULT_MAX_BYTES, messages } = given;
  const { authorize, idempotencyKeyMs, callers, always, invariants, readInputs } = given;
  const problem = problemWithFields(given, FIELDS, OF_ENTITY_SYSTEM) ?? problemWithWorkflow(given);
  if (problem !== undefined) throw new TypeError(`defineWorkflow ${JSON.stringify(name)}: ${problem}`);
  const code = {
    name,
    version,
    runs: { ...previous, [version]: run },
    keepMs,
    maxBytes,
    readInputs,
  } as WorkflowCode;
  const replayRows: ReplayRows = (id, state, rows, known) => {
    const stored = decodeOrThrow(dataCodec<Run>(), state, 'its state');
    return stored.isDone || stored.status === 'cancelled'
      ? undefined
      : replayedRows(code, id, stored, rows, known);
  };
  const erasure: Erasure = {
    notices: (id, state) =>
      noticesOfErasure(entityKey(name, id), decodeOrThrow(dataCodec<Run>(), state, 'its state')),
    keeps: isNotice,
  };
  const entity = defineEntity({
    name,
    version,
    initial: {},
    isWorkflow: true,
    receive: receiverOf(code),
    schema: {
      '~standard': { version: 1, validate: (message: unknown) => checkMessage(given, message) },
    },
    maxBytes,
    ...(authorize !== undefined && { authorize: guardingAccept(authorize as Authorize) }),
    ...(idempotencyKeyMs !== undefined && { idempotencyKeyMs }),
    ...(callers !== undefined && { callers }),
    ...(messages !== undefined && { messages }),
    ...(always !== undefined && { always }),
    ...(invariants !== undefined && { invariants }),
  } as object as EntityDefinition<object, never, unknown, unknown>);
  return {
    ...entity,
    ...OF_THIS_RELEASE,
    [REPLAY]: replayRows,
    [ERASURE]: erasure,
    [CODE]: code,
  } as never;
}

type Authorize = (caller: Caller | undefined, access: Access<unknown, unknown>) => boolean;

/**
 * Allows `accept` only to callers who may also send `resume`. An `authorize` that was written before `accept` existed may refuse
 * only the messages that it lists.
 */
function guardingAccept(authorize: Authorize): Authorize {
  return (caller, access) => {
    const verdict: unknown = authorize(caller, access);
    if (verdict !== true || access.type !== 'message' || !Object.hasOwn(access.message ?? {}, 'accept'))
      return verdict as boolean;
    return authorize(caller, { ...access, message: { resume: true } });
  };
}

const CODE = Symbol.for('wavetank.workflow');

/** The generators and limits of a workflow; undefined for an entity that is no workflow. */
export function codeOfWorkflow(entity: object): WorkflowCode | undefined {
  return (entity as { readonly [CODE]?: WorkflowCode })[CODE];
}

/** The same workflow with other generators. The simulator watches the steps through them. */
export function withCode(workflow: Entity, code: WorkflowCode): Entity {
  return { ...workflow, receive: receiverOf(code), [CODE]: code } as Entity;
}

function receiverOf(code: WorkflowCode): (state: Run, message: never, context: unknown) => void {
  return (state, message, context) => receiveInWorkflow(handlingOf(code, state, context as never), message);
}

function handlingOf(
  code: WorkflowCode,
  run: Run,
  context: Handling['context'] & { readonly [WORKFLOW_HOST]?: WorkflowHost },
): Handling {
  const key = entityKey(code.name, context.id);
  return { code, key, run, context, host: context[WORKFLOW_HOST] ?? BY_HAND, isLarge: false };
}

/** For a unit test that calls `receive` with a context of its own. All steps then stay in the state. */
const BY_HAND: WorkflowHost = {
  limits: RUN_LIMITS,
  isOfStoppedCall: false,
  sentAs: undefined,
  isAnswered: true,
  serial: 0,
  journal: [],
  hasOutboxSpace: () => true,
  hasFailedTimer: () => false,
  recall: nothing,
  remember: nothing,
  clearJournal: nothing,
  setKeyOfCall: nothing,
  stopCall: nothing,
  stopAll: nothing,
  retryStuck: nothing,
  markStuck: nothing,
  sendTo: nothing,
  warn: nothing,
  log: nothing,
  failed: nothing,
};

function nothing(): undefined {}

function problemWithWorkflow<In, Out, Signal, Event>(
  definition: WorkflowDefinition<In, Out, Signal, Event>,
): string | undefined {
  const { run, version = 1, previous = {}, keepMs = 0 } = definition;
  if (run.constructor.name.startsWith('Async'))
    return 'run must be a generator function: `*run(flow, input) { … }`, with `yield*` for `await`';
  const wrong = Object.keys(previous).find((number) => !(Number(number) < version));
  if (wrong !== undefined)
    return `previous must have generator functions of versions below ${version}, but has "${wrong}"`;
  if (!Number.isSafeInteger(keepMs) || keepMs < 0)
    return `keepMs must be a whole number of 0 or more, but is ${keepMs}`;
  return undefined;
}

const TAKES =
  'a workflow takes { start: input } or { signal }, and { cancel: "reason" }, { cancel: "reason", again: true }, { terminate: "reason" }, { resume: true } or { accept: "step" }';

/**
 * Validates a client's message to a workflow: a start, a signal or an operator's command. Internal messages, such as the results
 * of steps, are refused.
 */
function checkMessage<In, Out, Signal, Event>(
  { schema, signalSchema }: WorkflowDefinition<In, Out, Signal, Event>,
  message: unknown,
): Checked<unknown> {
  const fields = Object.entries(typeof message === 'object' ? (message ?? {}) : {});
  const isCancel = fields.some(([name]) => name === 'cancel');
  const [[field, given] = [], ...others] = fields.filter(
    ([name, value]) => !(isCancel && name === 'again' && typeof value === 'boolean'),
  );
  const isControl =
    field === 'resume'
      ? given === true
      : (field === 'cancel' || field === 'terminate' || field === 'accept') && typeof given === 'string';
  if (others.length === 0 && isControl) return { value: message };
  if (others.length > 0 || (field !== 'start' && field !== 'signal')) return { issues: [{ message: TAKES }] };
  const wanted: Schema<unknown> | undefined = field === 'start' ? schema : signalSchema;
  const checked: Checked<unknown> = wanted === undefined ? { value: given } : validate(wanted, given);
  if (checked.issues === undefined) return { value: { [field]: checked.value } };
  return {
    issues: checked.issues.map(({ message: text, path = [] }) => ({ message: text, path: [field, ...path] })),
  };
}
