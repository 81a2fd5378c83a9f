/** Messages to the locks actor, which has the leases of distributed locks, and ephemeral locks. */

import type { ToLeaseOwner } from './to-lease-owner.js';
import type { SearchGoesOn } from './to-consensus.js';

export type ToLocks = ToLeaseOwner<'locks'> | Extract<SearchGoesOn, { readonly to: 'locks' }>;
