/** What nodes say to each other about the cluster's members: fields 50 to 55 of a `NodeMessage`. */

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
  RosterAsk,
  RosterNews,
  SurveyAnswer,
  SurveyAsk,
} from '../../messages/node-message.js';
import { positive } from '../fields.js';
import { ROSTER } from '../records/roster.js';
import { bool, called, choice, either, list, text, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { one, oneOf, type Alternatives } from '../schema/one-of.js';
import { explicitUnsigned, optional, orElse } from '../schema/optional.js';
import { optionalPart, part, repeated } from '../schema/parts.js';
import { checkedRequestId } from '../values.js';
import { PLACEMENT_COMMANDS, PLACEMENT_REPORT } from './placement.js';

const ROSTER_ASK = message<RosterAsk>('RosterAsk', {
  type: 'RosterAsk',
  version: unsigned(1),
  draining: bool(2),
});

const ROSTER_NEWS = message<RosterNews>('RosterNews', { type: 'RosterNews', roster: part(1, ROSTER) });

const SURVEY_ASK = message<SurveyAsk>('SurveyAsk', {
  type: 'SurveyAsk',
  survey: text(1, checkedRequestId),
  asksVersions: optional(bool(2)),
});

const PEER_REPORT = message<PeerReport>('PeerReport', {
  node: unsigned(1, positive),
  match: unsigned(2),
  heardMsAgo: unsigned(3),
});

const GROUP_REPORT = message<GroupReport>('GroupReport', {
  group: unsigned(1),
  term: unsigned(2),
  voters: list(3),
  outgoing: list(4),
  learners: list(5),
  committed: bool(6),
  lastIndex: unsigned(7),
  peers: repeated(8, PEER_REPORT),
});

const SURVEY_ANSWER = message<SurveyAnswer>('SurveyAnswer', {
  type: 'SurveyAnswer',
  survey: text(1, checkedRequestId),
  groups: repeated(2, GROUP_REPORT),
  isMuted: called('SurveyAnswer.muted', bool(3)),
  upgrade: optional(choice(4, ['pending', 'finalized'], 1)),
  clusterVersion: optional(unsigned(5)),
  newestVersion: optional(unsigned(6)),
});

const NEW_MEMBER = message<NewMember>('NewMember', {
  node: unsigned(1, positive),
  address: text(2),
  role: called('NewMember.voter', either(3, 'learner', 'voter')),
});

const NODE_PRIORITY = message<NodePriority>('NodePriority', {
  node: unsigned(1, positive),
  priority: unsigned(2),
});

const CHANGE_MEMBERS = message<ChangeMembers>('ChangeMembers', {
  type: 'ChangeMembers',
  add: repeated(1, NEW_MEMBER),
  promote: list(2),
  remove: list(3),
  priorities: repeated(4, NODE_PRIORITY),
});

const TRANSFER_LEADERSHIP = message<TransferLeadership>('TransferLeadership', {
  type: 'TransferLeadership',
  group: unsigned(1),
  target: unsigned(2),
});

const COMMAND = oneOf<ForwardedCommand>({
  ChangeMembers: [2, CHANGE_MEMBERS],
  TransferLeadership: [3, TRANSFER_LEADERSHIP],
  ...PLACEMENT_COMMANDS,
});

const ADMIN_FORWARD = message<AdminForward>('AdminForward', {
  type: 'AdminForward',
  id: text(1, checkedRequestId),
  command: one(COMMAND, 'AdminForward holds no command that this version knows'),
});

/** Reports of the members stay on the node that makes them. */
const ADMIN_ANSWER = message<Omit<AdminAnswer, 'report'>>('AdminAnswer', {
  outcome: choice(1, ADMIN_OUTCOMES),
  refusal: optional(choice(2, ADMIN_REFUSALS, 1)),
  reason: text(3),
  version: unsigned(4),
  placement: optionalPart(5, PLACEMENT_REPORT),
  generation: explicitUnsigned(6),
});

const ADMIN_FORWARDED = message<AdminForwarded>('AdminForwarded', {
  type: 'AdminForwarded',
  id: text(1, checkedRequestId),
  answer: orElse(optionalPart(2, ADMIN_ANSWER), undefined),
});

export const CLUSTER_MESSAGES: Alternatives<ClusterMessage> = {
  RosterAsk: [50, ROSTER_ASK],
  RosterNews: [51, ROSTER_NEWS],
  SurveyAsk: [52, SURVEY_ASK],
  SurveyAnswer: [53, SURVEY_ANSWER],
  AdminForward: [54, ADMIN_FORWARD],
  AdminForwarded: [55, ADMIN_FORWARDED],
};
