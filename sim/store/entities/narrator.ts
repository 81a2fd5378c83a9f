/**
 * Records the steps of an application for the failure report: the user's messages, timers, effects and fields. They read the same
 * with and without the cluster.
 */

import { dataCodec } from '../../../core/data/codec.js';
import { utf8Text } from '../../../core/data/utf8.js';
import type { EntityRecord, EntityTimer, Outgoing } from '../../../core/entities/record.js';
import { hasRunHandler } from '../../../core/entities/call-results.js';
import type { Run } from '../../../core/workflows/run-state.js';
import type { Effect } from '../../../core/machine/effect.js';
import type { Entity } from '../../../core/machine/entity.js';
import { describeEntityKey, type Envelope } from '../../../core/operations/entity-command.js';
import { changesIn } from '../../story/changes.js';
import { atMost, FAULT, describeMs } from '../../story/rows.js';
import { nameOfKey, type FakeAttempt, type FakeNarrator } from '../../system/fakes.js';
import type { NarratedStep } from '../../system/narration.js';
import type { ToolContext } from '../../system/run-listener.js';
import { briefData, unfold } from '../../system/plain-subject.js';
import { EPOCH_MS } from '../../world/clock.js';
import { fasterTime, showCaller, showEncoded } from './handlers.js';
import type { Histories } from './histories.js';
import { sentBy } from './mail-rules.js';
import type { HostAction } from './operator.js';

export interface Narrator extends FakeNarrator {
  handled(key: string, before: EntityRecord, record: EntityRecord): void;
  /** Gives the step that was just `handled` its `again`. */
  repeatsBy(again: () => unknown): void;
  refused(key: string, message: Uint8Array, caller: string | undefined): void;
  operated(type: HostAction, key: string): void;
}

const ACTION_WORDS: Readonly<Record<HostAction, (run: string) => string>> = {
  erase: (run) => `erases ${run}`,
  'back up': () => 'takes a backup',
  restore: () => 'restores the backup. The outside services keep their state',
  'deploy a bug': (run) => `deploys code with a bug: it throws instead of the next step of ${run}`,
  deploy: () => 'deploys the newest code, without bugs of the simulator',
  'transfer leadership': (run) => `moves the partition of ${run} to another leader`,
};

const SHOWN_OF_RUN = ['input', 'status', 'output'];
const [MAX_CHANGES, MAX_OUTPUTS, MAX_VALUE_CHARS] = [10, 6, 160];

