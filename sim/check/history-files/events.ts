/**
 * Pairs the events of a Jepsen history. Jepsen writes one event for an invocation and one for its completion, both with the
 * number of the process.
 *
 * The time of an event is its position in the file: Jepsen writes events in the order in which they happened, and its timestamps
 * would only add ties. A process that ends an operation with `:info` never learns the outcome, so Jepsen gives its thread a new
 * number. A history in which the process continues under the old number is accepted, with a note.
 */
import { finding, type Finding } from '../../system/findings/finding.js';
import { textsOf } from '../note.js';
import { droppedAt } from './dropped.js';
import { fieldOf, integerOf, itemsOf, nameOf, showForm, untagged, wordOf, type Form } from './form.js';
import type { Outcome, RecordedOperation, Recording } from './recording.js';
import { findingsOnFields, unknownInEvent, type Resembled, type UnknownField } from './unknown-fields.js';
import { placeOf, refuseAt } from './unreadable.js';

/** The process of Jepsen's fault injector. */
export const NEMESIS = 'nemesis';

export type EventType = 'invoke' | 'ok' | 'fail' | 'info';

export interface HistoryEvent {
  readonly at: number;
  /** Jepsen's number of the event. */
  readonly index: number | undefined;
  /** The number or the name of the process. Empty if the event has none. */
  readonly process: string;
  readonly type: EventType;
  /** The name of the operation. Empty if the event has none. */
  readonly name: string;
  readonly key: Form | undefined;
  readonly value: Form | undefined;
  readonly error: Form | undefined;
  readonly unknownFields: readonly UnknownField[];
}

const eventTypes: readonly EventType[] = ['invoke', 'ok', 'fail', 'info'];

export function eventType(name: string | undefined): EventType | undefined {
  return eventTypes.find((type) => type === name);
}

/** What the events of one file have in common. */
export interface Vocabulary {
  /** The names of processes and operations. Events share them, which saves memory and the time to hash them. */
  readonly names: Map<string, string>;
  readonly resembled: Resembled;
}

/** Converts a map from a history file into an event. @throws UnreadableHistory */
export function eventOf(text: string, form: Form, { names, resembled }: Vocabulary): HistoryEvent {
  const type = fieldOf(form, 'type');
  const process = fieldOf(form, 'process');
  const name = fieldOf(form, 'f');
  const known = type === undefined ? undefined : eventType(wordOf(type));
  if (known === undefined) {
    return refuseAt(text, (type ?? form).at, {
      saw: type === undefined ? 'an event without :type' : `the type ${showForm(type)}`,
      expected: ':invoke, :ok, :fail or :info',
      advice: 'Each event of a history is a map with :process, :type, :f and :value.',
    });
  }
  const error = fieldOf(form, 'error');
  const index = fieldOf(form, 'index');
  const operation = name === undefined || name.type === 'nil' ? '' : (wordOf(name) ?? showForm(name));
  return {
    at: form.at,
    index: index === undefined ? undefined : integerOf(index),
    process:
      process === undefined || process.type === 'nil'
        ? ''
        : shared(names, nameOf(process) ?? showForm(process)),
    type: known,
    name: shared(names, operation),
    key: fieldOf(form, 'key'),
    value: fieldOf(form, 'value'),
    error: error === undefined || untagged(error).type === 'nil' ? undefined : error,
    unknownFields: unknownInEvent(form, known, operation, resembled),
  };
}

function shared(names: Map<string, string>, name: string): string {
  const known = names.get(name);
  if (known === undefined) names.set(name, name);
  return known ?? name;
}

/** Jepsen numbers its events. If all events have an index, that decides their order, even if the lines were reordered. */
export function inOrderOfIndex(events: readonly HistoryEvent[]): readonly HistoryEvent[] {
  if (events.some(({ index }) => index === undefined)) return events;
  return events.toSorted((a, b) => (a.index as number) - (b.index as number));
}

