/** `startReplicated`: a node in the user's own process, with the store's backups. Their code is loaded only if the node has some. */

import type { Replicated } from '../../../sim/replicated/definition.js';
import { invalidOption } from '../../service/client/call-options.js';
import { WavetankError } from '../../service/client/error.js';
import type { ReplicatedClient } from '../../service/machine-clients/replicated-client.js';
import type { MachineServerOptions } from '../../service/machines/server.js';
import { startOwnNode, type Leadership } from '../../service/machines/start-replicated.js';
import { problemWithOptions } from '../../../core/machine/known-options.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { NUMBER } from '../../../core/machine/value-checks.js';
import { BACKUPS, type BackupOptions } from '../backups/options.js';
import type { BackupJobs } from '../backups/service.js';

/** A node of a replicated service in this process, and its client. */
export interface ReplicatedNode<Command, Reply, Reads> extends ReplicatedClient<Command, Reply, Reads> {
  /**
   * Takes a backup with every command that was acknowledged before this call. It needs the option `backups`, and a majority.
   * `timeoutMs` limits the wait for that majority, and not the writing. Default: that of the node, or else 30 s.
   */
  backup(options?: {
    readonly timeoutMs?: number;
  }): Promise<{ readonly backupId: string; readonly sizeBytes: number }>;
}

/**
 * Starts a node of a replicated service in this process, and gives a client of it. Closing that client stops the node.
 *
 * Without `node` and `peers`, the node is a cluster of its own. Without `clientAddress`, it serves no HTTP, which the commands of an
 * operator need. By default it logs nothing. `timeoutMs` is that of the client, whose first call waits for a leader.
 * Effects run in this process too, so one that blocks or exits takes the node with it.
 *
 * @throws StartRefused with what is wrong and what to do.
 */
export async function startReplicated<State, Command, Reply, Reads, Input>(
  system: Replicated<State, Command, Reply, Reads, Input>,
  options: Partial<MachineServerOptions> & {
    readonly dataFolder: string;
    readonly timeoutMs?: number;
    /** Called when this node gains or loses the lead. The news can be late, so it is no lock: use `term` as a fencing token. */
    readonly onLeadership?: ((news: Leadership) => void) | undefined;
    /** Where `backup` puts its backups, such as `{ store: 'backups' }`. */
    readonly backups?: BackupOptions | undefined;
  },
): Promise<ReplicatedNode<Command | Input, Reply, Reads>> {
  const backups = options?.backups;
  if (backups !== undefined && typeof backups?.store !== 'string')
    throw new StartRefused("backups must name a folder or an S3 bucket, such as { store: 'backups' }");
  let jobs: BackupJobs | undefined;
  const client = await startOwnNode(system, options, {
    options: { backups: BACKUPS },
    openBackups:
      backups &&
      (async (host, whole) => {
        const { openReplicatedBackups } = await import('./backups.js');
        const opened = await openReplicatedBackups(system.name, { ...whole, backups }, host);
        ({ jobs } = opened);
        return opened;
      }),
  });

  async function backup(call?: {
    readonly timeoutMs?: number;
  }): ReturnType<ReplicatedNode<Command, Reply, Reads>['backup']> {
    const operation = `the backup of ${system.name}`;
    const problem = problemWithOptions(call, { timeoutMs: NUMBER });
    if (problem !== undefined) throw invalidOption(operation, problem);
    const cutTimeoutMs = call?.timeoutMs ?? backups?.cutTimeoutMs ?? options.timeoutMs;
    const reason = "this node has no place for backups: start it with { backups: { store: 'FOLDER' } }";
    if (jobs === undefined) throw new WavetankError({ operation, code: 'invalidInput', reason });
    const { backupId, sizeBytes } = await jobs
      .take({ kind: 'Full', cutTimeoutMs })
      .catch((cause: unknown) => {
        throw new WavetankError({ operation, code: 'errored', reason: reasonOf(cause), cause });
      });
    return { backupId, sizeBytes };
  }

  return { ...client, backup };
}
