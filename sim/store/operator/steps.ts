/**
 * The steps of the operator, as the guides `cluster.md` and `backups.md` describe them. Each ends when `wavetank members` shows that
 * the cluster is whole again. So a cluster of three can lose any node in the next one.
 */

import { nodeId, type NodeId } from '../../../core/machine/units.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { memberOfNode } from '../../../core/placement/roster.js';
import type { OperatorStepKind } from '../../scenario/fault.js';
import { nodeOf, PropertyBroken } from '../../world/state.js';
import type { BackupTaker, Taken } from '../backups/taker.js';
import type { Application } from './application.js';
import { EMPTY_FOLDER, runningNodes, start, stop, wallClocks } from './computers.js';
import type { Kept, Ledger } from './ledger.js';
import { changeMembers, isMade, listMembers, type Change } from './member-commands.js';
import { restoreFolder, type BackupStore, type RestoreFlags } from './restore-command.js';
import { insist, oneOf, pause, waitFor, type Surroundings, type Task } from './tasks.js';

export const VOTERS_SERVE = 'a node serves for as long as it votes';

/** What the operator knows. */
export interface Site {
  /** The voters of the present cluster, the oldest first. */
  members: readonly NodeId[];
  /** The nodes that the present cluster has ever had. Their ids are not used again. */
  used: readonly NodeId[];
  /** The newest first. */
  readonly backups: Backup[];
  restores: number;
  readonly application: Application;
  readonly ledger: Ledger;
  readonly taker: BackupTaker;
  readonly store: BackupStore;
  /** The longest lease that the application asks for. */
  readonly longestLeaseMs: number;
}

interface Backup {
  readonly id: string;
  readonly members: readonly NodeId[];
  readonly kept: Kept;
}

/** The step with the node that it concerns; undefined if the cluster is too small for it, or there is no spare or no backup. */
export function planStep(
  at: Surroundings,
  site: Site,
  kind: OperatorStepKind,
  rank: number,
): { readonly node?: NodeId | undefined; readonly task: Task } | undefined {
  const { members, used, backups } = site;
  const node = members[rank % members.length] as NodeId;
  const spare = at.world.nodes.find(({ id }) => !used.includes(id))?.id;
  const backup = backups[rank % backups.length];
  const mayLoseOne = members.length >= 3;
  switch (kind) {
    case 'add a member':
      return spare && { node: spare, task: change(at, site, { add: [spare], remove: [] }) };
    case 'remove a member':
      return members.length > 1 ? { node, task: change(at, site, { add: [], remove: [node] }) } : undefined;
    case 'replace a member':
      return spare && { node, task: change(at, site, { add: [spare], remove: [node] }) };
    case 'replace a member late':
      return spare && { node, task: replaceLate(at, site, node, spare) };
    case 'replace a dead member':
      return mayLoseOne ? spare && { node, task: replaceDead(at, site, node, spare) } : undefined;
    case 'lose a folder':
      return mayLoseOne ? { node, task: loseFolder(at, site, node) } : undefined;
    case 'back up':
      return { task: backUp(at, site) };
    case 'restore':
    case 'restore from a copy':
    case 'restore to one node':
      return backup && { task: restore(at, site, backup, kind) };
    case 'restore beside an old node': {
      const old = mayLoseOne ? members.at(-1) : undefined;
      return backup && { node: old, task: restore(at, site, backup, kind, old) };
    }
  }
}

function* change(at: Surroundings, site: Site, wanted: Change): Task {
  for (const node of wanted.add) start(at.world, node, { peers: [], folder: EMPTY_FOLDER });
  yield* finishChange(at, site, wanted, yield* changeMembers(at, site.members, wanted));
}

function* finishChange(at: Surroundings, site: Site, { add, remove }: Change, version: number): Task {
  site.members = [...site.members.filter((node) => !remove.includes(node)), ...add];
  site.used = [...site.used, ...add];
  yield* listMembers(at, site.members, (report) => isMade(report, version));
  for (const node of remove) stop(at.world, node);
}

function* replaceDead(at: Surroundings, site: Site, node: NodeId, spare: NodeId): Task {
  stop(at.world, node);
  site.members = site.members.filter((other) => other !== node);
  yield* change(at, site, { add: [spare], remove: [node] });
}

/** A node serves within this number of election timeouts after the faults. */
const RECOVERY = 20;

