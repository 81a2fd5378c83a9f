/**
 * Refuses an empty variable that would turn a protection of a node off. Elsewhere an empty variable counts as unset. But a
 * template or a script leaves one empty by mistake, and the node would then run open.
 */

import type { Command, Option } from 'commander';

import { refuseArguments } from './refuse.js';

/** Each protection, with the flags of which any one turns it on. */
const PROTECTIONS: Readonly<Record<string, readonly string[]>> = {
  'authentication of clients': ['access-file'],
  'authentication of peers': ['certs', 'node-ca', 'node-secret-file', 'node-thumbprints'],
  TLS: ['certs', 'tls-cert', 'tls-pfx'],
  'an admin key': ['admin-api-key-file'],
  'encryption of backups': ['backup-encryption-key-file'],
  'signatures of backups': ['backup-key-file'],
};

/** Call it once the arguments are parsed. @param empty the options whose variables were empty. */
export function refuseLostProtection(command: Command, empty: readonly Option[]): void {
  const startsNodes = command.options.some((option) => option.name() === 'access-file');
  if (!startsNodes) return;
  const given = command.options.filter(
    (option) => command.getOptionValue(option.attributeName()) !== undefined,
  );
  for (const [protection, flags] of Object.entries(PROTECTIONS)) {
    const lost = empty.find((option) => flags.includes(option.name()));
    if (lost === undefined || given.some((option) => flags.includes(option.name()))) continue;
    refuseArguments(
      command,
      `${lost.envVar} is empty, so the node would run without ${protection}. Give it a value, or unset it if you mean that.`,
    );
  }
}