/** What a reader has skipped, because it is no event. */
export interface Skipped {
  readonly otherLines: number;
  readonly findings: readonly Finding[];
}

/** Pairs invocations with completions. @throws UnreadableHistory */
export function pairEvents(text: string, all: readonly HistoryEvent[], skipped: Skipped): Recording {
  const { ofClients, ofOthers, names } = sortEvents(all);
  const paired = isWithoutInvocations(ofClients) ? withoutTimes(ofClients) : withTimes(text, ofClients);
  const { orphans = [], ...rest } = paired;
  const findings = [
    ...skipped.findings,
    ...findingsOnFields(
      text,
      ofClients.flatMap(({ unknownFields }) => unknownFields),
    ),
    ...droppedAt(
      text,
      ofOthers.flatMap(({ at, name }) => (names.has(name) ? [at] : [])),
      `It is an operation like those of the clients, but the process "${NEMESIS}" only injects faults. Give that client another name.`,
    ),
    ...droppedAt(
      text,
      orphans,
      'It completes an operation that the file does not begin. Add the invocation.',
    ),
    ...paired.findings,
  ];
  const ignored = skipped.otherLines + ofOthers.length + paired.ignored;
  return { ...rest, text, ignored, findings, notes: textsOf(findings) };
}

/**
 * Every process is a client, whatever its name, except for the nemesis. But an `:info` whose name is that of no operation is only a
 * report.
 */
function sortEvents(all: readonly HistoryEvent[]): {
  readonly ofClients: readonly HistoryEvent[];
  readonly ofOthers: readonly HistoryEvent[];
  readonly names: ReadonlySet<string>;
} {
  const names = new Set<string>();
  const clients = new Set<string>();
  for (const { process, type, name } of all) {
    if (process !== NEMESIS && type !== 'info') {
      names.add(name);
      clients.add(process);
    }
  }
  const isOfClient = ({ process, name }: HistoryEvent): boolean =>
    clients.has(process) || (process !== NEMESIS && names.has(name));
  const [ofClients, ofOthers]: [HistoryEvent[], HistoryEvent[]] = [[], []];
  for (const event of all) (isOfClient(event) ? ofClients : ofOthers).push(event);
  return { ofClients, ofOthers, names };
}

interface Paired extends Pick<Recording, 'operations' | 'ignored' | 'lacksTimes'> {
  readonly findings: readonly Finding[];
  /** The offsets of the operations that may have taken effect, but have no invocation. */
  readonly orphans?: readonly number[];
}

function withTimes(text: string, events: readonly HistoryEvent[]): Paired {
  const operations: RecordedOperation[] = [];
  const open = new Map<string, Open>();
  const crashed = new Set<string>();
  const restless = new Set<string>();
  const unpaired: HistoryEvent[] = [];
  const clients = new Map<string, string>();
  events.forEach((event, time) => {
    const { process } = event;
    if (event.type === 'invoke') {
      if (process === '' && open.has(process)) refuseNameless(text, event, (open.get(process) as Open).event);
      if (open.has(process) || crashed.has(process)) restless.add(process);
      if (!clients.has(process))
        clients.set(process, process === '' ? 'the only process' : `process ${process}`);
      const client = clients.get(process) as string;
      open.set(process, { event, client, time, index: operations.length });
      operations.push(recorded(event, client, time, { type: 'unknown' }));
    } else {
      const begun = open.get(process);
      if (begun === undefined) {
        if (event.type !== 'info') refuseOrphan(text, event, process);
        unpaired.push(event);
        return;
      }
      refuseMismatch(text, begun.event, event);
      open.delete(process);
      // If only the completion names the operation, that name is used.
      const invocation = begun.event.name === '' ? { ...begun.event, name: event.name } : begun.event;
      operations[begun.index] = recorded(invocation, begun.client, begun.time, outcomeOf(event, time));
      if (event.type === 'info') crashed.add(process);
    }
  });
  // A crashed process may report `:info` a second time, which adds no information.
  const names = new Set(operations.map(({ name }) => name));
  const orphans = unpaired.flatMap(({ at, process, name }) =>
    names.has(name) && !crashed.has(process) ? [at] : [],
  );
  return { operations, ignored: unpaired.length, orphans, findings: findingsOn(restless) };
}

