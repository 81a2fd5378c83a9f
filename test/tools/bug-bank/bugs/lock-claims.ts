/** Mistakes about the handles of a lock, its claims, and the tokens of ephemeral locks. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const LOCKS = 'core/partition/locks.ts';
const GRANT = 'runtime-node/store/client/lock-grant.ts';

const bug = bugsOf('services');
const ofClient = bugsOf('runtime');

export const LOCK_CLAIMS: readonly Bug[] = [
  under(
    'runtime',
    ofClient(
      'handle-counts-a-lease-it-did-not-get',
      'an owner that holds the lock already gets no new lease, but its new handle counts one',
      edit(
        'runtime-node/store/client/locks.ts',
        'let grant = grants.get(keyOf(target));',
        'let grant: ReturnType<Grants["get"]>;',
      ),
      edit(GRANT, '...target, ...wish });', '...target, expiresMs });'),
      edit(GRANT, 'code === LockCode.busy || grantedMs === 0', 'code === LockCode.busy'),
      edit(GRANT, 'startedAt + suspendedBefore + grantedMs', 'startedAt + suspendedBefore + expiresMs'),
    ),
  ),
  bug(
    'claim-frees-inherited-lease',
    'the release of a claim frees a lock on which an earlier claim counts',
    edit(LOCKS, 'claim !== undefined && isInherited === true', 'false'),
  ),
  bug(
    'claim-shortens-inherited-lease',
    'the extension of a claim replaces the lease of an earlier claim',
    edit(LOCKS, 'if (current.isInherited === true) return', 'if (false) return'),
  ),
  bug(
    'late-extension-applied',
    'an extension takes effect after a later one of its claim',
    edit(LOCKS, '(serial ?? 0) < (current.serial ?? 0)', 'false'),
  ),
  bug(
    'next-lease-dropped',
    'a lock ends with its inherited lease, although the new claim has its own',
    edit(LOCKS, '  if (next === undefined)\n', '  if (true)\n'),
  ),
  bug(
    'ephemeral-tokens-start-over',
    'each leader begins the tokens of ephemeral locks at 0',
    edit('core/actors/ephemeral-tokens.ts', '(term - 1) * TOKENS_PER_TERM', '0'),
  ),
];