/** Until its successor starts, the old node votes. So it must take writes, and `members` must list it. */
function* replaceLate(at: Surroundings, site: Site, node: NodeId, spare: NodeId): Task {
  const { world, paceMs } = at;
  const wanted = { add: [spare], remove: [node] };
  const version = yield* changeMembers(at, site.members, wanted);
  const broken = (what: string): PropertyBroken =>
    new PropertyBroken(VOTERS_SERVE, `node ${node} ${what}, although its successor has never run`);
  const lastUs = Math.max(world.nowUs, (world.settings.calm?.atMs ?? 0) * 1_000) + RECOVERY * paceMs * 1_000;
  yield* insist(at, function* () {
    if (world.nowUs > lastUs) throw broken('takes no write');
    const knowsChange = (nodeOf(world, node).state?.membership.roster?.version ?? 0) >= version;
    return knowsChange && (yield* site.application.write(at, node));
  });
  const { members } = yield* listMembers(at, site.members, ({ roster }) => roster.version >= version);
  if (!members.some((member) => nodeOfMember(member.node) === node)) throw broken('is not listed');
  at.reach('a replaced member served before its successor ran');
  start(world, spare, { peers: [], folder: EMPTY_FOLDER });
  yield* finishChange(at, site, wanted, version);
}

function* loseFolder(at: Surroundings, { members }: Site, node: NodeId): Task {
  stop(at.world, node);
  yield* pause(at, at.below(2 * at.paceMs));
  start(at.world, node, { folder: EMPTY_FOLDER });
  yield* listMembers(at, members, (report) => {
    const storage = nodeOf(at.world, node).state?.identity?.storage;
    return (
      storage !== undefined && memberOfNode(report.roster, node)?.storage === storage && isMade(report, 0)
    );
  });
}

function* backUp(at: Surroundings, site: Site): Task {
  const { members, ledger, application, taker } = site;
  for (const use of application.uses) yield* use(at, oneOf(at, members));
  // Half of the backups have a held lock. Its lease is the first one, which is short.
  for (const job of application.jobs.slice(0, at.below(2))) yield* job(at, oneOf(at, members));
  const kept = ledger.kept();
  const { manifest } = yield* insist(at, () =>
    waitFor<Taken | undefined>((resume) => taker.take(at.world, oneOf(at, members), resume)),
  );
  site.backups.unshift({ id: manifest.id, members, kept });
}

/** A restore takes at least this number of election timeouts, so the lease of an old leader ends meanwhile. */
const RESTORE_PACES = 2;
/** The node that the operator has missed runs beside the new cluster for this number of election timeouts. */
const MISSED_PACES = 6;

/** @param missed a node of the old cluster that the operator stops only later. */
function* restore(
  at: Surroundings,
  site: Site,
  backup: Backup,
  kind: OperatorStepKind,
  missed?: NodeId,
): Task {
  const { world, paceMs } = at;
  const { application, ledger, longestLeaseMs } = site;
  // A restore is worst when the clients have just got new numbers, and hold their locks.
  for (const use of [...application.uses, ...application.jobs]) yield* use(at, oneOf(at, site.members));
  for (const node of runningNodes(world)) if (node !== missed) stop(world, node);
  ledger.restored(backup.kept);
  yield* pause(at, RESTORE_PACES * paceMs);
  // Tokens and revisions follow the time, so the guide demands that the new clocks are not behind the old ones.
  const { leastMs, mostMs } = wallClocks(world);
  yield* pause(at, mostMs - leastMs);

  const voters = kind === 'restore to one node' ? [nodeId(1)] : backup.members.toSorted((a, b) => a - b);
  site.restores += 1;
  const flags: RestoreFlags = {
    backup: backup.id,
    voters,
    token: `restore ${site.restores}`,
    // No backup can know of a lease that was first asked for after it.
    lockWaitMs: backup.kept.longestLeaseMs < longestLeaseMs ? longestLeaseMs : undefined,
  };
  const store = kind === 'restore from a copy' ? { ...site.store, notes: [] } : site.store;
  const startRestored = (node: NodeId): void =>
    start(world, node, { peers: voters, folder: restoreFolder(store, flags, node) });
  [site.members, site.used] = [voters, voters];
  for (const node of voters) if (node !== missed) startRestored(node);
  if (missed !== undefined) {
    yield* pause(at, MISSED_PACES * paceMs);
    stop(world, missed);
    if (voters.includes(missed)) startRestored(missed);
  }
  yield* listMembers(at, voters, (report) => isMade(report, 0));
  for (const use of application.uses) yield* use(at, oneOf(at, voters));
  if (site.restores > 1) at.reach('a second restore');
}
