/**
 * The first step of a server's start: it opens the data folder and the recorder, and completes the node's options with what the
 * folder has stored.
 */

import { withDamagedChunks } from '../../core/actors/background-writer/journal.js';
import type { StoredRecord } from '../../core/machine/machine.js';
import { awaitsFirstStart, storedRoster } from '../../core/node/restore.js';
import type { NodeState } from '../../core/node/state.js';
import { whyNotStart } from '../../core/raft/founders.js';
import { nodeOfMember } from '../../core/placement/member-id.js';
import { isOfGroup, type Stored } from '../../core/messages/disk.js';
import type { NodeOptions, ThreadedNodeOptions } from '../../core/settings/options.js';
import type { Supervisor } from '../adapter/host/supervisor.js';
import { sourceFor } from '../service/modules/trace-source.js';
import { openRecorder, type Recorder } from '../adapter/recorder/recorder.js';
import type { Security } from '../service/security/security.js';
import type { ScrubbedData } from '../adapter/storage/open-data.js';
import { refuseOtherVoters } from '../adapter/support/new-voters.js';
import type { Log } from '../adapter/support/log.js';
import { isLittleMemory, memoryLimit } from '../adapter/support/memory-limit.js';
import type { OpenParts } from '../adapter/support/open-parts.js';
import { StartRefused } from '../adapter/support/start-refused.js';
import { openNodeData } from './assembly.js';
import { nodeCapture } from './capture.js';
import { nodeOptionsOf, type ServerOptions } from './server-options.js';
import { refuseOldPeers, versionToJoin, type KnownMember } from '../adapter/upgrades/peer-versions.js';
import { nodeUpgrade, type NodeUpgrade } from './upgrades/node-upgrade.js';

export interface ServerData {
  readonly storage: ScrubbedData<Stored>['storage'];
  readonly nodeOptions: ThreadedNodeOptions;
  readonly upgrade: NodeUpgrade;
  /** The options with which the state machine is created: `nodeOptions`, with the recorder's hooks if the node records. */
  readonly machineOptions: ThreadedNodeOptions;
  readonly recorder: Recorder | undefined;
}

/** @param asked the node's options as the caller gave them. If the folder has stored other initial voters, the stored ones are used. */
export async function openServerData(
  options: ServerOptions,
  asked: NodeOptions,
  { security, supervisor }: { readonly security: Security; readonly supervisor: Supervisor | undefined },
  parts: OpenParts,
): Promise<ServerData & Pick<ScrubbedData<Stored>, 'stored'>> {
  const { cluster, partitions, log } = options;
  const asker = { ...options, nodeAuth: security.nodeAuth };
  const { storage, stored } = await openNodeData(
    {
      folder: options.dataFolder,
      identity: { cluster, node: asked.node, partitions, voters: asked.voters },
      savesMemory: isLittleMemory(memoryLimit(options.memoryBytes)),
      hasOthers: hasOthers(options, asked),
      database: options.platform?.database,
      keepsOldFormat: true,
      versionOfNewFolder: () => versionToJoin(asker),
      beforeConversion: (records, { voters }) => refuseOldPeers(asker, membersIn(records, voters)),
      log,
    },
    parts,
  );
  const voters = { named: asked.voters, stored: storage.identity.voters };
  refuseOtherVoters(options.dataFolder, voters, () => !awaitsFirstStart(withDamagedChunks(stored)));
  const upgrade = nodeUpgrade(storage.clusterVersion, stored, log);
  const nodeOptions = {
    ...nodeOptionsOf(options, storage.identity.voters, supervisor),
    ...upgrade.nodeOptions,
    named: asked.voters,
  };
  warnOfOtherVoters(asked, nodeOptions, log);
  if ((options.bootstrapWithout ?? []).length > 0 && stored.some(({ value }) => isOfGroup(value)))
    log.warn(
      {},
      'this folder has a cluster: remove --bootstrap-without, which could create an empty one after a loss of data',
    );
  const capture = options.record && nodeCapture(nodeOptions, options.record.isRedacted === true);
  const recorder = capture && (await openRecorder(capture, options, sourceFor));
  parts.add('recorder', recorder?.close);
  return { storage, stored, upgrade, nodeOptions, machineOptions: capture?.options ?? nodeOptions, recorder };
}

/** @throws StartRefused if this member's flags would create a second cluster after the loss of its folder. */
export function refuseUnsafeFlags({ node, voters }: NodeOptions, { identity, membership }: NodeState): void {
  const members = membership.book?.members.length ?? voters.length;
  const why = whyNotStart(node, identity?.foundsWith ?? 0, members);
  if (why !== undefined) throw new StartRefused(why);
}

/** Until the members change, no roster is stored, and only `--peers` has the addresses. */
function membersIn(
  stored: readonly StoredRecord<Stored>[],
  voters: readonly number[],
): readonly KnownMember[] {
  const members = storedRoster(withDamagedChunks(stored))?.members;
  if (members === undefined) return voters.map((node) => ({ node, address: '' }));
  return members.map(({ node, address }) => ({ node: nodeOfMember(node), address }));
}

/** Whether this node can get lost data back from other nodes: it has peers, and they check its identity before it takes part again. */
function hasOthers({ peers, seeds = [] }: ServerOptions, { checksIdentity }: NodeOptions): boolean {
  return checksIdentity === true && (peers.size > 1 || seeds.length > 0);
}

/** The voters on the command line apply only to a new folder; from then on the log decides who votes. */
function warnOfOtherVoters(asked: NodeOptions, kept: NodeOptions, log: Log): void {
  if (asked.voters.length === 0 || asked.voters.join() === kept.voters.join()) return;
  log.warn(
    { asked: asked.voters, kept: kept.voters },
    `--peers names the nodes ${asked.voters.join(', ')}, but this node's data began with ` +
      `${kept.voters.length === 0 ? 'a cluster that it joined' : kept.voters.join(', ')}: ` +
      'members are changed with `wavetank members`, and --peers only says where nodes are',
  );
}
