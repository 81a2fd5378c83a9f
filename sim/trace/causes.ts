/**
 * Finds the cause of every event of a trace: the earlier line that sent its message, set its timer or issued its write.
 *
 * A trace records inputs, so sends are known by replaying: every `Send` effect is a message on its link. A receipt names the line
 * that sent it. A real message carries no such number, and neither do some in old traces. Its sender is then known only if no
 * other message can have been the one (`provedSend`).
 */

import type { TraceHeader, TraceLine } from './record.js';
import type { Moment } from './subject.js';
import type { Timeline } from './timeline.js';

/** A message that left a node, and where it arrived: nowhere when it was lost, more than once when repeated. */
export interface Sent {
  /** The number of the trace line whose step sent the message. */
  readonly n: number;
  readonly from: number;
  readonly to: number;
  readonly message: unknown;
  /** The trace lines that received the message, in ascending order. */
  readonly receipts: readonly number[];
  /** Whether it may have arrived although it has no receipts: an equal message has, or the receiver's steps may be missing. */
  readonly isUncertain: boolean;
}

/** The cause of one event. */
export type EventCause =
  /** A message that left in line `n`. `copy` marks every arrival of one message after the first. */
  | { readonly type: 'Sent'; readonly n: number; readonly copy: boolean }
  /** A timer that line `n` set. */
  | { readonly type: 'TimerSet'; readonly n: number }
  /**
   * The completion or failure of disk writes that these trace lines issued, in ascending order. The event itself names only the
   * last write.
   */
  | { readonly type: 'Written'; readonly lines: readonly number[] }
  /** The result of a disk read that trace line `n` asked for. */
  | { readonly type: 'Read'; readonly n: number }
  /** A request of a client. Clients have no lines in the trace. */
  | { readonly type: 'Asked' }
  /** The trace shows no cause, as for a message from a node that was not recorded, or a timer that no line set. */
  | { readonly type: 'Unknown' }
  /** One of several equal messages. The trace does not say which. */
  | { readonly type: 'Unproved' };

export interface Causes {
  readonly timeline: Timeline;
  /** `ofEvents[n - 1]` are the causes of the events of line n, in their order. */
  readonly ofEvents: readonly (readonly EventCause[])[];
  /** All messages, in the order in which they left. */
  readonly sent: readonly Sent[];
  /** The trace line in which each client request arrived, keyed by node, start and token (see `requestKey`). */
  readonly requests: ReadonlyMap<string, number>;
}

interface OpenSend extends Sent {
  readonly receipts: number[];
  isUncertain: boolean;
}

/** The messages of one link that have the same content. */
interface EqualSends {
  /** In the order of sending. */
  readonly sends: OpenSend[];
  /** Whether a receipt of this content had no known sender. Any of the sends may then have arrived. */
  isMixedUp: boolean;
}

/** The pending timer, writes and reads of a node since its last start. */
interface RunNotes {
  timerSetAt: number | undefined;
  /** Maps the number of each write that is not durable yet to the trace line that issued it, in the order of the numbers. */
  readonly writes: Map<number, number>;
  /** The same for writes that were reported as durable, while their background part was not. */
  readonly lagging: Map<number, number>;
  /** Maps the number of each unanswered disk read to the trace line that asked for it. */
  readonly reads: Map<number, number>;
  /** The number of starts of the node so far. Request tokens begin again with each start, so this tells equal tokens apart. */
  readonly run: number;
}

/** A timeline never changes, and neither do its causes: they are found once. */
const remembered = new WeakMap<Timeline, Causes>();

/** The causes of every event. */
export function findCauses(timeline: Timeline): Causes {
  const known = remembered.get(timeline);
  if (known !== undefined) return known;
  const { causes, add } = followCauses(timeline);
  timeline.moments.forEach(add);
  remembered.set(timeline, causes);
  return causes;
}

/** As `findCauses`, for a timeline that still grows. Pass each replayed line to `add`, in order. */
export function followCauses(timeline: Timeline): {
  readonly causes: Causes;
  readonly add: (moment: Moment) => void;
} {
  const { subject } = timeline;
  const { origin } = timeline.trace.header;
  const known = new Map<string, EqualSends>();
  const equalTo = (from: number, to: number, message: unknown): EqualSends => {
    const key = `${from}>${to} ${subject.messageKey(message)}`;
    const equal = known.get(key) ?? { sends: [], isMixedUp: false };
    known.set(key, equal);
    return equal;
  };
  const runs = new Map<number, RunNotes>();
  const sent: OpenSend[] = [];
  const requests = new Map<string, number>();
  const ofEvents: EventCause[][] = [];

  const add = ({ line, events, effects }: Moment): void => {
    const { n, node } = line;
    let notes = runs.get(node);
    if (notes === undefined || 'start' in line) {
      notes = {
        timerSetAt: undefined,
        writes: new Map(),
        lagging: new Map(),
        reads: new Map(),
        run: (notes?.run ?? 0) + 1,
      };
      runs.set(node, notes);
    }
    const causes: EventCause[] = [];
    events.forEach((event, i) => {
      switch (event.type) {
        case 'MessageReceived':
          causes.push(arrive(equalTo(event.from, node, event.message), n, departureOf(line, i), origin));
          break;
        case 'RequestReceived':
          requests.set(requestKey(node, notes.run, event.token), n);
          causes.push({ type: 'Asked' });
          break;
        case 'TimerFired':
          causes.push(
            notes.timerSetAt === undefined ? { type: 'Unknown' } : { type: 'TimerSet', n: notes.timerSetAt },
          );
          break;
        case 'WriteCompleted':
          causes.push(written(notes, event.write, event.background));
          break;
        case 'WriteFailed':
          causes.push(written(notes, event.write));
          break;
        case 'ReadCompleted':
        case 'ReadFailed':
          causes.push(readBy(notes, event.read));
          break;
      }
    });
    ofEvents.push(causes);
    for (const effect of effects) {
      switch (effect.type) {
        case 'Send':
          for (const message of effect.messages) {
            const { sends, isMixedUp } = equalTo(node, effect.to, message);
            const isUncertain = isMixedUp || origin === 'recording';
            const open = { n, from: node, to: effect.to, message, receipts: [], isUncertain };
            sends.push(open);
            sent.push(open);
          }
          break;
        case 'Persist':
          notes.writes.set(effect.write, n);
          break;
        case 'Read':
          notes.reads.set(effect.read, n);
          break;
        case 'SetTimer':
          notes.timerSetAt = n;
          break;
        case 'Reply':
        case 'Halt':
          break;
      }
    }
  };
  return { causes: { timeline, ofEvents, sent, requests }, add };
}

