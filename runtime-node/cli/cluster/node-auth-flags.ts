/** The flags of `serve` with which nodes authenticate each other. */

import { Option, type Command } from 'commander';

import { reasonOf } from '../../support/reason.js';
import { StartRefused } from '../../support/start-refused.js';
import { readTextFile } from '../../support/text-file.js';
import type { TlsIdentity } from '../../tls/server-certificate.js';
import type { NodeAuth } from '../../transport/node-auth.js';

export interface NodeAuthFlags {
  readonly nodeSecretFile?: string;
  readonly nodeThumbprints?: string;
}

export function addNodeAuthOptions(command: Command): Command {
  return command
    .addOption(
      new Option('--node-secret-file <file>', 'talk only to nodes that have the secret in this file')
        .env('WAVETANK_NODE_SECRET_FILE')
        .conflicts('nodeThumbprints'),
    )
    .addOption(
      new Option(
        '--node-thumbprints <list>',
        'talk only to nodes whose certificates have these SHA-256 thumbprints, separated by commas',
      ).env('WAVETANK_NODE_THUMBPRINTS'),
    );
}

/** @throws StartRefused */
export function nodeAuthOf(
  { nodeSecretFile, nodeThumbprints }: NodeAuthFlags,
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
    return { mode: 'SharedSecret', secret: readTextFile(nodeSecretFile).trim() };
  } catch (error) {
    throw new StartRefused(`cannot read ${nodeSecretFile} (--node-secret-file): ${reasonOf(error)}`);
  }
}
