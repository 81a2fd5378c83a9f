/**
 * The simulator's own record of workflow runs: which steps each requested, and which answers it got. It is built
 * from the messages that runs send and handle, and not from the steps that they record. So the checks do not depend on the code
 * under test.
 */

import { dataCodec, decodeOrThrow } from '../../../core/data/codec.js';
import type { EntityRecord, Outgoing } from '../../../core/entities/record.js';
import type { Result } from '../../../core/machine/target.js';
import { statusOf, type Run, type RunStatus } from '../../../core/workflows/run-state.js';
import type { Commit } from './commits.js';
import { sentBy } from './mail-rules.js';

/** One execution of a workflow, including its continuations as a new run. */
export interface KnownRun {
  readonly key: string;
  /** The encoded input of the message that has started it. */
  readonly input: Uint8Array;
  /** Differs for all executions. */
  readonly number: number;
  continued: number;
  messages: number;
  status: RunStatus | 'gone';
  isCancelling: boolean;
  warnings?: Run['warnings'];
  /** The calls and child starts that the execution has sent, by the id of their message. */
  steps: Map<string, SentStep>;
  /** The answers that the execution has received, by the effect or entity that gave them. */
  answers: Map<string, Answer[]>;
}

/** A step of a workflow that has sent a message: a call, or the start of a child workflow. */
export interface SentStep {
  readonly run: KnownRun;
  /** Differs for all steps of all executions. A step that begins again keeps it. */
  readonly name: string;
  readonly place: string;
  readonly item: Outgoing;
  /** The input as the workflow's code passed it. */
  readonly input: Uint8Array;
  readonly isChild: boolean;
  /** For a child: the run that has received the start message. */
  child?: KnownRun | undefined;
}

export interface Answer {
  /** The input of the call, or the input with which the child has really run. */
  readonly input: Uint8Array;
  readonly result: Result<unknown>;
}

/** What one message has changed in the execution of a workflow. */
export interface RunChange {
  /** The execution that got the message; undefined if none has started under that key. */
  readonly run: KnownRun | undefined;
  readonly message: RunMessage;
  /** The answers up to this message, even if the message made the run continue as a new one. */
  readonly answers: ReadonlyMap<string, readonly Answer[]>;
  readonly begun: readonly SentStep[];
  /** The step of another run that sent this message. */
  readonly received: SentStep | undefined;
  /** Whether this message made the run fail, end or continue as a new one. */
  readonly hasStopped: boolean;
}

/** The fields of a message to a workflow that the checks read. */
interface RunMessage {
  readonly type?: string;
  readonly start?: unknown;
  readonly input?: unknown;
  readonly cancel?: string;
  readonly resume?: true;
  readonly step?: string;
  readonly parent?: { readonly step: string };
  readonly result?: Result<unknown>;
}

export interface RunLedger {
  /** Records a commit of a workflow. @param item the handled message as its sender's outbox had it, if an entity sent it. */
  committed(commit: Commit, before: EntityRecord, item: Outgoing | undefined): RunChange;
}

export function createRunLedger(isRun: (key: string) => boolean): RunLedger {
  const runs = new Map<string, KnownRun>();
  let started = 0;
  /** By sender and id: the run that has sent a message which is not handled yet. */
  const senders = new Map<string, KnownRun>();

  function noteAnswer(run: KnownRun, { envelope }: EntityRecord, message: RunMessage, from?: KnownRun): void {
    const { type, result } = message;
    const call = type === 'Result' ? run.steps.get(envelope?.id ?? '') : undefined;
    const [to, input] = type === 'ChildEnded' ? [from?.key, from?.input] : [call?.item.to, call?.input];
    if (result === undefined || to === undefined || input === undefined) return;
    if (!run.answers.has(to)) run.answers.set(to, []);
    run.answers.get(to)?.push({ input, result });
  }

  return {
    committed({ key, record }, before, item) {
      const message = messageIn(record.message);
      const state = record.state === null ? {} : decodeOrThrow(dataCodec<Run>(), record.state, 'its state');
      const status = statusOf(state);
      const name = `${record.envelope?.from} ${item?.id}`;
      const from = senders.get(name);
      senders.delete(name);
      const received = item && from?.steps.get(item.id);
      const was = runs.get(key)?.status;
      if (status !== undefined && was === undefined) runs.set(key, newRun(key, message, (started += 1)));
      const run = runs.get(key);
      if (received?.isChild === true) received.child = run;
      if (run === undefined)
        return { run, message, answers: new Map(), begun: [], received, hasStopped: false };
      run.messages += 1;
      run.status = status ?? 'gone';
      run.isCancelling = state.isCancelling === true;
      run.warnings = state.warnings;
      if (status === undefined) runs.delete(key);
      noteAnswer(run, record, message, from);
      const sent = sentBy(before, record);
      for (const { id, kind } of sent) if (kind !== 'effect') senders.set(`${key} ${id}`, run);
      const begun = sent.flatMap((each) => stepOf(run, each, isRun(each.to)) ?? []);
      for (const step of begun) run.steps.set(step.item.id, step);
      const { answers } = run;
      const { continued = 0 } = state;
      const isContinued = status !== undefined && continued !== run.continued;
      if (isContinued) Object.assign(run, { continued, steps: new Map(), answers: new Map() });
      const hasStopped = isContinued || (status !== 'running' && status !== was);
      return { run, message, answers, begun, received, hasStopped };
    },
  };
}

function newRun(key: string, message: RunMessage, number: number): KnownRun {
  const input = dataCodec().encode('start' in message ? message.start : message.input);
  const [steps, answers] = [new Map<string, SentStep>(), new Map<string, Answer[]>()];
  return {
    key,
    input,
    number,
    continued: 0,
    messages: 0,
    status: 'running',
    isCancelling: false,
    steps,
    answers,
  };
}

function stepOf(run: KnownRun, item: Outgoing, isToRun: boolean): SentStep | undefined {
  const { next } = item;
  const message = isToRun ? messageIn(item.message) : {};
  const isChild = message.type === 'StartChild';
  const place = isChild ? message.parent?.step : next === null ? undefined : messageIn(next).step;
  if (place === undefined) return undefined;
  // A run adds its own origin to a start message. Only the input is compared.
  const isStart = isChild || 'start' in message;
  const input = isStart
    ? dataCodec().encode({ start: isChild ? message.input : message.start })
    : item.message;
  return { run, name: `${run.number} ${run.continued} ${place}`, place, item, input, isChild };
}

function messageIn(bytes: Uint8Array): RunMessage {
  const decoded = bytes.length === 0 ? undefined : dataCodec().decode(bytes);
  return decoded?.ok === true && typeof decoded.value === 'object' ? (decoded.value ?? {}) : {};
}
