/** Before a planned stop, a node transfers its leaderships, so that clients notice no election. */

import type { Log } from '../adapter/support/log.js';
import type { NodeHost } from './node-host.js';
import type { NodeService } from './node-service.js';
import { untilSessionsEnd } from './session-drain.js';

/** How long a stopping node waits for its leaderships to be transferred. Some partitions may have no member that can take over. */
const HAND_OVER_MS = 3_000;
/** The pause after the hand-over, in which the other nodes learn the new leaders, and clients learn that this node is leaving. */
const AFTER_HAND_OVER_MS = 200;

export async function handOver(nodeService: NodeService, host: NodeHost, log: Log): Promise<void> {
  nodeService.leaving();
  await Promise.all([untilSessionsEnd(nodeService.openSessions), host.effects.finish()]);
  let timeout: NodeJS.Timeout | undefined;
  const timedOut = new Promise<undefined>((resolve) => {
    timeout = setTimeout(() => resolve(undefined), HAND_OVER_MS);
  });
  const asked = nodeService.admin({ type: 'HandOver' }).catch(() => undefined);
  const answer = await Promise.race([asked, timedOut]);
  clearTimeout(timeout);
  if (answer?.outcome === 'Done') log.info({ event: 'handed-over' }, 'handed over all that this node led');
  else
    log.warn(
      {},
      'could not hand over all that this node leads; the others will have to notice that it is gone',
    );
  await new Promise((resolve) => setTimeout(resolve, AFTER_HAND_OVER_MS));
}
