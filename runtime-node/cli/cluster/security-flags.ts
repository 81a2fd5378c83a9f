/** The flags of `serve` and `up` for certificates of an authority, access control, and the audit log. */

import { join } from 'node:path';

import { Option, type Command } from 'commander';

import { StartRefused } from '../../support/start-refused.js';
import type { SecurityFiles } from '../../security/security.js';
import { tlsFilesOf, type TlsFlags } from './client-port-flags.js';
import { quoted } from '../shared/quoted.js';
import { refuse, refuseArguments } from '../shared/refuse.js';

export interface SecurityFlags extends TlsFlags {
  readonly certs?: string;
  readonly accessFile?: string;
  readonly clientCa?: string;
  readonly auditLog?: string;
  readonly nodeCa?: string;
  readonly nodeCert?: string;
  readonly nodeKey?: string;
}

const COMMON = {
  '--certs <folder>':
    'TLS on all ports, with the files of `wavetank certs`: ca.crt, node-ID.crt and node-ID.key',
  '--access-file <file>': 'clients must authenticate, as users of this file; see `wavetank access`',
  '--client-ca <file>': 'accept client certificates of these authorities; the common name is the user',
  '--audit-log <file>': 'append who changed the cluster and who was refused, as JSON lines',
};
/** Each node needs a certificate of its own. */
const OF_ONE_NODE = {
  '--node-ca <file>': 'talk only to nodes whose certificates these authorities have signed',
  '--node-cert <file>': 'the certificate for the other nodes, as PEM (default: --tls-cert)',
  '--node-key <file>': 'its private key',
};

export function addSecurityOptions(command: Command, name: 'serve' | 'up'): Command {
  for (const [flags, description] of Object.entries({ ...COMMON, ...(name === 'serve' && OF_ONE_NODE) })) {
    const option = new Option(flags, description);
    command.addOption(option.env(`WAVETANK_${option.name().toUpperCase().replaceAll('-', '_')}`));
  }
  return command;
}

/** A flag for one file counts before that file of `--certs`. */
export function securityFilesOf(flags: SecurityFlags, node: number, command: Command): SecurityFiles {
  const { certs, accessFile, clientCa, auditLog, nodeCa, nodeCert, nodeKey } = flags;
  if ((nodeCert === undefined) !== (nodeKey === undefined))
    refuseArguments(command, '--node-cert and --node-key belong together: give both.');
  const tls = tlsFilesOf(flags, command);
  const nodeTls =
    nodeCert === undefined || nodeKey === undefined
      ? undefined
      : ({ type: 'Pem', cert: nodeCert, key: nodeKey } as const);
  if (certs === undefined) return { tls, nodeTls, nodeCa, clientCa, accessFile, auditLog };
  const own = {
    type: 'Pem',
    cert: join(certs, `node-${node}.crt`),
    key: join(certs, `node-${node}.key`),
  } as const;
  const ca = join(certs, 'ca.crt');
  return {
    tls: tls ?? own,
    nodeTls: nodeTls ?? own,
    nodeCa: nodeCa ?? ca,
    clientCa: clientCa ?? (accessFile === undefined ? undefined : ca),
    accessFile,
    auditLog,
  };
}

/** The arguments that say the same to the nodes of `up`. */
export function securityArguments({
  certs,
  accessFile,
  clientCa,
  auditLog,
}: SecurityFlags): readonly string[] {
  const values = {
    '--certs': certs,
    '--access-file': accessFile,
    '--client-ca': clientCa,
    '--audit-log': auditLog,
  };
  return Object.entries(values).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
}

/** For `up`: said once, instead of by every node. */
export async function refuseBadSecurity(
  flags: SecurityFlags,
  nodes: number,
  command: Command,
): Promise<void> {
  const all = Array.from({ length: nodes }, (_, i) => securityFilesOf(flags, i + 1, command));
  if (securityArguments(flags).length === 0 && all[0]?.tls === undefined) return;
  const [{ openSecurity }, { SILENT_LOG }] = await Promise.all([
    import('../../security/security.js'),
    import('../../support/log.js'),
  ]);
  const address = { host: '127.0.0.1', port: 0 };
  try {
    for (const [i, files] of all.entries()) {
      const security = { ...files, auditLog: undefined };
      await openSecurity(
        { node: i + 1, clientAddress: address, peerAddress: address, security },
        SILENT_LOG,
      ).close();
    }
  } catch (error) {
    if (!(error instanceof StartRefused)) throw error;
    refuse(error.message);
  }
}

/** For `up`: the lines with which a shell reaches its nodes. Each begins with a line break. */
export function clientVariables({ certs, tlsCert, tlsPfx, accessFile }: SecurityFlags): string {
  const lines = [];
  if ((tlsCert ?? tlsPfx) !== undefined)
    lines.push(
      'WAVETANK_CA=authority.pem    # the certificate of its authority, unless the system trusts that',
    );
  else if (certs !== undefined) lines.push(`WAVETANK_CA=${quoted(join(certs, 'ca.crt'))}`);
  if (accessFile !== undefined)
    lines.push(`WAVETANK_TOKEN=$(npx wavetank access token admin --file ${quoted(accessFile)})`);
  return lines.map((line) => `\n  export ${line}`).join('');
}
