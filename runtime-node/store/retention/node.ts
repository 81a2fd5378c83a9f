/** The node's interface for the retention routes. */

import type { NodeOptions } from '../../../core/settings/options.js';
import type { NodeId } from '../../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../../core/messages/admin.js';
import type { NodeState } from '../../../core/node/state.js';
import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import type { Host } from '../../adapter/host/host.js';
import type { Log } from '../../adapter/support/log.js';
import type { Storage } from '../../adapter/storage/open.js';
import type { BackupOptions } from '../backups/options.js';
import type { BackupService } from '../backups/service.js';
import type { WatchService } from '../watches/service.js';

export interface RetentionNode {
  readonly options: NodeOptions;
  readonly host: Pick<Host<NodeState, NodeRequest, NodeAnswer>, 'request' | 'state'>;
  readonly storage: Pick<Storage<unknown>, 'folder' | 'compact'>;
  readonly clientUrlOf: (node: NodeId) => string | undefined;
  /** Keeps all partitions on the main thread during the work. Absent on a node with one thread. */
  readonly onMainThread?: (<T>(work: () => Promise<T>) => Promise<T>) | undefined;
  readonly watches: Pick<WatchService, 'erase'>;
  readonly backups:
    (Pick<BackupService, 'betweenJobs' | 'list'> & Pick<BackupOptions, 'store' | 'restoreRoot'>) | undefined;
  /** The folders in which this process or an earlier one may have written recordings. */
  readonly recordingFolders: readonly string[];
  readonly log: Log;
}

/** Sends an internal operation to the node. @throws HostStopped */
export function ask({ host }: RetentionNode, operation: ClientCall['operation']): Promise<ClientAnswer> {
  return host.request({ operation, isInternal: true }) as Promise<ClientAnswer>;
}
