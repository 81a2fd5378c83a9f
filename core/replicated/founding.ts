/**
 * Creates a cluster. The founder with the lowest id does it, when all other founders have told it that their folders belong to no
 * cluster. Every other folder joins the first cluster that addresses its member id, and never talks to another one.
 *
 * A node that is to join, or that has heard of a cluster since it started, takes no part in that. Otherwise founders that were replaced
 * and emptied would create a second cluster when the last founder loses its folder.
 */

import { logIndex, NO_NODE, term } from '../machine/units.js';
import { simpleConfiguration } from '../raft/configuration.js';
import { couldFoundAgain, sizeToJudge, whyNotGrow } from '../raft/founders.js';
import { restoreRaft } from '../raft/state.js';
import { openTurn } from '../raft/turn.js';
import { versionsAfter, type Code } from './code.js';
import { putSelf } from './records.js';
import { firstReplica, type Replica } from './replica.js';
import { changeRoster, nodeOf, stayingNodes, type RosterChange } from './roster.js';
import { beginSnapshot, writePart } from './snapshots.js';
import { post, type Body, type Message, type ReplicatedState, type Unsent, type Work } from './state.js';

/** In election timeouts. A single founder whose folder was emptied has no founder to ask, so it waits for nodes that were added since. */
const LONE_WAIT = 4;

/** In election timeouts. A founder that has waited so long asks the others whether they have a cluster without it. */
const ASK_AFTER = 2;

export function joinCluster({ state, group, changes }: Work, cluster: number): void {
  state.cluster = cluster;
  state.heard = Object.fromEntries(
    Object.entries(state.heard).filter(([, heard]) => !isForeign(cluster, heard.cluster)),
  );
  state.selfWrite = group.context.write;
  changes.push(putSelf(group.raft.self, cluster));
}

function isForeign(own: number, other: number): boolean {
  return own !== 0 && other !== 0 && own !== other;
}

/** Notes whether the sender belongs to another cluster, and returns that. Nothing else of such a message counts. */
export function noteStranger({ state }: Work, { cluster, from }: Message): boolean {
  const { strangers = [] } = state;
  const node = nodeOf(from);
  const isStranger = isForeign(state.cluster, cluster);
  if (isStranger !== strangers.includes(node))
    state.strangers = isStranger ? [...strangers, node] : strangers.filter((other) => other !== node);
  return isStranger;
}

/** A node of another cluster gets no data. The question finds the member when it is back at that address. */
export function bodyFor({ strangers }: Work['state'], { to, body }: Unsent): Body {
  return strangers?.includes(nodeOf(to)) === true && body.type !== 'Identity' ? { type: 'Identify' } : body;
}

/** Why the cluster may not make this change: the flags of a member could then create a second cluster. */
export function whyUnsafeGrowth(
  { state, node: self }: Work,
  { roster }: Replica,
  change: RosterChange,
): string | undefined {
  const changed = changeRoster(roster, change);
  if (typeof changed === 'string') return undefined;
  const [before, after] = [stayingNodes(roster), stayingNodes(changed)];
  const size = sizeToJudge(
    before.length,
    after.length,
    after.some((node) => !before.includes(node)),
  );
  const foundersOf = (node: number): number =>
    node === self ? state.founders.length : (state.heard[node]?.founders ?? 0);
  const nodes = before.filter((node) => couldFoundAgain(foundersOf(node), size));
  return nodes.length === 0 ? undefined : whyNotGrow(nodes, size);
}

function mayFound({ founders, hasMetCluster }: Pick<ReplicatedState, 'founders' | 'hasMetCluster'>): boolean {
  return founders.length > 0 && hasMetCluster !== true;
}

/** Whether a founder asks, and must get no answer: it would take one as consent. */
export function withholdsConsent({ state }: Work, { cluster }: Message): boolean {
  return cluster === 0 && state.cluster === 0 && !mayFound(state);
}

export function tryFounding(work: Work, mayAsk: boolean): void {
  const { state, now } = work;
  const { founders, heard, tuning } = state;
  const { self, group } = work.group.raft;
  if (Object.values(heard).some(({ cluster }) => cluster !== 0)) state.hasMetCluster = true;
  if (!mayFound(state)) return;
  if (founders[0]?.node !== work.node) {
    if (mayAsk && now.monotonic - state.startedAt >= ASK_AFTER * tuning.electionTimeoutMs)
      for (const { node } of founders) post(work, heard[node]?.from ?? node, { type: 'Identify' });
    return;
  }
  const silent = founders.slice(1).filter(({ node }) => heard[node]?.to !== self);
  if (mayAsk) for (const { node } of silent) post(work, node, { type: 'Identify' });
  if (
    silent.length > 0 ||
    (founders.length === 1 && now.monotonic - state.startedAt < LONE_WAIT * tuning.electionTimeoutMs)
  )
    return;

  const voters = founders.map(({ node }) => heard[node]?.from ?? self).sort((a, b) => a - b);
  const snapshot = {
    index: logIndex(1),
    term: term(0),
    config: simpleConfiguration(voters),
    state: firstReplica(codeOfAll(work), founders),
  };
  const raft = restoreRaft(
    { group, self, voters },
    { term: term(0), vote: NO_NODE, snapshot, entries: [] },
    now.monotonic,
    tuning.electionTimeoutMs,
  );
  work.group = openTurn(raft, work.group.context);
  work.group.raft.electionDeadline = now.monotonic;
  state.replica = snapshot.state;
  state.applied = snapshot.index;
  joinCluster(work, self);
  beginSnapshot(work, snapshot.state);
  while (state.writing !== undefined) writePart(work, state.writing);
}

/** A rolling upgrade may begin before the cluster is created. The cluster then begins with a version that all founders have. */
function codeOfAll({ code, state: { founders, heard } }: Work): Code {
  const oldest = Math.min(...founders.map(({ node }) => heard[node]?.version ?? code.version));
  return versionsAfter(code, 0).find(({ version }) => version === oldest) ?? code;
}

/** Why a node that knows no leader cannot serve. */
export function whyNoLeader({
  cluster,
  founders,
  marks,
  hasMetCluster,
}: Pick<ReplicatedState, 'cluster' | 'founders' | 'marks' | 'hasMetCluster'>): string {
  if (marks.hasOlderCopy)
    return 'the data folder of this node is an older copy: it rejoins when a majority runs with current folders. If there is none, use `wavetank recover`';
  if (cluster !== 0)
    return 'this node knows no leader: a majority of the voters must run, and this node must be a member';
  if (hasMetCluster === true && founders.length > 0)
    return 'this node has an empty folder, and has heard of a cluster: if it is a member, it rejoins when a majority that has its data runs. Otherwise add it with `wavetank members add`';
  return founders.length === 0
    ? 'this node is no member yet: add it with `wavetank members add`'
    : 'this node has an empty folder: a new cluster needs all nodes of --peers, and an existing one a majority that has its data';
}
