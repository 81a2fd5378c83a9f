/**
 * The default trace adapter (`subject`), through which the recorder and the trace tools encode and describe the values of any
 * machine. Descriptions that the author does not supply are derived from the values.
 */

import { fromBase64, toBase64 } from '../../core/data/base64.js';
import { readValue, writeValue } from '../../core/data/tagged-json.js';
import type { HostEffect, HostEvent } from '../../core/machine/machine.js';
import { nodeId } from '../../core/machine/units.js';
import { ofRoles } from '../scenario/wording.js';
import type { AnyMachine } from '../trace/any-machine.js';
import { describer } from '../trace/brief-words.js';
import type { Drawing } from '../trace/drawing.js';
import { formatEffect, formatEvent, type Words } from '../trace/host-words.js';
import { createNotation, type Script } from '../trace/notation.js';
import { show, showBrief, valueAt, type Brief } from '../trace/show.js';
import type { Contents, Moment, StateField, SystemSubject } from '../trace/subject.js';
import { unfoldCollection } from '../trace/unfold.js';
import type { Codec } from '../world/encoding.js';
import { fingerprint } from './fingerprint.js';
import { formOf } from './form-of.js';
import type { HintedSystem, System } from './system.js';
import type { Scenario } from '../scenario/scenario.js';
import { actorsOf } from './timers.js';

/** How the values of a system are described. By default their contents are shown. */
export interface Description<State, Message, Request, Answer> {
  message?(message: Message): string;
  /** One word for the kind of a message, such as `Vote`. It labels the arrows in diagrams, and the debugger's conditions can match it. */
  messageType?(message: Message): string;
  request?(request: Request): string;
  answer?(answer: Answer): string;
  state?(state: State): string;
  /** Fields of the state or of an actor that are only bookkeeping. Failure reports and the viewer's table of nodes leave them out. */
  readonly hide?: readonly string[];
  /** How the page draws a node. */
  draw?(state: State): Drawing;
}

export interface PlainSubjectSettings<State, Message, Request, Answer, Stored> {
  readonly describe?: Description<State, Message, Request, Answer>;
  /** The role of each node, from node 1 on. `describe.state` and `describe.draw` then also get the node. @internal */
  readonly roleNames?: readonly string[] | undefined;
  /** Codecs for messages and records that are not plain data. */
  readonly messageCodec?: Codec<readonly Message[]>;
  readonly storedCodec?: Codec<Stored>;
}

interface DescriptionOfNode<State> {
  state?(state: State, node?: number): string | undefined;
  draw?(state: State, node?: number): Drawing | undefined;
}

const MAX_STATE_CHARS = 600;
const MAX_VALUE_CHARS = 160;

