/** Which nodes `wavetank up` starts, where they listen and keep their data, and the command line of each. */

import { join } from 'node:path';

import { formatAddress, type Address } from '../../adapter/support/address.js';
import { argumentsOf } from '../shared/flag-table.js';
import { quoted } from '../../adapter/support/quoted.js';
import { FORWARDED_FLAGS, type ForwardedFlags } from './node-flags.js';
import { defaultPageAddress } from './page-flag.js';
import { settingsOf, type Settings } from './settings.js';

export interface PlannedNode {
  readonly id: number;
  readonly client: Address;
  readonly peer: Address;
  readonly endpoint: string;
  readonly pageUrl?: string;
  readonly dataFolder: string;
  /** The arguments after `wavetank`. */
  readonly args: readonly string[];
}

export interface PlanOptions extends Partial<ForwardedFlags> {
  readonly nodes: number;
  readonly clientPort: number;
  readonly data: string;
  readonly page?: boolean;
}

const LOOPBACK = '127.0.0.1';
const PORTS_PER_NODE = 10;
const PEER_PORT_OFFSET = 5;

export function planCluster({
  nodes,
  clientPort,
  data,
  page = false,
  ...flags
}: PlanOptions): readonly PlannedNode[] {
  const ids = Array.from({ length: nodes }, (_, i) => i + 1);
  const portOf = (id: number): number => clientPort + (id - 1) * PORTS_PER_NODE;
  const peerOf = (id: number): Address => ({ host: LOOPBACK, port: portOf(id) + PEER_PORT_OFFSET });
  const peers = ids.map((id) => `${id}=${formatAddress(peerOf(id))}`).join(',');
  const scheme = (flags.tlsCert ?? flags.tlsPfx ?? flags.certs) === undefined ? 'http' : 'https';
  const common = [...argumentsOf(FORWARDED_FLAGS, flags), ...(page ? ['--page'] : [])];
  return ids.map((id) => {
    const client = { host: LOOPBACK, port: portOf(id) };
    const dataFolder = join(data, `node-${id}`);
    const own = ['--id', `${id}`, '--client', formatAddress(client), '--peers', peers, '--data', dataFolder];
    return {
      id,
      client,
      peer: peerOf(id),
      endpoint: `${scheme}://${formatAddress(client)}`,
      ...(page ? { pageUrl: `${scheme}://${formatAddress(defaultPageAddress(client))}/` } : {}),
      dataFolder,
      args: ['serve', ...own, ...common],
    };
  });
}

/**
 * Turns on `leadersTogether`, because nodes on one computer use less CPU time if one node leads all partitions. The user's own
 * setting takes precedence.
 */
export function settingsOfStore(
  flags: Parameters<typeof settingsOf>[0] & Pick<PlanOptions, 'nodes'>,
): Settings {
  const { nodes, set } = flags;
  return nodes === 1 || settingsOf(flags).leaderBalancer === 1 ? set : { leadersTogether: 1, ...set };
}

/** The last port that a cluster takes when its first is `clientPort`. */
export function lastPort({ nodes, clientPort }: Pick<PlanOptions, 'nodes' | 'clientPort'>): number {
  return clientPort + (nodes - 1) * PORTS_PER_NODE + PEER_PORT_OFFSET;
}

/** A line to be pasted into a shell. */
export function shellLine(args: readonly string[]): string {
  return ['npx wavetank', ...args.map(quoted)].join(' ');
}
