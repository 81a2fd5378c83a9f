/**
 * A migration of release 0.6.0 converted the state, and left the commands of timers and open calls as they were. A migration to the
 * present version converts only those.
 */

import type { Replica } from '../replica.js';

export function hasOldAgenda({ version, service }: Replica): boolean {
  return version > (service?.agenda.convertedTo ?? 1);
}