/** Creates the recorder of steps; returns undefined if this run is not recorded for a report. */
export function createNarrator(
  context: ToolContext,
  {
    speedUp,
    usPerMs,
    effects,
  }: { readonly speedUp: number; readonly usPerMs: number; readonly effects: readonly Effect[] },
  histories: Histories,
): Narrator | undefined {
  const { listener } = context;
  if (listener === undefined) return undefined;
  const steps: NarratedStep[] = [];
  /** The number of the report's step that sent each message, by sender, id and kind. */
  const origins = new Map<string, number>();
  const arrived = new Set<string>();
  let count = 0;
  const timeOf = (now: number): number => fasterTime(now, speedUp) - EPOCH_MS;

  const add = (
    who: string,
    now: number | undefined,
    parts: () => readonly string[],
    sentIn?: number,
    more?: Pick<NarratedStep, 'states' | 'again'>,
  ): void => {
    const atUs = context.nowUs();
    steps.push({
      atUs,
      atMs: now === undefined ? Math.floor(atUs / usPerMs) * speedUp : timeOf(now),
      line: listener.line(),
      step: who === FAULT ? undefined : (count += 1),
      sentIn,
      who,
      parts,
      ...more,
    });
  };

  function show(key: string, bytes: Uint8Array): string {
    const code = histories.codesOf(key).at(-1);
    return code === undefined || bytes.length === 0
      ? showPlain(bytes)
      : showEncoded(code, bytes, MAX_VALUE_CHARS, briefData);
  }

  /** The rest of a workflow's state repeats its steps. */
  function stateIn(key: string, record: EntityRecord): unknown {
    if (record.state === null) return undefined;
    const code = histories.codeOf(key, record);
    const state = stateOf(code, record);
    if (!code.isWorkflow) return state;
    return Object.fromEntries(Object.entries(state as Run).filter(([name]) => SHOWN_OF_RUN.includes(name)));
  }

  const originOf = (key: string, { from, id, kind }: Envelope): number | undefined =>
    origins.get(from === '' ? `${key} ${id} effect` : `${from} ${id} ${kind}`);

  /** Whether the message is the internal timer that a workflow run sets for itself. */
  function isGoOn(key: string, message: Uint8Array): boolean {
    if (histories.codesOf(key).at(-1)?.isWorkflow !== true) return false;
    const decoded = dataCodec<{ readonly type?: string } | null>().decode(message);
    return decoded.ok && decoded.value?.type === 'GoOn';
  }

  function describeGoOn(key: string, before: EntityRecord): string {
    const { continued, steps: taken = {}, ends } = stateOf(histories.codeOf(key, before), before) as Run;
    const isNew = continued !== undefined && ends === undefined && Object.keys(taken).length === 0;
    return isNew ? 'the new run begins' : 'the run goes on';
  }

  function describeInput(key: string, before: EntityRecord, record: EntityRecord): string {
    const { timer, envelope, caller, outbox } = record;
    const message = outbox?.find(({ id }) => id === envelope?.id)?.result?.message ?? record.message;
    if (timer !== 0 && isGoOn(key, message)) return describeGoOn(key, before);
    if (envelope === undefined)
      return `${timer === 0 ? '' : 'timer '}${show(key, message)}${showCaller(caller)}`;
    const { from } = envelope;
    const origin = originOf(key, envelope);
    if (from === '' && envelope.kind === 'send') return `${show(key, message)} from an operator`;
    if (from === '')
      return `${show(key, message)} from the effect${origin === undefined ? '' : ` of step ${origin}`}`;
    return `${show(key, message)} from ${describeEntityKey(from)}${origin === undefined ? '' : ` (step ${origin})`}`;
  }

  function describeItem(key: string, { kind, to, message }: Outgoing): string {
    if (kind === 'effect') return `calls ${to} with ${showPlain(message)}`;
    const target = describeEntityKey(to);
    if (kind === 'failure') return `fails the call of ${target}: ${utf8Text(message)}`;
    if (kind === 'result') return `answers ${target} with ${show(key, message)}`;
    return kind === 'call'
      ? `calls ${target} with ${show(to, message)}`
      : `sends ${show(to, message)} to ${target}`;
  }

  const describeTimer = (key: string, { message, dueAt }: EntityTimer): string =>
    `timer ${isGoOn(key, message) ? 'to go on' : show(key, message)}, due at ${describeMs(timeOf(dueAt))}`;

  function describeResults(key: string, before: EntityRecord, record: EntityRecord): readonly string[] {
    const { error, reply, timers, version, events = [] } = record;
    if (error !== '' || !hasRunHandler(record)) return [`fails: ${record.failure ?? error}`];
    const code = histories.codeOf(key, record);
    const was = stateOf(before.state === null ? code : histories.codeOf(key, before), before);
    const cancelled = before.timers.filter(
      ({ number }) => number !== record.timer && timers.every((kept) => kept.number !== number),
    );
    const next = code.isWorkflow ? (stateOf(code, record) as Run) : {};
    const continues = code.isWorkflow && (next.continued ?? 0) > ((was as Run).continued ?? 0);
    const outputs = [
      ...(continues
        ? [
            `continues as a new run with ${briefData(next.input, MAX_VALUE_CHARS)}, and runs no \`finally\` block`,
          ]
        : []),
      ...(reply === null || record.envelope !== undefined ? [] : [`answers ${show(key, reply)}`]),
      ...sentBy(before, record).map((item) => describeItem(key, item)),
      ...cancelled.map((timer) => `cancels ${describeTimer(key, timer)}`),
      ...timers
        .filter(({ number, message }) => number > before.timersSet && !(continues && isGoOn(key, message)))
        .map((timer) => `sets ${describeTimer(key, timer)}`),
      ...(record.failure === undefined ? [] : [`fails: ${record.failure}`]),
      ...events.map(({ bytes }) => `publishes ${show(key, bytes)}`),
    ];
    return [
      ...(before.state !== null && version > before.version ? [`is upgraded to version ${version}`] : []),
      ...(record.state === null
        ? ['is destroyed']
        : describeChanges(was, stateOf(code, record), code.isWorkflow)),
      ...atMost(outputs, MAX_OUTPUTS, 'outputs'),
    ];
  }

  function addAttempt(
    who: string,
    { effect, input, key, caller }: FakeAttempt,
    parts: (what: string) => readonly string[],
    more?: Pick<NarratedStep, 'states' | 'again'>,
  ): void {
    const origin = caller && origins.get(`${caller.key} ${caller.id} effect`);
    const name = nameOfKey(effects.find((each) => each.name === effect) ?? {}, key);
    const describe = (): readonly string[] =>
      parts(`${showPlain(input)} with the key ${JSON.stringify(key)} (step ${origin})`).map((part) =>
        part.replaceAll(key, () => name),
      );
    add(who, undefined, describe, origin, more);
  }

  function waits(): readonly string[] {
    const last = [...histories.all].flatMap(([key, commits]) =>
      commits.slice(-1).map(({ record }) => ({ key, record })),
    );
    const open = last.flatMap(({ key, record: { outbox = [] } }) =>
      outbox.flatMap((item) => {
        const name = nameOf(key, item);
        const isCall = item.kind === 'call' || item.kind === 'effect';
        if (!isCall && arrived.has(name)) return [];
        const why = item.error === undefined ? '' : `: ${item.error}`;
        return `${describeEntityKey(key)} ${describeItem(key, item)} (step ${origins.get(name)}), which ${isCall ? 'has no result' : 'is not handled'}${why}`;
      }),
    );
    const timers = last.flatMap(({ key, record }) =>
      record.timers.map((timer) => `${describeEntityKey(key)} has ${describeTimer(key, timer)}`),
    );
    return [...open, ...atMost(timers, MAX_OUTPUTS, 'timers')];
  }

  listener.hear({
    timeScale: (speedUp * 1_000) / usPerMs,
    steps,
    waits,
  });
  return {
    handled(key, before, record) {
      const { envelope, error } = record;
      if (envelope !== undefined && error === '')
        arrived.add(`${envelope.from} ${envelope.id} ${envelope.kind}`);
      for (const item of sentBy(before, record)) origins.set(nameOf(key, item), count + 1);
      add(
        describeEntityKey(key),
        record.now,
        () => [describeInput(key, before, record), ...describeResults(key, before, record)],
        envelope && originOf(key, envelope),
        { states: () => ({ before: stateIn(key, before), after: stateIn(key, record) }) },
      );
    },
    repeatsBy: (again) => void steps.push({ ...(steps.pop() as NarratedStep), again }),
    refused(key, message, caller) {
      add(describeEntityKey(key), undefined, () => [
        show(key, message) + showCaller(caller),
        'is refused by authorize',
      ]);
    },
    operated: (type, key) => add('operator', undefined, () => [ACTION_WORDS[type](describeEntityKey(key))]),
    attempted: (attempt, number, fault) =>
      addAttempt(FAULT, attempt, (what) => [`attempt ${number} of ${attempt.effect} ${what} ${fault}`]),
    received(attempt, before, after, outcome, again) {
      addAttempt(
        attempt.effect,
        attempt,
        (what) => [
          what,
          ...describeChanges(before, after),
          typeof outcome === 'string' ? `fails: ${outcome}` : `answers ${showPlain(outcome)}`,
        ],
        { states: () => ({ before, after }), again },
      );
    },
  };
}

function nameOf(sender: string, { id, call, kind }: Outgoing): string {
  return `${sender} ${call ?? id} ${kind}`;
}

function stateOf({ codec, initial }: Entity, { state }: EntityRecord): unknown {
  if (state === null) return initial;
  const decoded = codec.decode(state);
  return decoded.ok ? decoded.value : state;
}

/**
 * Describes the changed fields of a state. For a workflow only its output and its cancellation are shown, because the rest of its
 * state repeats the messages.
 */
function describeChanges(before: unknown, after: unknown, isWorkflow: boolean = false): readonly string[] {
  const changes = changesIn(before, after, unfold).filter(
    ({ path }) =>
      !isWorkflow || path === 'output' || (path === 'status' && (after as Run).status === 'cancelled'),
  );
  return atMost(
    changes.map((change) => change.text()),
    MAX_CHANGES,
    'changes',
  );
}

function showPlain(bytes: Uint8Array): string {
  if (bytes.length === 0) return 'nothing';
  const decoded = dataCodec().decode(bytes);
  return briefData(decoded.ok ? decoded.value : bytes, MAX_VALUE_CHARS);
}
