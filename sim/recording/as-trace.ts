/** Presents replayed steps as the lines of a trace. Its `TraceSubject` gives the tools those steps, instead of computing them again. */

import type { Boot, InspectedTurn } from '../../core/machine/machine.js';
import type { AnyEvent } from '../trace/any-machine.js';
import type { TraceEvent, TraceLine } from '../trace/record.js';
import type { SystemSubject } from '../trace/subject.js';
import { mergeSteps, type Mergeable } from './merge.js';
import type { Played, PlayedStart, PlayedTurn } from './playback.js';
import { reading } from './segment.js';

interface Row extends Mergeable {
  readonly played: Played;
  /** The node that took this step, and the nodes with which the step exchanges messages. */
  readonly nodes: readonly number[];
}

/** @param beginUs the time of the recording that is 0 in the trace. */
export function asTrace(
  ofNodes: readonly (readonly Played[])[],
  base: SystemSubject,
  beginUs: number,
): {
  readonly lines: readonly TraceLine[];
  readonly subject: SystemSubject & { readonly nodes: readonly number[] };
} {
  const rows = mergeSteps(
    ofNodes.map((steps) => steps.map((played) => reading(played.segment.name, () => rowOf(played, base)))),
  );
  const playedIn = ({ n }: TraceLine): Played | undefined => rows[n - 1]?.played;
  return {
    lines: rows.map(({ played, atUs }, i) =>
      reading(played.segment.name, () => lineOf(played, base, { n: i + 1, at: Math.max(0, atUs - beginUs) })),
    ),
    subject: {
      ...base,
      nodes: [...new Set(rows.flatMap(({ nodes }) => nodes))].sort((a, b) => a - b),
      bootOf: (line) => ({ ...base.bootOf(line), played: playedIn(line) }),
      turnOf: (line) => ({ ...(playedIn(line) as PlayedTurn).turn, played: playedIn(line) }),
      machineOf: () => ({
        start: ({ played }: Boot<unknown> & { readonly played: PlayedStart }) => played.step,
        step: (
          _,
          { played, isTraced, copyForDebugger }: InspectedTurn<AnyEvent> & { readonly played: PlayedTurn },
        ) =>
          isTraced === true || copyForDebugger !== undefined
            ? played.traced({ ...(copyForDebugger && { copyForDebugger }) })
            : played.step,
      }),
      differenceAt: (line) => playedIn(line)?.difference,
    },
  };
}

function rowOf(played: Played, subject: SystemSubject): Row {
  const { node } = played.segment.header;
  const sends = played.type === 'End' ? [] : played.step.effects.filter((effect) => effect.type === 'Send');
  const receipts =
    played.type === 'Turn' ? played.turn.events.filter((event) => event.type === 'MessageReceived') : [];
  const nodes = [node, ...sends.map(({ to }) => to), ...receipts.map(({ from }) => from)];
  if (!nodes.every(Number.isSafeInteger)) throw new Error('a message names no node');
  return {
    played,
    nodes,
    atUs: played.atUs,
    sent: sends.flatMap(({ to, messages }) =>
      messages.map((message) => `${node}>${to} ${subject.messageKey(message)}`),
    ),
    received: receipts.map(({ from, message }) => `${from}>${node} ${subject.messageKey(message)}`),
  };
}

function lineOf(played: Played, subject: SystemSubject, { n, at }: Pick<TraceLine, 'n' | 'at'>): TraceLine {
  const { node, incarnation } = played.segment.header;
  if (played.type === 'End')
    return {
      n,
      at,
      node,
      crash: true,
      says: played.says,
      ...(played.segment.end === undefined && { isUnrecorded: true }),
    };
  const did = played.step.effects.map((effect) => known(subject.describeEffect(effect)));
  if (played.type === 'Start') {
    // Describe the state once, so that a state of the wrong shape throws here, with the file's name, and not later in some tool.
    subject.describeState(node, played.step.state);
    const says = played.turnsBefore === 0 ? 'starts' : `is running, after ${played.turnsBefore} turns`;
    return {
      n,
      at,
      node,
      start: { monotonic: 0, wall: 0, entropy: 0, incarnation, stored: [] },
      says,
      did,
      hash: 0,
    };
  }
  const { now, entropy, events } = played.turn;
  const turn = { ...now, entropy, events: events.map((event) => outlineOf(event, subject)) };
  return {
    n,
    at,
    node,
    turn,
    saw: events.map((event) => known(subject.describeEvent(event))),
    did,
    hash: played.hash,
  };
}

/**
 * A short stand-in for an event in a trace line. The replay takes the real events from the recording, so the line needs no copy
 * of their values.
 */
function outlineOf(event: AnyEvent, subject: SystemSubject): TraceEvent {
  if (event.type === 'MessageReceived')
    return { from: event.from, message: subject.messageKey(event.message) };
  if (event.type === 'RequestReceived') return { token: event.token, request: subject.describeEvent(event) };
  if (event.type === 'ReadCompleted') return { read: event.read, value: subject.describeEvent(event) };
  return subject.writeEvent(event);
}

function known(description: string | undefined): string {
  if (description === undefined) throw new Error('an event or effect has an unknown type');
  return description;
}