export function plainSubject<Settings, State, Message, Request, Answer, Stored>(
  system: Pick<
    HintedSystem<Settings, State, Message, Request, Answer, Stored>,
    'machineOf' | 'leads' | 'parcels' | 'surround'
  >,
  settings: PlainSubjectSettings<State, Message, Request, Answer, Stored> = {},
): SystemSubject {
  const { describe = {}, roleNames: roles } = settings;
  const { member } = ofRoles(roles);
  const ofNode: DescriptionOfNode<State> = describe;
  const script = scriptOf(settings);
  const value = (any: unknown, brief?: Brief): string =>
    brief === undefined ? showData(any, MAX_VALUE_CHARS) : briefData(any, MAX_VALUE_CHARS, brief);
  const words = (brief?: Brief): Words<Message, Request, Answer, Stored> => ({
    message: describe.message?.bind(describe) ?? ((message) => value(message, brief)),
    request: describe.request?.bind(describe) ?? ((request) => value(request, brief)),
    answer: describe.answer?.bind(describe) ?? ((answer) => value(answer, brief)),
    record: (record) => (record === undefined ? 'nothing there' : value(record, brief)),
  });
  const messageType = (message: Message): string =>
    describe.messageType?.(message) ?? typeOf(message) ?? system.parcels?.kindOf(message) ?? 'message';
  const describeState = (node: number, state: State): readonly string[] => [
    `${member(node)}: ${ofNode.state?.(state, node) ?? show(state, unfold, MAX_STATE_CHARS)}`,
  ];
  return {
    ...createNotation(script),
    surround: formOf(system).surround,
    machineOf: ({ scenario }, node, version) =>
      system.machineOf(scenario as Parameters<typeof system.machineOf>[0])(
        nodeId(node),
        version,
      ) as AnyMachine,
    ...(describe.draw === undefined
      ? {}
      : { draw: (state: State, _group, node) => ofNode.draw?.(state, node) ?? {} }),
    ...(roles && { roles }),
    hashOf: (any) => fingerprint(any),
    describeEvent: describer((event: unknown, brief) =>
      formatEvent(words(brief), event as HostEvent<Message, Request, Stored>, brief?.isBare),
    ),
    describeEffect: describer((effect: unknown, brief) =>
      formatEffect(words(brief), effect as HostEffect<Message, Answer, Stored>, brief?.isBare),
    ),
    describeRequest: (request: Request) => words().request(request),
    describeMessage: describer((message: Message, brief) => {
      if (describe.message !== undefined || !isRecord(message)) return words(brief).message(message);
      // Put the type first, because a long text is cut at its end.
      const type = describe.messageType?.(message) ?? typeOf(message);
      if (type === undefined) return value(message, brief);
      return typeOf(message) === type
        ? value({ type, ...message }, brief)
        : `${type} ${value(message, brief)}`;
    }),
    ...(Array.isArray(describe.hide) && { hide: describe.hide }),
    describeState,
    ...(describe.state === undefined ? {} : { stateInWords: describe.state.bind(describe) }),
    describeCluster: (nodes, stateOf) =>
      nodes.flatMap((node) => {
        const state = stateOf(node) as State | undefined;
        return state === undefined ? [`${member(node)} is down`] : describeState(node, state);
      }),
    messageType,
    messageTypes: [],
    messageKey: (message) => script.writeMessage(message),
    fields: [],
    groupsOf: () => [1],
    leads: (state: State, group, node) => system.leads(state, group, node),
    wholePath: (path) => path,
    unfold,
    summarize: (node, state) => ({ node, state: asData(state) }),
    learn: (moments) => ({ fields: fieldsIn(moments), messageTypes: typesIn(moments, messageType) }),
  } satisfies SystemSubject;
}

function scriptOf<S, M, Q, A, D>({ messageCodec, storedCodec }: PlainSubjectSettings<S, M, Q, A, D>): Script {
  const messages = messageCodec === undefined ? PLAIN : inBytes(messageCodec);
  const records = storedCodec === undefined ? PLAIN : inBytes(storedCodec);
  return {
    writeMessage: (message) => messages.write(messageCodec === undefined ? message : [message]),
    readMessage: (text) => {
      const read = messages.read(text);
      return messageCodec === undefined ? read : (read as readonly unknown[])[0];
    },
    writeRecord: (value) => records.write(value),
    readRecord: (text) => records.read(text),
    writeRequest: (token, request) => ({ token, request: writeValue(request) }),
    readRequest: (event) => {
      if ('request' in event) return readValue(event.request);
      throw new Error('it is one to another system');
    },
  };
}

interface Hand {
  write(value: unknown): string;
  read(text: string): unknown;
}

const PLAIN: Hand = { write: writeValue, read: readValue };

function inBytes<Value>(codec: Codec<Value>): Hand {
  return {
    write: (value) => toBase64(codec.encode(value as Value)),
    read(text) {
      const bytes = fromBase64(text);
      if (bytes === undefined) throw new Error('it holds bytes that are not base64');
      const decoded = codec.decode(bytes);
      if (!decoded.ok) throw new Error(decoded.reason);
      return decoded.value;
    },
  };
}

/** Converts a state to JSON data: a `Map` becomes its entries, and values that JSON lacks become text. */
function asData(state: unknown): unknown {
  const text = JSON.stringify(state, (_, value: unknown) => {
    if (value instanceof Map || value instanceof Set) return [...(value as Iterable<unknown>)];
    if (value instanceof Uint8Array) return toBase64(value);
    return typeof value === 'bigint' || typeof value === 'function' ? String(value) : value;
  });
  return JSON.parse(text);
}

/** The contents of a `Map`, a `Set` or a collection of the core; undefined for any other value. */
export function unfold(value: unknown): Contents | undefined {
  if (value instanceof Map) {
    const entries = [...(value as ReadonlyMap<unknown, unknown>)].map(
      ([key, item]) => [typeof key === 'number' ? key : wordFor(key), item] as const,
    );
    return { type: 'Table', entries };
  }
  if (value instanceof Set) return { type: 'Bag', items: [...(value as ReadonlySet<unknown>)] };
  try {
    return unfoldCollection(value);
  } catch {
    // The value only looks like a collection: it is the machine's own record with the same field names.
    return undefined;
  }
}