function requestKey(node: number, run: number, token: number): string {
  return `${node}.${run}.${token}`;
}

function arrive(
  equal: EqualSends,
  n: number,
  departed: number | undefined,
  origin: TraceHeader['origin'],
): EventCause {
  const { sends } = equal;
  const found = departed === undefined ? provedSend(equal, origin) : sendOfLine(sends, departed);
  if (found !== undefined) {
    found.receipts.push(n);
    return { type: 'Sent', n: found.n, copy: found.receipts.length > 1 };
  }
  // The named line has sent nothing like this, so the network has damaged the message.
  if (departed !== undefined) return { type: 'Unknown' };
  if (!equal.isMixedUp) for (const send of sends) send.isUncertain = true;
  equal.isMixedUp = true;
  return { type: sends.length === 0 ? 'Unknown' : 'Unproved' };
}

function sendOfLine(sends: readonly OpenSend[], line: number): OpenSend | undefined {
  // Search from the end, because an idle leader sends the same heartbeat thousands of times.
  return oldestUnderWay(
    sends.slice(sends.findLastIndex(({ n }) => n < line) + 1).filter(({ n }) => n === line),
  );
}

/** The send of a receipt that names none. Undefined if it may be another one. */
function provedSend({ sends, isMixedUp }: EqualSends, origin: TraceHeader['origin']): OpenSend | undefined {
  // The explorer does not tell equal messages apart, so each order of them is the same path.
  if (origin === 'exploration') return oldestUnderWay(sends);
  if (isMixedUp) return undefined;
  if (origin === undefined) return sends.length === 1 ? sends[0] : undefined;
  // A real link repeats no message. So the receipt is of the last send, if all earlier ones have arrived.
  const [last, before] = [sends.at(-1), sends.at(-2)];
  return last?.receipts.length === 0 && before?.receipts.length !== 0 ? last : undefined;
}

/** If all have arrived, a further receipt is a copy of the newest. */
function oldestUnderWay(sends: readonly OpenSend[]): OpenSend | undefined {
  return sends.find(({ receipts }) => receipts.length === 0) ?? sends.at(-1);
}

/** The trace line that sent a received message, if the trace has recorded it. */
function departureOf(line: TraceLine, event: number): number | undefined {
  const recorded = 'turn' in line ? line.turn.events[event] : undefined;
  return recorded !== undefined && 'message' in recorded ? recorded.sent : undefined;
}

/**
 * The cause of a `WriteCompleted` or `WriteFailed`. The event covers the write that it names, and all earlier writes since the
 * node's start that were not reported yet. If there are none, it reports that the background part of earlier writes is durable.
 */
function written(notes: RunNotes, write: number, background = write): EventCause {
  const fresh = takeUpTo(notes.writes, write);
  for (const [number, n] of fresh) notes.lagging.set(number, n);
  const late = takeUpTo(notes.lagging, background);
  const lines = (fresh.length > 0 ? fresh : late).map(([, n]) => n);
  return lines.length === 0 ? { type: 'Unknown' } : { type: 'Written', lines };
}

function takeUpTo(writes: Map<number, number>, last: number): readonly (readonly [number, number])[] {
  const taken: [number, number][] = [];
  for (const entry of writes) {
    if (entry[0] > last) break;
    taken.push(entry);
    writes.delete(entry[0]);
  }
  return taken;
}

function readBy(notes: RunNotes, read: number): EventCause {
  const n = notes.reads.get(read);
  notes.reads.delete(read);
  return n === undefined ? { type: 'Unknown' } : { type: 'Read', n };
}

/** The lines that caused an event; none if it came from outside the trace. */
export function linesBehind(cause: EventCause): readonly number[] {
  switch (cause.type) {
    case 'Sent':
    case 'TimerSet':
    case 'Read':
      return [cause.n];
    case 'Written':
      return cause.lines;
    case 'Asked':
    case 'Unknown':
    case 'Unproved':
      return [];
  }
}

/** Trace line `n` answers the request with this token. Returns the line in which that request arrived; undefined if there is none. */
export function requestOf(causes: Causes, n: number, token: number): number | undefined {
  const { timeline, requests } = causes;
  const node = timeline.moments[n - 1]?.line.node ?? 0;
  let run = 0;
  for (const line of timeline.linesOf.get(node) ?? []) {
    if (line > n) break;
    if ('start' in (timeline.moments[line - 1] as (typeof timeline.moments)[number]).line) run += 1;
  }
  return requests.get(requestKey(node, run, token));
}

/** Messages that are on their way after line `n`: sent by then, and received later. */
export function inFlight(causes: Causes, n: number): readonly Sent[] {
  return causes.sent.filter((message) => message.n <= n && message.receipts.some((receipt) => receipt > n));
}
