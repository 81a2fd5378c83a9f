/** Which nodes `wavetank up` starts, where they listen and keep their data, and the command line of each. */

import { join } from 'node:path';

import { formatAddress, type Address } from '../../support/address.js';
import type { TlsFiles } from '../../tls/server-certificate.js';
import type { AdminKeyFlags } from '../shared/admin-key-flag.js';
import { backupArguments, type BackupFlags } from './backup-flags.js';
import { tlsArguments } from './client-port-flags.js';
import { defaultPageAddress } from './page-flag.js';
import { quoted } from '../shared/quoted.js';
import { recordArguments, type RecordFlags } from './record-flags.js';
import { securityArguments, type SecurityFlags } from './security-flags.js';
import { DEFAULT_PARTITIONS } from './serve.js';
import { settingArguments, type Settings } from './settings.js';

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

export interface PlanOptions extends BackupFlags, AdminKeyFlags, RecordFlags, SecurityFlags {
  readonly nodes: number;
  readonly clientPort: number;
  readonly data: string;
  readonly cluster?: string;
  readonly partitions: number;
  readonly set?: Settings;
  readonly tls?: TlsFiles;
  readonly system?: string;
  readonly page?: boolean;
  readonly threads?: number | undefined;
}

const LOOPBACK = '127.0.0.1';
const PORTS_PER_NODE = 10;
const PEER_PORT_OFFSET = 5;

export function planCluster({
  nodes,
  clientPort,
  data,
  cluster,
  partitions,
  set = {},
  tls,
  adminApiKeyFile,
  system,
  page = false,
  threads,
  ...flags
}: PlanOptions): readonly PlannedNode[] {
  const ids = Array.from({ length: nodes }, (_, i) => i + 1);
  const portOf = (id: number): number => clientPort + (id - 1) * PORTS_PER_NODE;
  const peerOf = (id: number): Address => ({ host: LOOPBACK, port: portOf(id) + PEER_PORT_OFFSET });
  const peers = ids.map((id) => `${id}=${formatAddress(peerOf(id))}`).join(',');
  const scheme = tls === undefined && flags.certs === undefined ? 'http' : 'https';
  return ids.map((id) => {
    const client = { host: LOOPBACK, port: portOf(id) };
    const dataFolder = join(data, `node-${id}`);
    const args = [
      'serve',
      '--id',
      `${id}`,
      '--client',
      formatAddress(client),
      '--peers',
      peers,
      '--data',
      dataFolder,
    ];
    if (partitions !== DEFAULT_PARTITIONS) args.push('--partitions', `${partitions}`);
    if (cluster !== undefined) args.push('--cluster', cluster);
    if (system !== undefined) args.push('--system', system);
    if (threads !== undefined) args.push('--threads', `${threads}`);
    if (page) args.push('--page');
    if (adminApiKeyFile !== undefined) args.push('--admin-api-key-file', adminApiKeyFile.path);
    args.push(...settingArguments(set), ...tlsArguments(tls), ...recordArguments(flags));
    args.push(...backupArguments(flags), ...securityArguments(flags));
    return {
      id,
      client,
      peer: peerOf(id),
      endpoint: `${scheme}://${formatAddress(client)}`,
      ...(page ? { pageUrl: `${scheme}://${formatAddress(defaultPageAddress(client))}/` } : {}),
      dataFolder,
      args,
    };
  });
}

/** The last port that a cluster takes when its first is `clientPort`. */
export function lastPort({ nodes, clientPort }: Pick<PlanOptions, 'nodes' | 'clientPort'>): number {
  return clientPort + (nodes - 1) * PORTS_PER_NODE + PEER_PORT_OFFSET;
}

/** A line to be pasted into a shell. */
export function shellLine(args: readonly string[]): string {
  return ['npx wavetank', ...args.map(quoted)].join(' ');
}
