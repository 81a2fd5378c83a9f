/** The nodes of a run at one moment, and the messages between them. */

import { isObject } from '../story/changes.js';
import { formOfSubject, wordingOf } from '../system/form-of.js';
import { briefFor } from '../system/plain-subject.js';
import { isHidden } from '../story/hidden-fields.js';
import { actorsOf } from '../system/timers.js';
import { BARE, briefEffect, briefMessage } from '../trace/brief-words.js';
import type { Sent } from '../trace/causes.js';
import { DRAWN_ENTRIES, type Drawing } from '../trace/drawing.js';
import { showBrief } from '../trace/show.js';
import type { TraceSubject } from '../trace/subject.js';
import { lastOfNode, stateBefore, type Timeline } from '../trace/timeline.js';
import { cutsAt, lastingCuts } from './active-faults.js';
import { clip, partsOf } from './details.js';
import { differingParts } from './differing-parts.js';
import { isUnrecorded, mayArrive, NOT_RECORDED } from './not-known.js';
import { reasonOf } from './problems.js';
import type { ClusterPicture, Flight, NodePicture, Position } from './protocol.js';
import { countWhile, type RunRecord } from './run.js';
import { runningTimers } from './running-timers.js';
import { firstFields, MAX_FIELDS } from './shown-fields.js';

const MAX_FIELD_CHARS = 60;
const MAX_FLIGHTS = 40;
/** A field with one of these values is the role, whatever its name is. */
const ROLES = /^(?:leader|(?:pre-?)?candidate|follower)$/i;
/** The maximum number of earlier messages and events that are searched for messages in flight. */
const SEARCHED = 500;

export function clusterPicture(record: RunRecord, at: Required<Position>, group: number): ClusterPicture {
  const { timeline } = record;
  const { nodes, moments } = timeline;
  if (at.n > moments.length || moments.length === 0) {
    return {
      nodes: nodes.map((node) => ({ node, role: 'unknown', facts: {}, log: [] })),
      flights: [],
      cuts: [],
    };
  }
  const pictures = nodes.map((node) => nodePicture(timeline, node, at, group));
  return {
    nodes: record.failure === undefined ? pictures : withDifferingParts(timeline, at.n, pictures),
    flights: [...clientFlights(record, at), ...peerFlights(record, at)].slice(0, MAX_FLIGHTS),
    cuts: [...cutsAt(timeline, at.atUs), ...lastingCuts(record, at.atUs)],
  };
}

/** A fact that the author has drawn in another way than the field of its name stays as it is. */
function withDifferingParts(
  timeline: Timeline,
  n: number,
  pictures: readonly NodePicture[],
): readonly NodePicture[] {
  const { subject } = timeline;
  const drawn = pictures.filter(({ role }) => role !== 'off' && role !== 'error' && role !== NOT_RECORDED);
  const { drawnValues } = formOfSubject(subject);
  const states = drawn.map(
    ({ node }) => new Map((drawnValues ?? fieldsOf)(subject, stateBefore(timeline, node, n + 1))),
  );
  const isField = (name: string): boolean =>
    drawnValues !== undefined ||
    drawn.every(({ facts }, i) => facts[name] === fieldText(subject, states[i]?.get(name)));
  const parts = Object.keys(drawn[0]?.facts ?? {})
    .filter(isField)
    .flatMap((of) =>
      differingParts(
        of,
        states.map((state) => state.get(of)),
        subject.unfold,
      ).map(([path, texts]) => ({ of, path: clip(path), texts })),
    );
  return pictures.map((picture) => {
    const place = drawn.indexOf(picture);
    if (place < 0) return picture;
    return {
      ...picture,
      parts: parts.map(({ of, path, texts }) => ({ of, path, text: texts[place] ?? '' })),
    };
  });
}

