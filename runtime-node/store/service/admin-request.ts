/** Sends administrative commands to a node. */

import type { AdminAnswer, AdminCommand } from '../../../core/messages/admin.js';
import { HostStopped } from '../../adapter/host/host.js';
import type { ClusterBackend } from './cluster-backend.js';

/** Sends an administrative command. If the node stops meanwhile, the outcome is `Unknown` and no error is thrown. */
export async function askAdmin(
  backend: Pick<ClusterBackend, 'admin'>,
  command: AdminCommand,
): Promise<AdminAnswer> {
  try {
    return await backend.admin(command);
  } catch (error) {
    if (error instanceof HostStopped) return { outcome: 'Unknown', reason: error.message, version: 0 };
    throw error;
  }
}
