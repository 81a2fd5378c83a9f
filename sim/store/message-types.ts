/** The names by which a `MessageFault` selects messages of the store. A message may have several. */

import type { NodeMessage, SpokenMessage } from '../../core/messages/node-message.js';
import type { RepairMessage } from '../../core/messages/repair.js';
import type { Operation, Outcome, Work } from '../../core/operations/command.js';
import { OPERATIONS, type Family } from '../../core/operations/operation-table.js';
import { TransactionCode } from '../../core/operations/transaction-command.js';
import { kindOf } from './message-info.js';

/** What a message is for. The operations of clients have a subject for each family. */
export type Subject = 'raft' | 'cluster' | 'forwarding' | 'session' | Family;

type Kind = Exclude<
  (NodeMessage | SpokenMessage | RepairMessage)['type'],
  'Group' | 'MemberMessage' | 'Detour' | 'ThreadPost'
>;

const KINDS: Readonly<Record<Kind, Subject>> = {
  Append: 'raft',
  AppendAccepted: 'raft',
  AppendRefused: 'raft',
  CampaignNow: 'raft',
  Heartbeat: 'raft',
  HeartbeatAnswer: 'raft',
  NotMember: 'raft',
  PreVoteAnswer: 'raft',
  PreVoteRequest: 'raft',
  ReadIndexAnswer: 'raft',
  ReadIndexRefused: 'raft',
  ReadIndexRequest: 'raft',
  VoteAnswer: 'raft',
  VoteRequest: 'raft',
  Heartbeats: 'raft',
  HeartbeatAnswers: 'raft',
  SnapshotChunk: 'raft',
  SnapshotAnswer: 'raft',
  Forward: 'forwarding',
  ForwardAnswer: 'forwarding',
  SessionForward: 'session',
  SessionForwarded: 'session',
  WaitProbe: 'session',
  Condemn: 'session',
  RosterAsk: 'cluster',
  RosterNews: 'cluster',
  SurveyAsk: 'cluster',
  SurveyAnswer: 'cluster',
  AdminForward: 'cluster',
  AdminForwarded: 'cluster',
  HealthProbe: 'cluster',
  IdentityAsk: 'cluster',
  IdentityAnswer: 'cluster',
  ProgressNote: 'cluster',
  RouteAsk: 'cluster',
  RouteAnswer: 'cluster',
  LoadAsk: 'cluster',
  LoadReport: 'cluster',
  RecordAsk: 'cluster',
  RecordAnswer: 'cluster',
  CopyAsk: 'cluster',
  DigestNote: 'cluster',
};

/** An answer does not name its operation. But these codes tell the steps of a transaction apart. */
const STEP_CODES = ['locked', 'prepared', 'committed', 'aborted', 'done'] as const;

/** The subject of each name, such as `Append`, `Forward Prepare`, `ForwardAnswer lock` or `ForwardAnswer prepared`. */
export const MESSAGE_TYPES: ReadonlyMap<string, Subject> = new Map([
  ...Object.entries(KINDS),
  ...Object.entries(OPERATIONS).flatMap(([type, { family }]): readonly [string, Subject][] => [
    [`Forward ${type}`, family],
    [`ForwardAnswer ${family}`, family],
  ]),
  ...STEP_CODES.map((code): [string, Subject] => [`ForwardAnswer ${code}`, 'transaction']),
]);

/** The names of a message. A batch has those of all its operations, or of all their answers. */
export function typesOf(message: unknown): readonly string[] {
  const known = message as NodeMessage;
  if (known.type === 'MemberMessage' || known.type === 'Detour') return typesOf(known.message);
  const carried =
    known.type === 'Forward'
      ? operationsIn(known.operation).map(({ type }) => type)
      : known.type === 'ForwardAnswer' && known.result.type === 'Executed'
        ? namesOf(known.result.outcome)
        : [];
  return [kindOf(known), ...carried.map((name) => `${known.type} ${name}`)];
}

function operationsIn(work: Work): readonly Operation[] {
  return work.type === 'Batch' ? work.operations.flatMap(({ operation }) => operation ?? []) : [work];
}

function namesOf(outcome: Outcome): readonly string[] {
  if (outcome.family !== 'transaction') return [outcome.family ?? 'key'];
  if (outcome.joined !== undefined) return outcome.joined.flatMap((part) => namesOf(part.outcome));
  return [outcome.family, ...STEP_CODES.filter((code) => TransactionCode[code] === outcome.code)];
}
