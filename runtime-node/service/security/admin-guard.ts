/** Checks the admin key of a request. */

import { createHash, timingSafeEqual } from 'node:crypto';

import { formatAddress, type Address } from '../../adapter/support/address.js';
import { problemWithAdminKey } from '../../adapter/support/admin-key.js';
import type { Log } from '../../adapter/support/log.js';
import { saySeldom } from '../../adapter/support/rate-limited-log.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import type { Audit } from './audit.js';
import { isLoopback } from './exposure.js';

/** Whether a request may run. A refusal is logged. */
export type AdminGuard = (request: {
  readonly operation: string;
  readonly address: string;
  readonly key: unknown;
}) => boolean;

export const NEEDS_ADMIN_KEY =
  'the admin key is missing or wrong: send one of this node in the header X-Kahuna-Admin-Key (adminApiKey in clients, --admin-api-key-file on the command line)';

const LOG_INTERVAL_MS = 1_000;

/** @throws StartRefused for an invalid key, or none. */
export function createAdminGuard(keys: readonly string[], log: Log, audit?: Audit): AdminGuard {
  if (keys.length === 0) throw new StartRefused('adminApiKeys is empty: give a key, or leave the option out');
  const digests = keys.map((key) => {
    const problem = problemWithAdminKey(key);
    if (problem !== undefined) throw new StartRefused(`adminApiKeys: ${problem}`);
    return digestOf(key);
  });
  const seldom = saySeldom(LOG_INTERVAL_MS);
  return ({ operation, address, key }) => {
    const given = digestOf(typeof key === 'string' ? key : '');
    if (digests.some((digest) => timingSafeEqual(digest, given))) return true;
    seldom.about(operation, (repeats) =>
      log.warn(
        { event: 'admin-refused', operation, address, repeats },
        `refused ${operation} from ${address}: the admin key is missing or wrong`,
      ),
    );
    audit?.refused(
      { user: null, credential: 'none', from: address, operation },
      'the admin key is missing or wrong',
    );
    return false;
  };
}

/** Warns that a node has no admin keys. On loopback, where development clusters listen, it logs only at level info. */
export function warnOfOpenAdmin(address: Address, log: Log): void {
  log[isLoopback(address) ? 'info' : 'warn'](
    { event: 'admin-open' },
    `anybody who reaches ${formatAddress(address)} may change the cluster: require a key with --admin-api-key-file`,
  );
}

/** Digests all have the same length, so the time of a comparison does not reveal the length of a key. */
function digestOf(key: string): Buffer {
  return createHash('sha256').update(key).digest();
}
