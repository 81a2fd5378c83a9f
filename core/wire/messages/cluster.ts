/** The messages between nodes about the cluster's members: fields 50 to 56 of a `NodeMessage`. */

import { LINK_TROUBLES, TROUBLES, type BadLink, type Probe } from '../../health/state.js';
import {
  ADMIN_OUTCOMES,
  ADMIN_REFUSALS,
  type AdminAnswer,
  type ChangeMembers,
  type GroupReport,
  type NewMember,
  type NodePriority,
  type PeerReport,
  type TransferLeadership,
} from '../../messages/admin.js';
import type {
  AdminForward,
  AdminForwarded,
  ClusterMessage,
  ForwardedCommand,
  HealthProbe,
  RosterAsk,
  RosterNews,
  SurveyAnswer,
  SurveyAsk,
} from '../../messages/node-message.js';
import { positive } from '../fields.js';
import { ROSTER } from '../records/roster.js';
import { bool, called, choice, either, list, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { oneOf, type Alternatives } from '../schema/one-of.js';
import { explicitUnsigned, optional, orElse } from '../schema/optional.js';
import { optionalPart, part, repeated } from '../schema/parts.js';
import { CLOCK } from './clock.js';
import { checkedRequestId } from '../values.js';
import { PLACEMENT_COMMANDS, PLACEMENT_REPORT } from './placement.js';

/** Asks for the roster (the list of members), if the receiver has a newer one than this version. */
const ROSTER_ASK = message<RosterAsk>('RosterAsk', {
  type: 'RosterAsk',
  version: unsigned(1),
  draining: bool(2), // The sender is handing over its leaderships, and must not get new ones.
  heap: optional(choice(3, ['full', 'free'], 1)), // The sender's heap is full, or has room again.
  disk: optional(choice(4, ['full', 'free'], 1)), // Likewise for its disk.
});

/** A committed roster. */
const ROSTER_NEWS = message<RosterNews>('RosterNews', { type: 'RosterNews', roster: part(1, ROSTER) });

/** Asks for the state of the groups that the receiver leads. */
const SURVEY_ASK = message<SurveyAsk>('SurveyAsk', {
  type: 'SurveyAsk',
  survey: text(1, checkedRequestId), // The sender's name for the request.
  asksVersions: optional(bool(2)), // The answer must include the cluster versions.
});

/** A leader's report on another member. */
const PEER_REPORT = message<PeerReport>('PeerReport', {
  node: unsigned(1, positive),
  match: unsigned(2), // The last log index that the member is known to have.
  heardMsAgo: unsigned(3),
});

/** A leader's report on its group. */
const GROUP_REPORT = message<GroupReport>('GroupReport', {
  group: unsigned(1),
  term: unsigned(2),
  voters: list(3),
  outgoing: list(4), // The old voters of a joint configuration.
  learners: list(5),
  committed: bool(6), // The configuration is committed.
  lastIndex: unsigned(7), // The last index of the leader's log.
  peers: repeated(8, PEER_REPORT),
});

const SURVEY_ANSWER = message<SurveyAnswer>('SurveyAnswer', {
  type: 'SurveyAnswer',
  survey: text(1, checkedRequestId), // The `survey` of the request that this answers.
  groups: repeated(2, GROUP_REPORT),
  isMuted: called('muted', bool(3)), // The sender takes no part in the cluster yet.
  clusterVersion: optional(unsigned(5)), // If requested: the cluster version on its disk, and the newest that its program knows.
  newestVersion: optional(unsigned(6)),
  damagedGroups: optional(list(7)), // The groups in which the sender waits for a copy of the state.
  foundsWith: optional(unsigned(8)), // How many nodes with empty folders would create a cluster by the sender's flags.
});

/** A node that joins. */
const NEW_MEMBER = message<NewMember>('NewMember', {
  node: unsigned(1, positive),
  address: text(2), // HOST:PORT, or empty.
  role: called('voter', either(3, 'learner', 'voter')), // False if the node is to stay a learner.
});

/** A node's priority in elections. */
const NODE_PRIORITY = message<NodePriority>('NodePriority', {
  node: unsigned(1, positive),
  priority: unsigned(2),
});

/** Changes of the roster, in one step. */
const CHANGE_MEMBERS = message<ChangeMembers>('ChangeMembers', {
  type: 'ChangeMembers',
  add: repeated(1, NEW_MEMBER),
  promote: list(2), // Learners that are to vote.
  remove: list(3),
  priorities: repeated(4, NODE_PRIORITY),
});

const TRANSFER_LEADERSHIP = message<TransferLeadership>('TransferLeadership', {
  type: 'TransferLeadership',
  group: unsigned(1),
  target: unsigned(2), // 0 lets the leader choose.
});

const COMMAND = oneOf<ForwardedCommand>(
  {
    ChangeMembers: [2, CHANGE_MEMBERS],
    TransferLeadership: [3, TRANSFER_LEADERSHIP],
    ...PLACEMENT_COMMANDS,
  },
  'AdminForward holds no command that this version knows',
);

/** An administrative command, forwarded to the presumed leader of the group that it concerns. */
const ADMIN_FORWARD = message<AdminForward>('AdminForward', {
  type: 'AdminForward',
  id: text(1, checkedRequestId), // The sender's name for the request.
  command: COMMAND,
});

// `report` is not encoded: a report of the members is only given to clients of the node that makes it.
/** The answer to an administrative command. */
const ADMIN_ANSWER = message<Omit<AdminAnswer, 'report'>>('AdminAnswer', {
  outcome: choice(1, ADMIN_OUTCOMES),
  refusal: optional(choice(2, ADMIN_REFUSALS, 1)), // Absent unless it was refused.
  reason: text(3), // Text for people.
  version: unsigned(4), // The version of the roster that the answer refers to.
  placement: optionalPart(5, PLACEMENT_REPORT),
  generation: explicitUnsigned(6), // The generation of the partition's record in the partition map, for a command about a partition.
  nodes: optional(list(7)), // The nodes that a refusal is about.
});

/** The answer to an AdminForward. A node that does not lead the group leaves `answer` out. */
const ADMIN_FORWARDED = message<AdminForwarded>('AdminForwarded', {
  type: 'AdminForwarded',
  id: text(1, checkedRequestId), // The `id` of the request that this answers.
  answer: orElse(optionalPart(2, ADMIN_ANSWER), undefined),
});

/** A link about which either end complains. */
const BAD_LINK = message<BadLink>('BadLink', {
  node: unsigned(1, positive),
  trouble: choice(2, LINK_TROUBLES),
});

/** What a member has measured. Each sends one to each other in every second heartbeat interval. */
const PROBE = message<Probe>('Probe', {
  sentAt: unsigned(1), // By the sender's monotonic clock.
  echo: explicitUnsigned(2), // The `sent_at` of the receiver's last probe, plus the time since it arrived.
  complaint: optional(choice(3, LINK_TROUBLES, 1)), // The sender's own measurement of this link.
  badLinks: repeated(4, BAD_LINK),
  trouble: optional(choice(5, TROUBLES, 1)), // Why the sender should not lead.
  majorityMs: unsigned(6), // The recent delay within which the sender hears from a majority.
  diskMs: unsigned(7), // The recent delay of its disk.
  isBusy: called('busy', bool(8)), // It has more work than it can do in time.
});

/** Measures the link between two members. */
const HEALTH_PROBE = message<HealthProbe>('HealthProbe', {
  type: 'HealthProbe',
  probe: part(1, PROBE),
  clock: optionalPart(2, CLOCK), // From cluster version 9 on.
});

export const CLUSTER_MESSAGES: Alternatives<ClusterMessage> = {
  RosterAsk: [50, ROSTER_ASK],
  RosterNews: [51, ROSTER_NEWS],
  SurveyAsk: [52, SURVEY_ASK],
  SurveyAnswer: [53, SURVEY_ANSWER],
  AdminForward: [54, ADMIN_FORWARD],
  AdminForwarded: [55, ADMIN_FORWARDED],
  HealthProbe: [56, HEALTH_PROBE],
};