/**
 * Whether the history has only completions of transactions, like the example files of Jepsen's checker Elle. Such a history has
 * reads and writes, but no times.
 */
function isWithoutInvocations(events: readonly HistoryEvent[]): boolean {
  return (
    events.length > 0 &&
    events.every(({ type, value }) => {
      const parts = value === undefined ? undefined : itemsOf(value);
      return type !== 'invoke' && parts !== undefined && parts.every((part) => itemsOf(part) !== undefined);
    })
  );
}

/** Treats all transactions as concurrent, each in a session of its own. */
function withoutTimes(events: readonly HistoryEvent[]): Paired {
  const operations = events.map((event, place) =>
    recorded(event, `of event ${place + 1}`, 0, outcomeOf(event, events.length)),
  );
  return { operations, ignored: 0, lacksTimes: true, findings: [] };
}

interface Open {
  readonly event: HistoryEvent;
  readonly client: string;
  readonly time: number;
  readonly index: number;
}

function recorded(
  invocation: HistoryEvent,
  client: string,
  time: number,
  outcome: Outcome,
): RecordedOperation {
  const { at, name, key, value = nilAt(at) } = invocation;
  return { at, client, name, key, input: value, invokedAt: time, outcome };
}

function nilAt(at: number): Form {
  return { type: 'nil', at };
}

function outcomeOf({ at, type, value, error }: HistoryEvent, time: number): Outcome {
  const output = value ?? nilAt(at);
  if (type === 'ok')
    return value === undefined
      ? { type: 'answered', at: time, output, isSilent: true }
      : { type: 'answered', at: time, output };
  return type === 'fail' ? { type: 'failed', at: time, output, error } : { type: 'unknown' };
}

function refuseNameless(text: string, event: HistoryEvent, begun: HistoryEvent): never {
  return refuseAt(text, event.at, {
    saw: `a second operation without :process, while that of line ${placeOf(text, begun.at).line} is under way`,
    expected: 'a :process in every event, where operations overlap',
    advice: 'Without it, a completion does not tell which operation it completes.',
  });
}

function refuseOrphan(text: string, event: HistoryEvent, process: string): never {
  return refuseAt(text, event.at, {
    saw: `the completion :${event.type} :${event.name} of process ${process}`,
    expected: 'an invocation by that process before it',
    advice: 'The process has nothing under way here; is the beginning of the history missing?',
  });
}

function refuseMismatch(text: string, begun: HistoryEvent, event: HistoryEvent): void {
  if (begun.name !== event.name && begun.name !== '' && event.name !== '') {
    refuseAt(text, event.at, {
      saw: `:${event.type} :${event.name} of process ${event.process}`,
      expected: `the completion of its :${begun.name} from line ${placeOf(text, begun.at).line}`,
      advice: 'A process does one thing at a time; are the lines of two runs mixed?',
    });
  }
  if (begun.key === undefined || event.key === undefined || showForm(begun.key) === showForm(event.key))
    return;
  refuseAt(text, event.at, {
    saw: `a completion with the key ${showForm(event.key)}`,
    expected: `the key ${showForm(begun.key)} of its invocation in line ${placeOf(text, begun.at).line}`,
    advice: 'The client, or what recorded it, mixed up two operations.',
  });
}

function findingsOn(restless: ReadonlySet<string>): readonly Finding[] {
  if (restless.size === 0) return [];
  const shown = [...restless].slice(0, 5).join(', ') + (restless.size > 5 ? ', …' : '');
  return [
    finding(
      'a client goes on without an answer',
      `Processes went on after an operation without an answer (${shown}). ` +
        'The unanswered operations may take effect at any later time, also beside the later ones of the same process.',
    ),
  ];
}
