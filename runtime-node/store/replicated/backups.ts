/** The store's backup service and its routes, on a node of a replicated service. */

import { setTimeout as sleep } from 'node:timers/promises';

import { BackupError } from '../../../core/backup/outcome.js';
import { captureReplica } from '../../../core/backup/replica-parts.js';
import type { Answer } from '../../../core/replicated/protocol.js';
import type { ReplicaAt } from '../../../core/replicated/refounding.js';
import type { ReplicatedState } from '../../../core/replicated/state.js';
import type { AnyHost } from '../../service/machines/hosting.js';
import type { ProcessOptions } from '../../service/machines/process-options.js';
import { whyNotReady } from '../../service/machines/replicated-health.js';
import type { MachineBackups } from '../../service/machines/api.js';
import { DEFAULT_CUT_TIMEOUT_MS, type BackupOptions } from '../backups/options.js';
import { runTask } from '../backups/run-task.js';
import { openBackupJobs, type BackupJobs } from '../backups/service.js';
import { cancelled } from '../backups/store.js';
import type { BackupSubject } from '../backups/take.js';
import { BACKUP_ENDPOINTS } from '../endpoints/backups.js';

const LOOK_EVERY_MS = 20;
const LONGEST_ASK_MS = 60_000;
const ONLY_FULL = 'a replicated service has no incremental backups';

/** Without `backups`, the routes say how to get them. @throws StartRefused */
export async function openReplicatedBackups(
  name: string,
  options: ProcessOptions & { readonly backups?: BackupOptions | undefined },
  host: AnyHost,
): Promise<MachineBackups & { readonly jobs: BackupJobs | undefined }> {
  const clusterId = (): string => `${(host.state() as ReplicatedState).cluster}`;
  const subject: BackupSubject = {
    clusterId,
    nowMs: () => Date.now(),
    async capture(planOf, surroundings, { cutTimeoutMs }) {
      const timeMs = Date.now();
      const current = await currentReplica(
        host,
        surroundings.signal,
        cutTimeoutMs ?? options.backups?.cutTimeoutMs ?? DEFAULT_CUT_TIMEOUT_MS,
      );
      const plan = planOf();
      const substitution = plan.requested === 'Incremental' ? ONLY_FULL : null;
      return runTask(
        captureReplica(
          name,
          current,
          { ...plan, substitution, clusterId: clusterId(), timeMs },
          (host.state() as ReplicatedState).host.clusterVersion,
        ),
        surroundings,
      );
    },
  };
  const backups = options.backups && (await openBackupJobs(options.backups, options, subject));
  backups?.started();
  const { 'POST /v1/restore': _, ...endpoints } = BACKUP_ENDPOINTS;
  return {
    jobs: backups,
    routes: Object.fromEntries(
      Object.entries(endpoints).map(([path, row]) => [
        path,
        { ...row, rest: () => row.rest({ backend: { backups } }) },
      ]),
    ),
    metrics: () => backups?.metrics() ?? '',
    close: async () => backups?.close(),
  };
}

/** This node's replica, once it has every command that was acknowledged before the call. @throws BackupError */
export async function currentReplica(
  host: Pick<AnyHost, 'request' | 'state'>,
  signal: AbortSignal,
  timeoutMs: number,
): Promise<ReplicaAt> {
  const deadline = performance.now() + timeoutMs;
  let committed = Infinity;
  for (;;) {
    if (committed === Infinity) {
      const answer = await askPosition(host, signal, deadline - performance.now());
      if (answer?.type === 'Batch') committed = answer.index;
    }
    if (signal.aborted) throw cancelled(signal);
    const state = host.state() as ReplicatedState;
    const why = whyNotReady(state);
    if (why === undefined && state.replica !== undefined && state.applied >= committed)
      return { replica: state.replica, index: state.applied };
    if (performance.now() >= deadline)
      throw new BackupError(
        'PartitionCaptureFailed',
        committed === Infinity
          ? `no majority has answered within ${timeoutMs} ms${why === undefined ? '' : `: ${why}`}`
          : (why ?? 'this node lags behind the leader: ask another node'),
      );
    await sleep(LOOK_EVERY_MS);
  }
}

/** Undefined if the time is up, or the node is stopping. A node waits for a silent leader for longer than a caller may want to. */
async function askPosition(
  host: Pick<AnyHost, 'request'>,
  signal: AbortSignal,
  leftMs: number,
): Promise<Answer | undefined> {
  const end = new AbortController();
  const abort = (): void => end.abort();
  const timer = setTimeout(abort, Math.min(leftMs, LONGEST_ASK_MS));
  signal.addEventListener('abort', abort);
  const answer = await host.request({ position: true }, end.signal).catch(() => undefined);
  clearTimeout(timer);
  signal.removeEventListener('abort', abort);
  return answer as Answer | undefined;
}
