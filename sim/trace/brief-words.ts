/**
 * Describes messages, events and effects for a report. Our adapters build that text from the value. The brief form belongs to the
 * adapter's function, so a user who replaces that function replaces both.
 */

import type { AnyEffect, AnyEvent } from './any-machine.js';
import { labelOf } from './host-words.js';
import type { Brief } from './show.js';
import type { Moment, TraceSubject } from './subject.js';

export interface Describer<Value> {
  (value: Value): string;
  readonly briefly?: (value: Value, brief: Brief) => string;
}

interface Adapter {
  readonly describeMessage: Describer<unknown>;
  readonly describeEffect: Describer<AnyEffect>;
  readonly describeEvent?: Describer<AnyEvent>;
}

export const BARE: Brief = { isBare: true };

/** @param describe gives the text of a trace if it gets no `brief`. */
export function describer<Value>(
  describe: (value: Value, brief?: Brief) => string,
): (value: Value) => string {
  return Object.assign((value: Value) => describe(value), { briefly: describe });
}

export function briefMessage(subject: Adapter, message: unknown, brief: Brief): string {
  return subject.describeMessage.briefly?.(message, brief) ?? subject.describeMessage(message);
}

/** @param stored the text in the line of the trace. */
export function briefEvent(subject: Adapter, event: AnyEvent, brief: Brief, stored?: string): string {
  return (
    subject.describeEvent?.briefly?.(event, brief) ??
    readTraceText(event, stored ?? subject.describeEvent?.(event) ?? event.type, brief)
  );
}

export function briefEffect(subject: Adapter, effect: AnyEffect, brief: Brief, stored?: string): string {
  return (
    subject.describeEffect.briefly?.(effect, brief) ??
    readTraceText(effect, stored ?? subject.describeEffect(effect), brief)
  );
}

export function briefInput(
  subject: TraceSubject,
  { line, events }: Moment,
  place: number,
  brief: Brief,
): string {
  const event = events[place];
  return event === undefined ? '' : briefEvent(subject, event, brief, 'saw' in line ? line.saw[place] : '');
}

/** Only this text exists if the adapter is a user's own, or if the values of a recording are redacted. */
function readTraceText(of: AnyEvent | AnyEffect, text: string, { isBare = false }: Brief): string {
  const label = isBare && (of.type === 'RequestReceived' || of.type === 'Reply') ? labelOf(of) : '';
  return text.startsWith(label) ? text.slice(label.length) : text;
}