/** A node that is down is drawn as it was before its crash. */
function nodePicture(
  timeline: Timeline,
  node: number,
  { n, atUs }: Required<Position>,
  group: number,
): NodePicture {
  const { subject } = timeline;
  if (isUnrecorded(timeline, node, n)) return { node, role: NOT_RECORDED, facts: {}, log: [] };
  const last = lastOfNode(timeline, node, n);
  if (last === undefined) return { node, role: 'off', facts: {}, log: [] };
  const isDown = 'crash' in last.line;
  const state = isDown ? last.before : last.after;
  try {
    const { role, facts, log } = drawingOf(subject, state, group, node);
    const before =
      last.line.n === n && !isDown && last.before !== undefined
        ? drawingOf(subject, last.before, group, node)
        : undefined;
    const changed = Object.keys(facts).filter(
      (name) => before !== undefined && before.facts[name] !== facts[name],
    );
    return {
      node,
      role: isDown ? 'down' : (wordingOf(subject).up ?? clip(String(role))),
      timers: runningTimers(timeline, last, atUs),
      changed: changed.slice(0, MAX_FIELDS + 1),
      facts: Object.fromEntries(firstFields(Object.entries(facts), (value) => clip(String(value)))),
      log: log.map(({ index, term, isCommitted, about = '' }) => ({
        index: Number(index),
        term: Number(term),
        isCommitted,
        about: clip(String(about)),
      })),
    };
  } catch (error) {
    return { node, role: 'error', facts: { 'draw throws': clip(reasonOf(error)) }, log: [] };
  }
}

/** Parts of the drawing that the system's author does not supply are derived from the fields of the state. */
export function drawingOf(
  subject: TraceSubject,
  state: unknown,
  group: number,
  node: number,
): Required<Drawing> {
  const drawn = subject.draw?.(state, group, node) ?? {};
  const fields = drawn.facts === undefined || drawn.role === undefined ? fieldsOf(subject, state) : [];
  const words = fields.filter((field): field is [string, string] => typeof field[1] === 'string');
  const [field, named] =
    words.find(([name]) => name === 'role') ?? words.find(([, word]) => ROLES.test(word)) ?? [];
  const role = drawn.role ?? named ?? (subject.leads(state, group, node) ? 'leader' : 'up');
  const facts =
    drawn.facts ??
    Object.fromEntries(
      firstFields(
        orderedFields(subject, state).filter(([name]) => name !== field || named !== role),
        (value) => fieldText(subject, value),
      ),
    );
  return {
    role: ROLES.test(role) ? role.toLowerCase() : role,
    facts,
    log: drawn.log?.slice(-DRAWN_ENTRIES) ?? [],
  };
}

/** Lists and records come last, because they are wide. */
export function orderedFields(
  subject: TraceSubject,
  state: unknown,
): readonly (readonly [string, unknown])[] {
  return fieldsOf(subject, state).toSorted(([, a], [, b]) => Number(isObject(a)) - Number(isObject(b)));
}

export function fieldText({ unfold }: TraceSubject, value: unknown): string {
  return showBrief(value, unfold, MAX_FIELD_CHARS);
}

/** The fields of a state to show. For a state of `createMachine` these are the fields of its actors, without the framework's own. */
function fieldsOf(subject: TraceSubject, state: unknown): readonly (readonly [string, unknown])[] {
  const fieldsIn = (value: unknown, path: readonly string[], whole: string, prefix: string) => {
    const isRecord = isObject(value) && !Array.isArray(value) && subject.unfold(value) === undefined;
    if (!isRecord) return isHidden(subject, state, path) ? [] : [[whole, value] as const];
    return partsOf(value, subject.unfold)
      .filter(([name]) => !isHidden(subject, state, [...path, name]))
      .map(([name, part]) => [`${prefix}${name}`, part] as const);
  };
  const names = actorsOf(state);
  if (names === undefined) return fieldsIn(state, [], 'state', '');
  const { actors } = state as { readonly actors: Readonly<Record<string, unknown>> };
  return names.flatMap((name) =>
    fieldsIn(actors[name], ['actors', name], name, names.length > 1 ? `${name}.` : ''),
  );
}