/** Formats any value for people, in about the given number of characters. */
export function showData(value: unknown, maxChars: number): string {
  return show(value, unfold, maxChars);
}

/** As `showData`, in the notation of reports. */
export function briefData(value: unknown, maxChars: number, brief?: Brief): string {
  return showBrief(value, unfold, maxChars, brief);
}

/** The notation of a report for the steps of a node with this state. */
export function briefFor(state: unknown, isBare: boolean = true): Brief {
  const actors = actorsOf(state);
  return { actor: actors?.length === 1 ? actors[0] : undefined, isBare };
}

function wordFor(key: unknown): string {
  return typeof key === 'string' ? key : show(key, unfold, MAX_VALUE_CHARS);
}

function isRecord(value: unknown): value is object {
  return Object.prototype.toString.call(value) === '[object Object]';
}

const WORD = /^[A-Za-z_]\w*$/;

/** The message's field `type`, or the message itself if it is a string. Undefined unless that is a single word. */
function typeOf(message: unknown): string | undefined {
  const named = typeof message === 'object' && message !== null && 'type' in message ? message.type : message;
  return typeof named === 'string' && WORD.test(named) ? named : undefined;
}

function typesIn<Message>(
  moments: readonly Moment[],
  messageType: (message: Message) => string,
): readonly string[] {
  const types = new Set<string>();
  for (const { effects } of moments) {
    for (const effect of effects) {
      if (effect.type !== 'Send') continue;
      for (const message of effect.messages) types.add(messageType(message as Message));
    }
  }
  return [...types].sort((a, b) => (a < b ? -1 : 1));
}

/** The names that have another meaning in the debugger's conditions. */
const TAKEN = new Set([
  'count',
  'state',
  'changed',
  'up',
  'down',
  'node',
  'message',
  'sends',
  'not',
  'line',
  'time',
]);
/** A field with more distinct strings than this is not treated as an enumeration. */
const MAX_WORDS = 50;

/** Whether a condition of the debugger can use this name for a field. */
export function isFieldName(name: string): boolean {
  return WORD.test(name) && !TAKEN.has(name);
}

/** The fields that hold a number, a string or a boolean in some state: those at its top, and those of its actors. */
function fieldsIn(moments: readonly Moment[]): readonly StateField[] {
  const seen = new Map<string, { readonly path: readonly string[]; readonly values: Set<unknown> }>();
  const note = (owner: unknown, above: readonly string[]): void => {
    if (typeof owner !== 'object' || owner === null || unfold(owner) !== undefined) return;
    for (const [name, value] of Object.entries(owner)) {
      if (!['number', 'string', 'boolean'].includes(typeof value)) continue;
      const path = [...above, name];
      const field = seen.get(path.join()) ?? { path, values: new Set() };
      seen.set(path.join(), field);
      if (field.values.size <= MAX_WORDS) field.values.add(typeof value === 'number' ? 0 : value);
    }
  };
  for (const { after } of moments) {
    for (const actor of actorsOf(after) ?? [])
      note(valueAt(after, ['actors', actor], unfold), ['actors', actor]);
    note(after, []);
  }
  const names = [...seen.values()].map(({ path }) => path.at(-1));
  return [...seen.values()].flatMap(({ path, values }): readonly StateField[] => {
    const [own = '', actor] = path.toReversed();
    const isClear = isFieldName(own) && names.indexOf(own) === names.lastIndexOf(own);
    const name = actor === undefined || isClear ? own : `${actor}_${own}`;
    const numbers = values.has(0);
    if (!isFieldName(name) || (numbers && values.size > 1) || values.size > MAX_WORDS) return [];
    const field: StateField = {
      name,
      about: actor === undefined ? 'as in the state' : `of the actor ${actor}`,
      headline: true,
      read: (state) => scalarAt(state, path),
    };
    return [numbers ? { ...field, counter: true } : { ...field, words: [...values].map(String) }];
  });
}

function scalarAt(state: unknown, path: readonly string[]): number | string | undefined {
  const value = path.reduce(
    (owner, name) => (owner as Readonly<Record<string, unknown>> | null)?.[name],
    state,
  );
  if (typeof value === 'boolean') return String(value);
  return typeof value === 'number' || typeof value === 'string' ? value : undefined;
}

/** The trace adapter of a system: its own if it has one, and otherwise the default. */
export function subjectOf<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario?: Scenario<Settings>,
): SystemSubject {
  return (
    (scenario && formOf(system).showing.subjectFor?.(scenario)) ?? system.subject ?? plainSubject(system)
  );
}
