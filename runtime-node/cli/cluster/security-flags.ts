/** Turns the flags for TLS, authentication and the audit log into the options of a node. */

import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';

import type { Command } from 'commander';

import type { SecurityFiles } from '../../service/security/security.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { secretsIn, wholeSecret } from '../../adapter/support/secret-file.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import type { TlsFiles, TlsIdentity } from '../../adapter/tls/server-certificate.js';
import type { NodeAuth } from '../../adapter/transport/node-auth.js';
import { argumentsOf } from '../shared/flag-table.js';
import { quoted } from '../../adapter/support/quoted.js';
import { refuse, refuseArguments } from '../shared/refuse.js';
import { SECURITY_FLAGS, type SecurityFlags } from './node-flags.js';

/** A flag for one file takes precedence over the same file in `--certs`. */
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
  const own = (): TlsFiles => ({
    type: 'Pem',
    cert: fileIn(certs, `node-${node}.crt`),
    key: fileIn(certs, `node-${node}.key`),
  });
  return {
    tls: tls ?? own(),
    nodeTls: nodeTls ?? own(),
    nodeCa: nodeCa ?? fileIn(certs, 'ca.crt'),
    clientCa: clientCa ?? (accessFile === undefined ? undefined : fileIn(certs, 'ca.crt')),
    accessFile,
    auditLog,
  };
}

/** Refuses a missing file here, because its reader would name the flag for that single file. */
function fileIn(certs: string, name: string): string {
  const path = join(certs, name);
  if (existsSync(path)) return path;
  return refuse(
    existsSync(certs) && statSync(certs).isFile()
      ? `--certs ${quoted(certs)} is a file: give its folder, as \`wavetank certs\` writes it.`
      : `cannot find ${path} (--certs): give a folder that this user may read, with the files of \`wavetank certs\` for this node.`,
  );
}

/** Undefined if clients connect without TLS. */
function tlsFilesOf(
  { tlsCert, tlsKey, tlsPfx, tlsPassphraseFile }: SecurityFlags,
  command: Command,
): TlsFiles | undefined {
  if (tlsPfx !== undefined) {
    if (tlsCert !== undefined || tlsKey !== undefined)
      return refuseArguments(
        command,
        '--tls-pfx holds certificate and key: leave out --tls-cert and --tls-key.',
      );
    const passphrase = tlsPassphraseFile === undefined ? {} : { passphraseFile: tlsPassphraseFile };
    return { type: 'Pfx', pfx: tlsPfx, ...passphrase };
  }
  if (tlsPassphraseFile !== undefined)
    return refuseArguments(command, '--tls-passphrase-file is for --tls-pfx, which is missing.');
  if (tlsCert === undefined && tlsKey === undefined) return undefined;
  if (tlsCert === undefined || tlsKey === undefined) {
    const missing = tlsCert === undefined ? '--tls-cert' : '--tls-key';
    return refuseArguments(command, `--tls-cert and --tls-key belong together, but ${missing} is missing.`);
  }
  return { type: 'Pem', cert: tlsCert, key: tlsKey };
}

/** @throws StartRefused */
export function nodeAuthOf(
  { nodeSecretFile, nodeThumbprints }: SecurityFlags,
  identity: TlsIdentity | undefined,
): NodeAuth | undefined {
  if (nodeThumbprints !== undefined) {
    if (identity === undefined)
      throw new StartRefused(
        '--node-thumbprints needs the certificate of this node: add --tls-cert and --tls-key, or --tls-pfx',
      );
    return { mode: 'MutualTls', identity, thumbprints: nodeThumbprints.split(',') };
  }
  if (nodeSecretFile === undefined) return undefined;
  try {
    return { mode: 'SharedSecret', secret: wholeSecret(secretsIn(readTextFile(nodeSecretFile).trim())) };
  } catch (error) {
    throw new StartRefused(`cannot read ${nodeSecretFile} (--node-secret-file): ${reasonOf(error)}`);
  }
}

/** Lets `up` report a problem once, instead of in every node. */
export async function refuseBadSecurity(
  flags: SecurityFlags,
  nodes: number,
  command: Command,
): Promise<void> {
  const all = Array.from({ length: nodes }, (_, i) => securityFilesOf(flags, i + 1, command));
  if (argumentsOf(SECURITY_FLAGS, flags).length === 0) return;
  const [{ openSecurity }, { SILENT_LOG }] = await Promise.all([
    import('../../service/security/security.js'),
    import('../../adapter/support/log.js'),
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

/**
 * For `wavetank up`: the shell lines that set the environment variables with which clients reach its nodes. Each begins with a
 * line break.
 */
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
