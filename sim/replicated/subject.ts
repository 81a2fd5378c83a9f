/** How traces, the debugger and the page show a node of a replicated state machine: the user's state and commands, and little of Raft. */

import { readValue } from '../../core/data/tagged-json.js';
import { entryAt } from '../../core/raft/log.js';
import type { Entry } from '../../core/raft/messages.js';
import { codeAt } from '../../core/replicated/code.js';
import { openContents, type Contents, type OpenState } from '../../core/replicated/contents.js';
import type { Answer, Request } from '../../core/replicated/protocol.js';
import { DEEPEST, type Applied } from '../../core/replicated/replica.js';
import { applyEntry } from '../../core/replicated/results.js';
import { nodeOf } from '../../core/replicated/roster.js';
import type { Body, Message, ReplicatedState } from '../../core/replicated/state.js';
import { rowsOf } from '../../core/replicated/table.js';
import { many } from '../story/rows.js';
import type { Form } from '../system/forms.js';
import { isFieldName, showData, unfold, type Description } from '../system/plain-subject.js';
import { drawRaft } from '../trace/drawing.js';
import type { CommandSubject, Moment, SizeField, StateField, SystemSubject } from '../trace/subject.js';
import { failureBy } from '../world/state.js';
import type { TestedCode } from './definition.js';
import { checkInvariants, invariantNamed, wasBrokenBefore } from './check-views.js';
import { REPLICATED_FORM } from './form.js';
import { narratedCall } from './narrated-call.js';
import { describeCall, describeOutcome, shown } from './words.js';

const MAX_STATE_CHARS = 600;

export function describeNode({ raft, applied, replica }: ReplicatedState): string {
  return replica === undefined
    ? 'has no data yet'
    : `${raft.role} in term ${raft.term}, applied ${applied}, version ${replica.version}`;
}

function describeRequest(request: Request): string {
  if ('commands' in request) return request.commands.map(shown).join(', ');
  return 'command' in request ? shown(request.command) : shown(request);
}

function describeAnswer(answer: Answer): string {
  if (answer.type === 'Batch' && answer.outcomes.length > 0)
    return answer.outcomes.map(describeOutcome).join(', ');
  return answer.type === 'Done' || answer.type === 'Refused' ? describeOutcome(answer) : shown(answer);
}

function describeBody(body: Body): string {
  if (body.type === 'Forward') return `Forward ${describeRequest(readValue(body.request) as Request)}`;
  if (body.type === 'Answer') return `Answer ${describeAnswer(readValue(body.answer, DEEPEST) as Answer)}`;
  if (body.type === 'Append') return shown({ ...body, entries: body.entries.length });
  if (body.type === 'Part') return `Part ${body.number} of the snapshot at ${body.index}`;
  return body.type === 'OfferSnapshot' ? `OfferSnapshot at ${body.place.index}` : shown(body);
}

export const DESCRIPTION: Description<ReplicatedState, Message, Request, Answer> = {
  message: ({ body }) => describeBody(body),
  messageType: ({ body }) => body.type,
  request: describeRequest,
  answer: describeAnswer,
  draw({ raft, replica }) {
    const drawn = drawRaft(raft);
    const own = Object.entries(replica === undefined ? {} : openContents(replica.contents)).map(
      ([name, value]) => [`state.${name}`, factOf(value)] as const,
    );
    return {
      ...drawn,
      facts: {
        ...drawn.facts,
        voters: raft.config.voters
          .map(nodeOf)
          .sort((a, b) => a - b)
          .join(' '),
        ...Object.fromEntries(own),
      },
    };
  },
};

function factOf(value: unknown): string | number {
  const size = numberOf(value);
  return typeof value === 'number' ? value : size === undefined ? shown(value) : many(size, 'item');
}

/** A number, or the size of a collection. */
function numberOf(value: unknown): number | undefined {
  if (value instanceof Map || value instanceof Set) return value.size;
  return Array.isArray(value) ? value.length : typeof value === 'number' ? value : undefined;
}

const MESSAGE_TYPES: readonly Body['type'][] = [
  ...(['PreVoteRequest', 'PreVoteAnswer', 'VoteRequest', 'VoteAnswer', 'CampaignNow', 'NotMember'] as const),
  ...(['Append', 'AppendAccepted', 'AppendRefused', 'Heartbeat', 'HeartbeatAnswer'] as const),
  ...(['Identify', 'Identity', 'OfferSnapshot', 'WantPart', 'Part', 'Forward', 'Answer', 'Probe'] as const),
];

const RAFT_FIELDS: readonly StateField[] = [
  {
    name: 'role',
    about: 'in Raft',
    headline: true,
    words: ['follower', 'precandidate', 'candidate', 'leader'],
    read: ({ raft }: ReplicatedState) => raft.role,
  },
  {
    name: 'term',
    about: 'of Raft',
    headline: true,
    counter: true,
    read: ({ raft }: ReplicatedState) => raft.term,
  },
  {
    name: 'applied',
    about: 'the last applied index of the log',
    counter: true,
    read: ({ applied }: ReplicatedState) => applied,
  },
];