function peerFlights(record: RunRecord, { n, atUs }: Required<Position>): readonly Flight[] {
  const {
    timeline,
    causes: { sent },
    waiting,
    isOver,
  } = record;
  const { subject } = timeline;
  const flights: Flight[] = [];
  const end = countWhile(sent, (message) => message.n <= n);
  for (
    let place = end - 1;
    place >= Math.max(0, end - SEARCHED) && flights.length < MAX_FLIGHTS;
    place -= 1
  ) {
    const { from, to, message, receipts, n: sentIn } = sent[place] as Sent;
    const sentUs = timeOf(timeline, sentIn);
    const receipt = receipts.find((line) => line > n);
    const endUs = receipt === undefined ? sentUs + usualDelayUs(timeline) : timeOf(timeline, receipt);
    const isWaiting =
      receipts.length === 0 &&
      (waiting?.some(
        (one) =>
          one.from === from && one.to === to && one.sent.sentUs === sentUs && one.sent.message === message,
      ) ??
        (timeline.trace.header.origin !== 'recording' && isOver && mayArrive(record, sent[place] as Sent)));
    if (!isWaiting && receipt === undefined && (receipts.length > 0 || atUs >= endUs)) continue;
    const sameTime = sent.slice(
      countWhile(sent, (other) => timeOf(timeline, other.n) < sentUs),
      place + 1,
    );
    flights.unshift({
      from,
      to,
      sentUs,
      nth: sameTime.filter((other) => other.from === from && other.to === to).length,
      type: subject.messageType(message),
      text: clip(briefMessage(subject, message, briefFor(timeline.moments[sentIn - 1]?.after))),
      progress: isWaiting ? placeInQueue(flights, from, to) : (atUs - sentUs) / Math.max(1, endUs - sentUs),
      isWaiting,
      arrives: receipt !== undefined,
      isUnknown: receipt === undefined && !isWaiting && mayArrive(record, sent[place] as Sent),
    });
  }
  return flights;
}

/** The waiting messages of a link stand in a row, the oldest nearest to the receiver. */
function placeInQueue(newer: readonly Flight[], from: number, to: number): number {
  return Math.min(0.9, 0.5 + 0.1 * newer.filter((other) => other.from === from && other.to === to).length);
}

/**
 * The requests and answers that are in flight between clients and nodes. A trace has no events of clients, so these are drawn as
 * if they took the network's shortest delay.
 */
function clientFlights({ timeline, calls }: RunRecord, { n, atUs }: Required<Position>): readonly Flight[] {
  const delayUs = usualDelayUs(timeline);
  const flights: Flight[] = [];
  const next = countWhile(calls, (call) => call.n <= n);
  for (const call of calls.slice(next, next + MAX_FLIGHTS)) {
    const sentUs = timeOf(timeline, call.n) - delayUs;
    if (sentUs > atUs) break;
    flights.push({
      from: 0,
      to: call.node,
      type: 'Request',
      text: clip(call.text),
      sentUs,
      nth: flights.length + 1,
      progress: (atUs - sentUs) / delayUs,
      arrives: true,
    });
  }
  const { interventions = [] } = timeline.trace.header.scenario;
  for (const { line, effects } of timeline.moments.slice(Math.max(0, n - SEARCHED), n)) {
    const { node: from, at: sentUs } = line;
    if (sentUs + delayUs <= atUs) continue;
    for (const effect of effects) {
      if (effect.type !== 'Reply' || flights.length >= MAX_FLIGHTS) continue;
      const nth = flights.filter((other) => other.from === from && other.sentUs === sentUs).length + 1;
      const isLost = interventions.some(
        (one) =>
          one.type === 'Lose' && one.from === from && one.to === 0 && one.atUs === sentUs && one.nth === nth,
      );
      const text = clip(briefEffect(timeline.subject, effect, BARE));
      flights.push({
        from,
        to: 0,
        type: 'Answer',
        text,
        sentUs,
        nth,
        progress: (atUs - sentUs) / delayUs,
        arrives: !isLost,
      });
    }
  }
  return flights;
}

function timeOf({ trace }: Timeline, n: number): number {
  return trace.lines[n - 1]?.at ?? 0;
}

function usualDelayUs({ trace }: Timeline): number {
  return Math.max(1, trace.header.scenario.network.minDelayUs);
}
