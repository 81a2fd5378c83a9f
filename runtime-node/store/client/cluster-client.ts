/** Asks any node about the cluster's members, or for a change of them. */

import type { ChangeAnswer, MembersAnswer } from '../../adapter/support/member-answers.js';
import type { TlsOptions } from '../../service/client/http.js';
import {
  requestAdmin,
  type AdminRequest,
  type AdminResponse,
  type AdminResult,
  type Judgement,
} from './admin-request.js';
import { refusedAnswer } from '../protocol/retention-answers.js';
import { ANY, refuseUnknown, type Known } from '../../../core/machine/known-options.js';
import { TEXT } from '../../../core/machine/value-checks.js';
import { CONNECTION } from '../../service/client/client-options.js';

/** The nodes, the timeout and the credentials for a request about members or leaders. */
export interface ClusterRequest {
  /** Nodes to ask, in this order, until one gives a final answer. */
  readonly endpoints: readonly string[];
  /** How long to try, retries included. */
  readonly timeoutMs: number;
  /** The certificates for endpoints with `https:`. */
  readonly tls?: TlsOptions;
  /** The token for nodes with an access file. They answer `Unauthorized` to a bad one, and `Forbidden` if a permission is missing. */
  readonly token?: string | undefined;
  /** The admin key, sent with changes only. A node that expects another key refuses them as `Unauthorized`. */
  readonly adminApiKey?: string | undefined;
}

/** The result of a request about members or leaders. */
export type ClusterResult<Answer extends ChangeAnswer = ChangeAnswer> =
  /** A final answer: done, unchanged, or refused. */
  | { readonly type: 'Answered'; readonly answer: Answer; readonly endpoint: string }
  /** No node could execute the request, and nothing was changed. */
  | { readonly type: 'Unavailable'; readonly reason: string }
  /** The request may have taken effect, or may still do so. */
  | { readonly type: 'Unknown'; readonly reason: string };

/** A change of the cluster's members, as `/v1/cluster/change` takes it. */
export interface MembersChange {
  readonly add?: readonly {
    readonly nodeId: number;
    readonly endpoint: string;
    readonly role: 'Voter' | 'Learner';
  }[];
  readonly promote?: readonly number[];
  readonly remove?: readonly number[];
  readonly priorities?: readonly { readonly nodeId: number; readonly priority: number }[];
}

const REQUEST: Known<ClusterRequest> = { ...CONNECTION, adminApiKey: TEXT };
const CHANGE: Known<MembersChange> = {
  add: [{ nodeId: ANY, endpoint: ANY, role: ANY }],
  promote: ANY,
  remove: ANY,
  priorities: [{ nodeId: ANY, priority: ANY }],
};

/** Lists the members of a cluster, and the leaders of its partitions. */
export async function listMembers(ask: ClusterRequest): Promise<ClusterResult<MembersAnswer>> {
  refuseUnknown('listMembers', ask, REQUEST);
  return askCluster(ask, { method: 'GET', path: '/v1/cluster/members' });
}

/**
 * Adds, promotes or removes members. It repeats the request until the outcome is known. That is safe, because the request names
 * the desired membership, so a repeat changes nothing more.
 */
export async function changeMembers(ask: ClusterRequest, change: MembersChange): Promise<ClusterResult> {
  refuseUnknown('changeMembers', ask, REQUEST);
  refuseUnknown('changeMembers', change, CHANGE);
  return askCluster(ask, { method: 'POST', path: '/v1/cluster/change', body: change });
}

/**
 * Moves the leadership of a partition to a node.
 *
 * @param nodeId 0 lets the cluster choose the best node.
 */
export async function transferLeader(
  ask: ClusterRequest,
  transfer: { readonly partitionId: number; readonly nodeId: number },
): Promise<ClusterResult> {
  refuseUnknown('transferLeader', ask, REQUEST);
  refuseUnknown('transferLeader', transfer, { partitionId: ANY, nodeId: ANY } satisfies Known<
    typeof transfer
  >);
  return askCluster(ask, { method: 'POST', path: '/v1/cluster/transfer', body: transfer });
}

/** Sends a request whose answer has an `outcome`, until that is final. */
export async function askCluster<Answer extends ChangeAnswer>(
  { tls, token, ...target }: ClusterRequest,
  request: Omit<AdminRequest<Answer>, 'judge'>,
  judge: AdminRequest<Answer>['judge'] = judgeOutcome,
): Promise<ClusterResult<Answer>> {
  const connections = { ...tls, ...(token !== undefined && { token }) };
  const result = await requestAdmin({ ...target, connections }, { ...request, judge });
  const refused = result.isUncertain ? whyRefused(result) : undefined;
  if (refused !== undefined)
    return {
      type: 'Unknown',
      reason: `an attempt got no result, and its repetition was refused: ${refused}`,
    };
  if (result.type === 'Answered')
    return { type: 'Answered', answer: result.answer, endpoint: result.endpoint };
  if (result.type !== 'Refused')
    return { type: result.isUncertain ? 'Unknown' : 'Unavailable', reason: result.reason };
  const { refusal, reason, endpoint } = result;
  // The cast is needed because a refusal has only the fields of a `ChangeAnswer`, and not those that `Answer` adds.
  const answer = refusedAnswer(refusal === 'BadRequest' ? 'InvalidInput' : refusal, reason) as Answer;
  return { type: 'Answered', answer, endpoint };
}

/** The reason for a refusal. `Draining` does not count as one, because it means that the change has begun. */
function whyRefused(result: AdminResult<ChangeAnswer>): string | undefined {
  if (result.type !== 'Answered') return result.type === 'Refused' ? result.reason : undefined;
  const { outcome, refusal, reason } = result.answer;
  return outcome === 'Refused' && refusal !== 'Draining' ? reason : undefined;
}

export function judgeOutcome<Answer extends ChangeAnswer>({ fields }: AdminResponse): Judgement<Answer> {
  if (typeof fields?.['outcome'] !== 'string') return {};
  const answer = fields as unknown as Answer;
  const { outcome, reason } = answer;
  return outcome === 'Unavailable' || outcome === 'Unknown'
    ? { reason, isUncertain: outcome === 'Unknown' }
    : { answer };
}
