/** Writes a run with its states and its failure report as JSON. */

import { formOfSubject, wordingOf } from '../../system/form-of.js';
import { briefFor } from '../../system/plain-subject.js';
import type { AnyEffect, AnyEvent } from '../../trace/any-machine.js';
import { BARE, briefEffect, briefEvent, briefMessage } from '../../trace/brief-words.js';
import type { Moment } from '../../trace/subject.js';
import { withoutFolders } from '../../world/place.js';
import { drawingOf } from '../cluster-picture.js';
import { clip, summaryOf } from '../details.js';
import { evidenceOf, keyOfStep, momentsOfStory } from '../evidence.js';
import type { Opened } from '../open-file.js';
import type { SourceReader } from '../source.js';
import { accountOfRun } from '../story.js';
import {
  MAX_EXPORTED_BYTES,
  MAX_EXPORTED_EVENTS,
  type ExportedMoment,
  type ExportedRun,
  type Looks,
} from './format.js';
import { createPool } from './value-pool.js';

export class ExportTooLarge extends Error {}

/**
 * @param reader given only if the user has asked for the source in the file.
 * @throws Error with the cause and the remedy.
 */
export function exportRun(
  { title, run, origin }: Opened,
  maxBytes: number = MAX_EXPORTED_BYTES,
  reader?: SourceReader,
): string {
  const { record } = run;
  const { trace, subject, nodes, moments } = record.timeline;
  const refuse = (limit: string): never => {
    const canShrink = origin !== undefined && record.failure !== undefined;
    const remedy = canShrink ? 'Make the run smaller with "wavetank shrink".' : 'Share the file itself.';
    throw new ExportTooLarge(`Cannot export ${title}: an exported run has up to ${limit}. ${remedy}`);
  };
  do if (trace.lines.length > MAX_EXPORTED_EVENTS) refuse(`${MAX_EXPORTED_EVENTS} steps`);
  while (run.work() !== undefined);
  if (moments.length < trace.lines.length)
    throw new Error(`Cannot export ${title}, because its states are not known. ${record.notes.join(' ')}`);

  let spent = 0;
  const spend = (bytes: number): void => {
    spent += bytes;
    if (spent > maxBytes) refuse(`${maxBytes / 1_048_576} MiB of states and messages`);
  };
  const pool = createPool((value) => subject.unfold(value), spend);
  const messages: ExportedRun['messages'][number][] = [];
  const places = new Map<string, number>();
  const placeOf = (message: unknown, state: unknown): number => {
    const key = subject.messageKey(message);
    if (!places.has(key)) {
      places.set(key, messages.length);
      messages.push({
        type: subject.messageType(message),
        text: clip(subject.describeMessage(message)),
        brief: clip(briefMessage(subject, message, briefFor(state))),
      });
    }
    return places.get(key) as number;
  };
  const bareEvent = (event: AnyEvent, state: unknown): AnyEvent => {
    if (event.type === 'MessageReceived') return { ...event, message: placeOf(event.message, state) };
    if (event.type === 'RequestReceived') return { ...event, request: briefEvent(subject, event, BARE) };
    return event.type === 'ReadCompleted' ? { ...event, value: null } : event;
  };
  const bareEffect = (effect: AnyEffect, state: unknown): AnyEffect => {
    if (effect.type === 'Send')
      return { ...effect, messages: effect.messages.map((message) => placeOf(message, state)) };
    if (effect.type === 'Reply') return { ...effect, answer: briefEffect(subject, effect, BARE) };
    return effect.type === 'Persist' ? { ...effect, changes: [] } : effect;
  };
  const looksOf = (node: number, state: unknown): Looks => ({
    summary: summaryOf(subject, node, state).map(clip),
    groups: [...new Set([1, ...subject.groupsOf(state)])].map((group) => ({
      group,
      leads: subject.leads(state, group, node),
      drawing: drawingOf(subject, state, group, node),
    })),
  });
  const { isFromClient } = formOfSubject(subject);
  const bare = ({ line, after, events, effects }: Moment): ExportedMoment => ({
    events: events.map((event, i) => ({
      ...bareEvent(event, after),
      ...(event.type === 'RequestReceived' && isFromClient?.(event) === false && { isInternal: true }),
      words: briefEvent(subject, event, briefFor(after, false), 'saw' in line ? line.saw[i] : ''),
    })),
    effects: effects.map((effect, i) => ({
      ...bareEffect(effect, after),
      words: briefEffect(subject, effect, briefFor(after, false), 'did' in line ? line.did[i] : ''),
    })),
    ...(after !== undefined && {
      after: {
        state: pool.add(formOfSubject(subject).exportedState?.(line.n) ?? after),
        looks: pool.add(looksOf(line.node, after)),
      },
    }),
  });

  const known = accountOfRun(run, origin?.system, false);
  const { notes, verdict, failure, doubt, endUs } = record;
  const account = known && {
    report: known.report,
    start: known.start,
    timeScale: known.timeScale,
    steps: known.steps.map(({ again: _, ...step }) => ({ ...step, content: pool.add(step.content()) })),
  };
  const found = evidenceOf(record, known, reader);
  const story = momentsOfStory(record, known, 'all rows');
  const evidence = found && {
    failureSource: found.failureSource(),
    hasSource: reader !== undefined,
    rows: story.map((at) => ({
      key: keyOfStep(known ?? {}, at),
      label: at.request,
      sources: pool.add(found.sourcesAt(at, at.request)),
      request: pool.add(found.requestAt(at, at.request)),
    })),
  };
  const form = formOfSubject(subject).name;
  const names = nodes.map((node) => wordingOf(subject).label(node));
  const told = {
    title,
    notes,
    verdict,
    failure,
    doubt,
    account,
    evidence,
    form,
    names,
    roles: subject.roles,
    endUs,
    nodes,
    trace,
    moments: moments.map(bare),
  };
  const text = JSON.stringify(
    { ...told, messages, pool: pool.entries } satisfies ExportedRun,
    (_, value: unknown) => (typeof value === 'string' ? withoutFolders(value) : value),
  );
  spend(sizeInPage(text) - spent);
  return text;
}

/** An upper bound on the size of a text in the exported HTML file, in UTF-8 bytes. It includes the escape sequence for each "<". */
function sizeInPage(text: string): number {
  let bytes = 0;
  for (let i = 0; i < text.length; i += 1) {
    const code = text.charCodeAt(i);
    bytes += code > 0x7f ? 3 : code === 0x3c ? 6 : 1;
  }
  return bytes;
}
