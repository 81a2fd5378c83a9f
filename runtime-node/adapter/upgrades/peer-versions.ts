/** Before a node creates or converts its data folder, it asks the other nodes which formats they use. */

import {
  CLUSTER_VERSION,
  PREVIOUS_VERSION,
  releaseOf,
  type ClusterVersion,
} from '../../../core/versions/cluster-version.js';
import { STOP_ALL } from '../../../core/versions/finalizing.js';
import { formatAddress, parseAddress, type Address } from '../support/address.js';
import { StartRefused } from '../support/start-refused.js';
import { askHello, type Asked } from '../transport/ask-hello.js';
import { clusterVersionIn, isOld, newestVersionIn } from '../transport/hello.js';
import { handshakeOf, type NodeAuth } from '../transport/node-auth.js';

export interface Asker {
  readonly cluster: string;
  readonly node: number;
  readonly partitions: number;
  readonly peers: ReadonlyMap<number, Address>;
  readonly seeds?: readonly Address[];
  readonly nodeAuth?: NodeAuth | undefined;
}

/** A member as the data folder knows it. */
export interface KnownMember {
  readonly node: number;
  /** Empty if the folder does not have it. */
  readonly address: string;
}

type Answer = Asked & { readonly address: Address };

/**
 * The earliest cluster version among the seeds and peers that answer; the current one when none does.
 *
 * @throws StartRefused if one of them is too old.
 */
export async function versionToJoin(asker: Asker): Promise<ClusterVersion> {
  const versions = versionsIn(await askAll(asker, []), asker);
  return versions.includes(PREVIOUS_VERSION) ? PREVIOUS_VERSION : CLUSTER_VERSION;
}

/**
 * A conversion cannot be undone, and a converted node cannot talk to one that is not. So all nodes must have stopped.
 *
 * @throws StartRefused while another node runs that is not converted, or that cannot be asked.
 */
export async function refuseOldPeers(asker: Asker, members: readonly KnownMember[]): Promise<void> {
  const { node, peers, seeds = [] } = asker;
  const unknown = members.find((each) => each.address === '' && each.node !== node && !peers.has(each.node));
  if (unknown !== undefined && seeds.length === 0)
    throw new StartRefused(
      `the data folder must be converted, but node ${unknown.node} cannot be asked whether it still runs: add it to --peers. Nothing was converted`,
    );
  const answers = await askAll(asker, members);
  versionsIn(answers, asker);
  const refusal = answers.find((answer) => answer.type === 'Refused');
  if (refusal === undefined) return;
  throw new StartRefused(
    `the data folder must be converted, but the node at ${formatAddress(refusal.address)} runs and does not say its release ` +
      `(${refusal.why}): ${STOP_ALL} and the same secret or authority. Nothing was converted`,
  );
}

function askAll(asker: Asker, members: readonly KnownMember[]): Promise<readonly Answer[]> {
  const { node, peers, seeds = [], nodeAuth } = asker;
  // `--peers` comes before the folder's addresses, so that a copy of a cluster does not ask the original.
  const known = members.map((member) => [member.node, parseAddress(member.address)] as const);
  const others = [...new Map([...known, ...peers])].flatMap(([id, address]) =>
    id === node ? [] : (address ?? []),
  );
  return Promise.all(
    [...seeds, ...others].map(async (address) => {
      const asked = await askHello(address, asker, nodeAuth && handshakeOf(nodeAuth));
      if (asked.type === 'Hello' || nodeAuth === undefined) return { ...asked, address };
      // Operators often turn on authentication with an upgrade, so the old nodes may lack it.
      const plain = await askHello(address, asker, undefined);
      return { ...(plain.type === 'Hello' && isOld(plain.hello) ? plain : asked), address };
    }),
  );
}

/** @throws StartRefused */
function versionsIn(answers: readonly Answer[], { cluster, node }: Asker): readonly (number | undefined)[] {
  return answers.flatMap((answer) => {
    if (answer.type !== 'Hello' || answer.hello.cluster !== cluster || answer.hello.node === node) return [];
    const { hello, address } = answer;
    if (!isOld(hello)) return clusterVersionIn(hello);
    const newest = newestVersionIn(hello);
    const instead =
      newest === PREVIOUS_VERSION
        ? `. Or first finalize the upgrade to ${releaseOf(newest)}, with that release`
        : '';
    throw new StartRefused(
      `node ${hello.node} at ${formatAddress(address)} still runs ${releaseOf(newest)} at cluster version ${clusterVersionIn(hello)}, ` +
        `and only a cluster of version ${PREVIOUS_VERSION} is upgraded node by node: ${STOP_ALL}${instead}. Nothing was converted`,
    );
  });
}
