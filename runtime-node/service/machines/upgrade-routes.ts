/** The routes of `wavetank upgrade` on a user's machine. The hello of each peer says which program it runs, and which version it uses. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { FastifyReply } from 'fastify';
import { nodeId } from '../../../core/machine/units.js';
import { CLUSTER_VERSION } from '../../../core/versions/cluster-version.js';
import { CHANGE_UNDER_WAY, finalizedAnswer, whyNotFinalizable } from '../../../core/versions/finalizing.js';
import { needs, needsWithAdminKey, type Route, type RouteTable } from '../security/routes.js';
import type { ChangeAnswer, MemberVersion, UpgradeReport } from '../../adapter/support/member-answers.js';
import { clusterVersionIn, newestVersionIn } from '../../adapter/transport/hello.js';
import type { Transport } from '../../adapter/transport/transport.js';
import { nodesInWords } from '../../../core/machine/listed.js';
import type { MachineContext } from './api.js';
import type { Hosting, Members } from './hosting.js';
import type { MachineUpgrade } from './upgrade.js';

export interface UpgradedNode {
  readonly node: number;
  readonly upgrade: MachineUpgrade;
  readonly transport: Pick<Transport<unknown>, 'helloOf'>;
  readonly hosting: Pick<Hosting, 'members'>;
  /** How long to wait for a member whose connection is just being made. */
  readonly patienceMs: number;
}

const LOOK_EVERY_MS = 20;
const STATUSES: Readonly<Record<string, number>> = { Refused: 409, Unavailable: 503 };
const DONE: ChangeAnswer = {
  outcome: 'Done',
  refusal: null,
  reason: '',
  membershipVersion: 0,
  retryable: false,
};

export function upgradeRoutes(own: UpgradedNode): RouteTable<Route<MachineContext>> {
  const route =
    (answer: (own: UpgradedNode, members: Members) => Promise<ChangeAnswer>) =>
    ({ ask }: MachineContext) =>
    async (_request: unknown, reply: FastifyReply): Promise<FastifyReply> => {
      const members = await own.hosting.members(ask);
      const body =
        typeof members === 'string'
          ? { ...DONE, outcome: 'Unavailable', reason: members, retryable: true }
          : { ...(await answer(own, members)), membershipVersion: members.version };
      return reply
        .code(STATUSES[body.outcome] ?? 200)
        .type('application/json')
        .send(JSON.stringify(body));
    };
  return {
    'GET /v1/cluster/upgrade': { ...needs('upgrades:read'), rest: route(status) },
    'POST /v1/cluster/upgrade/finalize': { ...needsWithAdminKey('upgrades:write'), rest: route(finalize) },
  };
}

async function status(own: UpgradedNode, members: Members): Promise<ChangeAnswer & UpgradeReport> {
  const found = await survey(own, members, hasAnswered);
  return { ...DONE, clusterVersion: own.upgrade.version(), newestVersion: CLUSTER_VERSION, members: found };
}

async function finalize(own: UpgradedNode, members: Members): Promise<ChangeAnswer> {
  const isPending = own.upgrade.version() < CLUSTER_VERSION;
  if (isPending) {
    const found = await survey(own, members, hasAnswered);
    const unready = whyNotFinalizable({
      nameMembersWith: (newest) =>
        nameNodes(found.filter(({ newestVersion }) => newestVersion === (newest ?? null))),
      canRemoveMembers: members.canChange,
    });
    if (unready !== undefined)
      return { ...DONE, outcome: 'Refused', refusal: 'NotUpgraded', reason: unready };
    if (!members.isSettled)
      return {
        ...DONE,
        outcome: 'Refused',
        refusal: 'ChangeInProgress',
        reason: CHANGE_UNDER_WAY,
        retryable: true,
      };
    await own.upgrade.finalize(CLUSTER_VERSION);
    if (own.upgrade.version() < CLUSTER_VERSION)
      return { ...DONE, outcome: 'Unavailable', reason: 'this node is stopping', retryable: true };
  }
  const behind = (await survey(own, members, hasFinalized)).filter((member) => !hasFinalized(member));
  return { ...DONE, ...finalizedAnswer(isPending, nameNodes(behind)) };
}

const hasAnswered = ({ clusterVersion }: MemberVersion): boolean => clusterVersion !== null;
const hasFinalized = ({ clusterVersion }: MemberVersion): boolean => clusterVersion === CLUSTER_VERSION;

/** The versions of the members, as soon as all are as expected, or when the time is over. */
async function survey(
  own: UpgradedNode,
  { addresses }: Members,
  isExpected: (member: MemberVersion) => boolean,
): Promise<readonly MemberVersion[]> {
  for (let waitedMs = 0; ; waitedMs += LOOK_EVERY_MS) {
    const found = [...addresses].map(([node, endpoint]) => ({
      nodeId: node,
      endpoint,
      ...versionsOf(own, node),
    }));
    if (found.every(isExpected) || waitedMs >= own.patienceMs) return found;
    await sleep(LOOK_EVERY_MS);
  }
}

function versionsOf(
  own: UpgradedNode,
  node: number,
): Pick<MemberVersion, 'clusterVersion' | 'newestVersion'> {
  if (node === own.node) return { newestVersion: CLUSTER_VERSION, clusterVersion: own.upgrade.version() };
  const hello = own.transport.helloOf(nodeId(node));
  if (hello === undefined) return { newestVersion: null, clusterVersion: null };
  return { newestVersion: newestVersionIn(hello), clusterVersion: clusterVersionIn(hello) ?? null };
}

function nameNodes(members: readonly MemberVersion[]): string | undefined {
  return members.length === 0 ? undefined : nodesInWords(members.map((member) => member.nodeId));
}
