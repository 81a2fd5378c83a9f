/** The node's interface for requests about the cluster. */

import type { AdminAnswer, AdminCommand } from '../../../core/messages/admin.js';
import type { HealthStatus, ServerStatus } from '../protocol/server-status.js';
import type { RangeService } from '../ranges/service.js';

export interface ClusterBackend {
  /** Sends an administrative command to the node. Rejects with `HostStopped` if the node stops before it answers. */
  admin(command: AdminCommand): Promise<AdminAnswer>;
  /** Waits until this node is no longer a member of any partition. Resolves to false at the timeout. */
  untilOut(timeoutMs: number): Promise<boolean>;
  status(): ServerStatus;
  health(): HealthStatus;
  /** Why this node should get no requests now, in words; undefined when it takes them. */
  whyNotReady(): string | undefined;
  /** The number of partitions over which keys are spread by hash. They are numbered from 1, and range splits add further partitions. */
  readonly partitions: number;
  readonly ranges?: RangeService;
}
