/** Connects the supervisor of a replicated service's code to its node (`host/supervisor.ts`). */

import type { Supervise } from '../../../core/machine/supervision.js';
import type { ReplicatedState } from '../../../core/replicated/state.js';
import type { BatchTimes } from '../../../core/replicated/time-limits.js';
import type { Host } from '../../adapter/host/host.js';
import { retireWhenUntrusted } from '../../adapter/host/retirement.js';
import { createSupervisor, type Peers, type Supervisor } from '../../adapter/host/supervisor.js';
import type { Log } from '../../adapter/support/log.js';
import { mayStop } from './operator-routes.js';

/** A stop costs a restart, so the limit is far above what correct code takes, whatever the election timeout is. */
export const LEAST_LIMIT_MS = 10_000;

export interface SupervisedNode {
  readonly host: Host<unknown, unknown, unknown>;
  readonly transport: { connectSupervisor(supervisor: Supervisor, report: Peers['report']): void };
  readonly handOver: () => Promise<void>;
  readonly stopFor: (reason: string) => void;
}

export interface Supervision {
  readonly supervisorOf: (times: BatchTimes) => Supervise;
  /** Returns a function that ends it. */
  readonly attach: (node: SupervisedNode) => () => void;
}

/** @throws StartRefused if this process has stopped a call. */
export function createSupervision(self: number, log: Log): Supervision {
  const supervisor = createSupervisor();
  return {
    supervisorOf: ({ shareMs, limitMs, isAnnounced, isUnnamed }) =>
      supervisor.supervise({ shareMs, limitMs, declinesSlow: !isAnnounced, isUnnamed }),
    attach({ host, transport, handOver, stopFor }) {
      const state = (): ReplicatedState => host.state() as ReplicatedState;
      transport.connectSupervisor(supervisor, (forMs, node = self) => {
        // The request fails only if the node is stopping.
        host.request({ host: { busy: { node, forMs } } }).catch(() => undefined);
      });
      return retireWhenUntrusted(
        {
          // Every node runs the commands in the entries of release 0.5.0, and none can leave them out. A leader has applied all of
          // those once it has proposed an entry with results, also if that is not committed yet.
          mustStopAtOnce: () => (state().lead?.newest ?? state()).replica?.service === undefined,
          writes: state,
          voters: () => state().raft.config.voters.length,
          handOver,
          mayStop: async () => (await mayStop({ ask: (request) => host.request(request), state })).mayStop,
          stopFor,
        },
        log,
      );
    },
  };
}