export function replicatedSubject(
  code: TestedCode,
  { learn: _, ...plain }: SystemSubject,
): SystemSubject & CommandSubject {
  const stateOf = ({ replica }: ReplicatedState): Readonly<Record<string, unknown>> | undefined =>
    replica && openContents(replica.contents);
  const own = Object.entries(code.definition.initial)
    .filter(
      ([name, value]) =>
        isFieldName(name) &&
        numberOf(value) !== undefined &&
        RAFT_FIELDS.every((field) => field.name !== name),
    )
    .map(([name, value]): SizeField => ({
      name,
      isSize: typeof value !== 'number',
      about: 'as in the state, or its size',
      counter: true,
      read: (state: ReplicatedState) => numberOf(stateOf(state)?.[name]),
    }));
  const describeState = (node: number, state: ReplicatedState): readonly string[] => [
    `node ${node}: ${describeNode(state)}`,
    `  state: ${showData(stateOf(state), MAX_STATE_CHARS)}`,
  ];
  const form: Form = {
    ...REPLICATED_FORM,
    callsIn: (moment) => callsIn(code, moment).flatMap(describeCall),
    narrate: (moment) => callsIn(code, moment).map((call) => narratedCall(code, call)),
    checkOf: (property) => invariantNamed(code, property)?.holds,
  };
  return {
    ...plain,
    form,
    fields: [...RAFT_FIELDS, ...own],
    messageTypes: MESSAGE_TYPES,
    describeState,
    describeCluster: (nodes, at) =>
      nodes.flatMap((node) =>
        at(node) === undefined ? `node ${node} is down` : describeState(node, at(node) as ReplicatedState),
      ),
    summarize: (node, state: ReplicatedState) => plain.summarize?.(node, stateOf(state) ?? null),
    wholePath: (path) =>
      Object.hasOwn(code.definition.initial, path.split(/[.[]/)[0] ?? '') ? `replica.contents.${path}` : path,
    unfold: (value) =>
      isContents(value)
        ? { type: 'Table', entries: Object.entries(decoded(value)).sort(([a], [b]) => (a < b ? -1 : 1)) }
        : unfold(value),
    ownFirst: ({ replica, ...rest }: ReplicatedState) => ({ replica, ...rest }),
    checkStep(moment) {
      let checks = 0;
      for (const [place, call] of callsIn(code, moment).entries()) {
        const own = codeAt(code, call.version);
        const failure = failureBy(() => void (checks += checkInvariants(own, call)), moment.line.at);
        if (failure !== undefined)
          return {
            checks,
            failure,
            calls: place + 1,
            wasBrokenBefore: wasBrokenBefore(own, call, failure.property),
          };
      }
      return { checks, failure: undefined };
    },
  };
}

/** Not through `cells.ts`: in a recording of release 0.5.0, a snapshot and a later state share leaves whose rows differ. */
function decoded({ fields, maps }: Contents): OpenState {
  const state = readValue(fields) as OpenState;
  for (const { name, table } of maps)
    state[name] = new Map(rowsOf(table).map(({ key, value }) => [readValue(key), readValue(value)]));
  return state;
}

function isContents(value: unknown): value is Contents {
  const { fields, maps } = Object(value) as Partial<Contents>;
  return typeof fields === 'string' && Array.isArray(maps) && Object.keys(value as object).length === 2;
}

/** Applies the entries of a step again. A snapshot in that step may have dropped them from the newer log. */
function callsIn(code: TestedCode, moment: Moment): readonly Applied[] {
  const { before, after } = moment as { readonly before?: ReplicatedState; readonly after?: ReplicatedState };
  if (before?.replica === undefined || after === undefined) return [];
  const isInstalled = before.receiving !== undefined && before.raft.snapshot !== after.raft.snapshot;
  const start = (isInstalled ? after.raft.snapshot : undefined) ?? {
    index: before.applied,
    state: before.replica,
  };
  const calls: Applied[] = [];
  let replica = start.state;
  for (let index = start.index + 1; index <= after.applied; index += 1) {
    const entry =
      index > after.raft.log.baseIndex
        ? entryAt(after.raft.log, index)
        : (receivedEntry(moment, after.raft.term, index) ?? entryAt(before.raft.log, index));
    [replica] = applyEntry(
      { code, node: moment.line.node, isForDebugger: false, calls },
      replica,
      index,
      entry,
    );
  }
  return calls;
}

function receivedEntry({ events }: Moment, term: number, index: number): Entry | undefined {
  const bodies = events.flatMap((event) =>
    event.type === 'MessageReceived' ? (event.message as Message).body : [],
  );
  const appends = bodies.filter((body) => body.type === 'Append').filter((append) => append.term === term);
  return appends.flatMap(({ entries, previousIndex }) => entries[index - previousIndex - 1] ?? [])[0];
}
