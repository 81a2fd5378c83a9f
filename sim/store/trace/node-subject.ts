/** The adapter of the store's node for the trace tools. */

import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import { toBase64 } from '../../../core/data/base64.js';
import { nodeId } from '../../../core/machine/units.js';
import type { NodeMessage, SpokenMessage } from '../../../core/messages/node-message.js';
import type { RepairMessage } from '../../../core/messages/repair.js';
import type { NodeMachine } from '../../../core/node/host.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import { describeNode } from '../../../core/node/status.js';
import { encodeNodeMessage } from '../../../core/wire/messages/node-message.js';
import { describer } from '../../trace/brief-words.js';
import { drawRaft, type Drawing } from '../../trace/drawing.js';
import type { TraceHeader } from '../../trace/record.js';
import type { StateField, TraceSubject } from '../../trace/subject.js';
import { unfoldCollection } from '../../trace/unfold.js';
import { describeFlags } from '../operator/flags.js';
import type { KeyValueScenario } from '../settings.js';
import { keyValueSystem } from '../system.js';
import { hashOfStep } from '../threads/hash.js';
import { describeMessage, wordsOfEffect } from './describe.js';
import { describeMembers } from './members.js';
import { decodeBoot, decodeTurn } from './node-notation.js';

/** The fields of a Raft group's state. In the debugger, a path that begins with one of them is short for `groups[1].` and that path. */
const GROUP_FIELDS: ReadonlySet<string> = new Set<keyof GroupState>([
  'raft',
  'partition',
  'journal',
  'waiting',
  'proposed',
  'alarmAt',
]);

function field(settings: Omit<StateField, 'read'>, read: (group: GroupState) => number | string): StateField {
  return {
    ...settings,
    read(state: NodeState, group: number): number | string | undefined {
      const known = radixGet(state.groups, group);
      return known === undefined ? undefined : read(known);
    },
  };
}

const FIELDS: readonly StateField[] = [
  field(
    {
      name: 'role',
      about: 'its role in the group',
      words: ['follower', 'precandidate', 'candidate', 'leader'],
      headline: true,
    },
    ({ raft }) => raft.role,
  ),
  field({ name: 'term', about: 'its term', counter: true, headline: true }, ({ raft }) => raft.term),
  field({ name: 'vote', about: 'whom it voted for, 0 for nobody', headline: true }, ({ raft }) => raft.vote),
  field(
    { name: 'leader', about: 'whom it follows, 0 for nobody', headline: true },
    ({ raft }) => raft.leader,
  ),
  field({ name: 'commit', about: 'the last committed index', counter: true }, ({ raft }) => raft.commit),
  field({ name: 'applied', about: 'the last applied index' }, ({ partition }) => partition.applied),
  field({ name: 'lastIndex', about: 'the last index of its log' }, ({ raft }) => raft.log.lastIndex),
  field({ name: 'lastTerm', about: 'the term of the last entry' }, ({ raft }) => raft.log.lastTerm),
  field({ name: 'durable', about: 'the last durable index' }, ({ raft }) => raft.durable.lastIndex),
  field(
    { name: 'snapshot', about: 'the index of its snapshot' },
    ({ raft }) => raft.snapshot?.index ?? raft.log.baseIndex,
  ),
  field(
    { name: 'keys', about: 'how many keys it holds, tombstones too' },
    ({ partition }) => partition.keys.size,
  ),
  field({ name: 'digest', about: 'the digest of all it applied' }, ({ partition }) => partition.digest >>> 0),
];

/** The names of all message types. This is a record and not a list, so that the compiler reports a missing type. */
const MESSAGE_TYPES: Readonly<
  Record<Exclude<NodeMessage['type'], 'Group' | 'ThreadPost'> | (SpokenMessage | RepairMessage)['type'], true>
> = {
  PreVoteRequest: true,
  PreVoteAnswer: true,
  VoteRequest: true,
  VoteAnswer: true,
  Append: true,
  AppendAccepted: true,
  AppendRefused: true,
  Heartbeat: true,
  HeartbeatAnswer: true,
  ReadIndexRequest: true,
  ReadIndexAnswer: true,
  ReadIndexRefused: true,
  CampaignNow: true,
  NotMember: true,
  SnapshotChunk: true,
  SnapshotAnswer: true,
  RecordAsk: true,
  RecordAnswer: true,
  CopyAsk: true,
  DigestNote: true,
  Forward: true,
  ForwardAnswer: true,
  Heartbeats: true,
  HeartbeatAnswers: true,
  RouteAsk: true,
  RouteAnswer: true,
  LoadAsk: true,
  LoadReport: true,
  RosterAsk: true,
  RosterNews: true,
  SurveyAsk: true,
  SurveyAnswer: true,
  AdminForward: true,
  AdminForwarded: true,
  SessionForward: true,
  SessionForwarded: true,
  WaitProbe: true,
  Condemn: true,
  IdentityAsk: true,
  IdentityAnswer: true,
  ProgressNote: true,
  MemberMessage: true,
  HealthProbe: true,
  Detour: true,
};

export const nodeSubject: TraceSubject = {
  describeCluster: describeMembers,
  machineOf({ scenario }: TraceHeader<KeyValueScenario>, node: number, version: number): NodeMachine {
    return keyValueSystem().machineOf(scenario)(nodeId(node), version);
  },
  describeVersion: describeFlags,
  bootOf: decodeBoot,
  turnOf: decodeTurn,
  hashOf: hashOfStep,

  describeEffect: describer(wordsOfEffect),
  describeMessage(message: NodeMessage): string {
    return describeMessage(message);
  },
  describeState(node: number, state: NodeState): readonly string[] {
    const rows = describeNode({ node: nodeId(node) }, state).groups.map(
      ({ group, role, leader, term, commit, applied, lastIndex, snapshotIndex, keys, digest }) =>
        `  group ${group}: ${role} of term ${term}, leader ${leader === 0 ? 'unknown' : leader}, ` +
        `log to ${lastIndex}, commit ${commit}, applied ${applied}, snapshot ${snapshotIndex}, ` +
        `${keys} keys, digest ${digest >>> 0}`,
    );
    const waits = state.lastWrite === state.durableWrite ? 'all durable' : `durable to ${state.durableWrite}`;
    return [`node ${node} (run ${state.incarnation}): ${state.lastWrite} writes, ${waits}`, ...rows];
  },

  messageType(message: NodeMessage): string {
    return message.type === 'Group' ? message.message.type : message.type;
  },
  messageTypes: Object.keys(MESSAGE_TYPES),
  messageKey(message: NodeMessage): string {
    return toBase64(encodeNodeMessage(message));
  },

  fields: FIELDS,
  groupsOf(state: NodeState): readonly number[] {
    const groups: number[] = [];
    radixForEach(state.groups, (_, group) => groups.push(group));
    return groups;
  },
  leads(state: NodeState, group: number): boolean {
    return radixGet(state.groups, group)?.raft.role === 'leader';
  },
  wholePath(path: string): string {
    const first = /^\w*/.exec(path)?.[0] ?? '';
    return GROUP_FIELDS.has(first) ? `groups[1].${path}` : path;
  },
  unfold: unfoldCollection,
  draw(state: NodeState, group: number): Drawing {
    const known = radixGet(state.groups, group);
    if (known === undefined) return { role: 'no member' };
    const drawing = drawRaft(known.raft);
    const { keys, transactions } = known.partition;
    return { ...drawing, facts: { ...drawing.facts, keys: keys.size, intents: transactions.intents.size } };
  },
};
