/** Mistakes in time to live, locks and what only a leader keeps of them. */

import { bugsOf, edit, type Bug } from './bug.js';

const KEYS = 'core/partition/keys.ts';
const HISTORY = 'core/partition/mvcc/key-history.ts';
const LOCKS = 'core/partition/locks.ts';
const LAPSE = 'core/partition/expired.ts';
const LEASES = 'core/leases/leases.ts';
const EXPIRY = 'core/actors/expiry.ts';
const GROUP = 'core/actors/consensus/execute.ts';
const SCAN = 'core/partition/scan.ts';
const RECORDS = 'core/wire/records/state-records.ts';
const CHUNK = 'core/wire/records/snapshot-chunk.ts';

const bug = bugsOf('services');

export const SERVICES: readonly Bug[] = [
  bug(
    'token-reused-after-release',
    'a lock that was released is granted anew under the old token',
    edit(
      LOCKS,
      '(current?.fencingToken ?? floor) + 1,',
      '(current?.fencingToken ?? floor) + (current?.owner === null ? 0 : 1),',
    ),
  ),
  bug(
    'token-kept-by-former-owner',
    'the owner of a lease that is over gets the lock back under the old token',
    edit(
      LOCKS,
      '(current?.fencingToken ?? floor) + 1,',
      'current?.owner != null && valuesEqual(current.owner, owner) ? current.fencingToken : (current?.fencingToken ?? floor) + 1,',
    ),
  ),
  bug(
    'token-not-in-snapshot',
    'a snapshot holds no tokens of locks that are free',
    edit(
      CHUNK,
      '({ locks }) => locks, named(LOCK_ENTRY)',
      '({ locks }) => locks, (to, name, entry) => named(LOCK_ENTRY)(to, name, entry.owner === null ? { ...entry, fencingToken: 0 } : entry)',
    ),
  ),
  bug(
    'locks-left-out-of-snapshot',
    'a chunk of a snapshot that is full of keys leaves the locks out',
    edit(CHUNK, "  records('locks', ({ locks }) => locks, named(LOCK_ENTRY)),\n", ''),
  ),
  bug(
    'acquire-refreshes',
    'an owner who asks for the lock that it holds gets a new lease',
    edit(
      LOCKS,
      'return { contents, outcome: grant(LockCode.locked, current, 0) };',
      '{ const renewed = { ...current, ...lease(index, command, expiresMs) }; return { contents: withLock(contents, resource, renewed), outcome: grant(LockCode.locked, renewed, 0) }; }',
    ),
  ),
  bug(
    'extend-never-shortens',
    'an extension that is shorter than the lease leaves it as it was',
    edit(
      LOCKS,
      '...rest, ...lease(index, command, expiresMs)',
      '...rest, ...lease(index, command, Math.max(expiresMs, current.expiresMs))',
    ),
  ),
  bug(
    'lapsed-lock-extended',
    'a lease that is over can be extended by its former owner',
    edit(
      LOCKS,
      'if (!isHeld(current)) return { contents, outcome: nothing(LockCode.lockDoesNotExist) };',
      'if (current === undefined || current.owner === null) return { contents, outcome: nothing(LockCode.lockDoesNotExist) };',
    ),
    edit(
      LOCKS,
      '...rest, ...lease(index, command, expiresMs)',
      '...rest, ...lease(index, command, expiresMs), lapsed: false',
    ),
  ),
  bug(
    'stranger-releases-lapsed',
    'a lock whose lease is over may be given back by anybody',
    edit(
      LOCKS,
      '!valuesEqual(isRestored(current) ? OPERATOR : current.owner, owner) ||',
      '(!current.lapsed && !valuesEqual(current.owner, owner)) ||',
    ),
  ),
  bug(
    'lapse-of-an-old-lease',
    'a lease that was prolonged is ended by the word of its earlier end',
    edit(
      LOCKS,
      'if (!isHeld(current) || current.armedAt !== armedAt) return contents;',
      'if (!isHeld(current)) return contents;',
    ),
  ),
  bug(
    'lapse-of-an-old-life',
    'a key that was set anew is ended by the word of its earlier end',
    edit(
      KEYS,
      'if (entry === undefined || entry.expiresMs === 0 || entry.armedAt !== armedAt) return contents;',
      'if (entry === undefined || entry.expiresMs === 0) return contents;',
    ),
  ),
  bug(
    'extension-not-armed',
    'a lease that is extended still counts from its grant',
    edit(
      LOCKS,
      '...rest, ...lease(index, command, expiresMs)',
      '...rest, ...lease(index, command, expiresMs), armedAt: current.armedAt',
    ),
  ),
  bug(
    'lease-not-restarted',
    'a new leader takes the leases of its predecessors for over at once',
    edit(
      'core/actors/lease-room.ts',
      'return endOfInherited(lead, lease, options.maxClockDriftPercent);',
      'return Math.min(lead.since, endOfInherited(lead, lease, 0)) as MonotonicMs;',
    ),
  ),
  bug(
    'lease-ends-by-wall-clock',
    'a lease is over when the wall clock says so',
    edit(
      EXPIRY,
      "return space === 'key' ? endOfKey(turn, endsAt, dateOf(turn, lease)) : endsAt;",
      "return space === 'key' ? endOfKey(turn, endsAt, dateOf(turn, lease)) : monotonicMs(now + lease.expires.wall - turn.now.wall);",
    ),
    edit(EXPIRY, 'if (unseen === undefined && !isAnyOver(leases, now)) return undefined;\n', ''),
  ),
  bug(
    'drift-forgotten',
    'a leader takes its clock for exact',
    edit(LEASES, '(expiresMs * (100 + driftPercent)) / (100 - driftPercent)', 'expiresMs'),
  ),
  bug(
    'half-a-lease',
    'a lease is over after half of its time',
    edit(LEASES, '(expiresMs * (100 + driftPercent))', '((expiresMs >>> 1) * (100 + driftPercent))'),
  ),
  bug(
    'lease-of-the-first-grant',
    'a leader goes on counting from the first grant when a lease is prolonged',
    edit(
      EXPIRY,
      '    const endsAt = lastMomentOf(turn.now.monotonic, lease.expiresMs, maxClockDriftPercent);',
      '    const endsAt = armedLease(leases, space, name)?.endsAt ?? lastMomentOf(turn.now.monotonic, lease.expiresMs, maxClockDriftPercent);',
    ),
  ),
  bug(
    'end-told-before-it-is-agreed',
    'a read that finds a lease over is answered at once, and the end is written down later or never',
    edit(
      'core/actors/locks/locks.ts',
      "send(turn, { to: 'consensus', type: 'ProposeRead', execution, lapsed })",
      "answer(turn, execution, executed({ outcome: { family: 'lock', code: 102, fencingToken: 0, owner: null, expires: { node: 0, wall: 0, counter: 0 } } }, partition.applied))",
    ),
  ),
  bug(
    'end-judged-by-follower',
    'a stale read takes for over what ended by the clock of the node that was asked',
    edit(
      'core/actors/consensus/execute.ts',
      '    return show(turn, execution, operation, view.partition);\n',
      "    const { partition } = groupView(turn, group);\n    const known = operation.type === 'Get' ? mapGet(partition.keys, operation.key) : undefined;\n    const over = known !== undefined && known.expiresMs > 0 && known.expires.wall < turn.now.wall;\n    const given = { outcome: { code: 103, revision: 0, value: null, lastModified: known?.expires } };\n    return over ? answer(turn, execution, executed(given, partition.applied)) : show(turn, execution, operation, partition);\n",
    ),
  ),
  bug(
    'revision-reset-after-end',
    'a key whose time to live is over begins at revision 0 again',
    edit(
      KEYS,
      'current === undefined ? NEVER_WRITTEN : revisionFloorOf(',
      'current === undefined || current.lapsedAt.node !== 0 ? NEVER_WRITTEN : revisionFloorOf(',
    ),
  ),
  bug(
    'ended-key-exists',
    'a key whose time to live is over exists for conditions',
    edit(KEYS, 'return isLive(current)\n    ?', 'return !current.deleted\n    ?'),
  ),
  bug(
    'ended-key-deleted',
    'a key whose time to live is over can be deleted',
    edit(
      KEYS,
      '  if (current === undefined || !isLive(current)) {\n    return { contents, outcome: refusal(KeyValueCode.doesNotExist) };\n  }\n  if (isRefused(conditions, current)) return { contents, outcome: outcomeOf(KeyValueCode.notSet, current) };\n  const fresh',
      '  if (current === undefined || current.deleted) {\n    return { contents, outcome: refusal(KeyValueCode.doesNotExist) };\n  }\n  if (isRefused(conditions, current)) return { contents, outcome: outcomeOf(KeyValueCode.notSet, current) };\n  const fresh',
    ),
  ),
  bug(
    'plain-set-keeps-end',
    'a set without a time to live leaves the old one',
    edit(
      KEYS,
      'const life = lifetime(index, command, operation.expiresMs);',
      'const life = operation.expiresMs === undefined && current !== undefined && isLive(current) ? current : lifetime(index, command, operation.expiresMs);',
    ),
  ),
  bug(
    'key-extend-makes-revision',
    'to extend a key makes a new revision',
    edit(
      KEYS,
      'const extended = extendedEntry(current, ',
      'const extended = extendedEntry({ ...current, revision: revision(current.revision + 1) }, ',
    ),
  ),
  bug(
    'no-revision-archived',
    'a set that is to keep no revision keeps one',
    edit(
      KEYS,
      'remainsOfSet((operation.flags & SetFlag.noRevision) !== 0, command);',
      'remainsOfSet(false, command);',
    ),
  ),
  bug(
    'as-of-one-off',
    'what was at a time shows the version after it',
    edit(
      HISTORY,
      'if (compareTimestamps(version.lastModified, at) <= 0) {',
      'if (compareTimestamps(version.lastModified, at) < 0) {',
    ),
  ),
  bug(
    'as-of-skips-gaps',
    'a gap in the history is taken for a version that lasted',
    edit(
      HISTORY,
      "return { version: expected === undefined || expected === version.revision ? version : 'forgotten' };",
      'return { version };',
    ),
  ),
  bug(
    'as-of-sees-later-end',
    'a key that came to its end later was not there before either',
    edit(
      HISTORY,
      'return !deleted && (lapsedAt.node === 0 || compareTimestamps(lapsedAt, at) > 0);',
      'return !deleted && lapsedAt.node === 0;',
    ),
  ),
  bug(
    'history-not-in-snapshot',
    'a snapshot holds no history',
    edit(RECORDS, '...repeated(10, VERSION_WITH_VIEW),', '...repeated(10, VERSION_WITH_VIEW), writings: [],'),
  ),
  bug(
    'page-hides-its-end',
    'a page that is full says that there is no other',
    edit(
      SCAN,
      '    hasMore = shown === items || lookedAt === most || nameBytes > MAX_PAGE_BYTES;\n    if (hasMore) return false;',
      '    if (shown === items || lookedAt === most || nameBytes > MAX_PAGE_BYTES) return false;',
    ),
  ),
  bug(
    'page-shows-the-ended',
    'pages show keys whose time to live is over',
    edit(
      SCAN,
      'if (at === undefined) return isLive(entry) ? entry : undefined;',
      'if (at === undefined) return entry.deleted ? undefined : entry;',
    ),
  ),
  bug(
    'past-not-ended',
    'a read of the present does not look whether the key is over',
    edit(
      LAPSE,
      'if (isKeyRead(operation) && isHistorical(contents, operation))',
      'if (isKeyRead(operation))',
    ),
  ),
  bug(
    'ephemeral-unconfirmed',
    'an ephemeral operation is executed by any node that believes that it leads',
    edit(
      'core/actors/consensus/execute.ts',
      '  if (isRead(operation) || isForMemory) confirm(turn, own, execution);',
      "  if (isEphemeral(operation) && opened.raft.role === 'leader') send(turn, { to: actorFor(operation), type: 'Execute', execution, term: opened.raft.term, confirmed: true });\n  else if (isRead(operation) || isForMemory) confirm(turn, own, execution);",
    ),
  ),
  bug(
    'ephemeral-replicated',
    'an ephemeral write goes into the log',
    edit(
      GROUP,
      'const isForMemory = isEphemeral(operation) || isTransactionLocking(operation);',
      'const isForMemory = isTransactionLocking(operation);',
    ),
  ),
  bug(
    'ephemeral-outlives-leadership',
    'what a leader kept to itself is still there when it leads again',
    edit(
      'core/actors/key-values/key-values.ts',
      '  own.state = term === undefined ? undefined : newKeyValues(term, turn.now.monotonic);',
      '  own.state = term === undefined ? own.state : newKeyValues(term, turn.now.monotonic);',
    ),
  ),
  bug(
    'locks-outlive-leadership',
    'a node keeps its ephemeral locks when it no longer leads',
    edit(
      'core/actors/locks/locks.ts',
      'term === undefined ? undefined :',
      'term === undefined ? own.state :',
    ),
  ),
  bug(
    'ephemeral-ends-at-once',
    'an ephemeral lease is over as soon as anything is',
    edit(
      'core/actors/ephemeral.ts',
      'const lapsed = ephemeralExpiriesFor(turn, state, operation);',
      "const lapsed = 'resource' in operation && turn.now.monotonic % 4 === 0 ? ephemeralExpiriesFor(turn, { ...state, ephemeral: { ...state.ephemeral, leases: { ...state.ephemeral.leases, nextEnd: 0 } } }, operation) : ephemeralExpiriesFor(turn, state, operation);",
    ),
    edit(
      EXPIRY,
      'armedLease(leases, space, name)?.endsAt);',
      '(leases.nextEnd === 0 ? leases.nextEnd : armedLease(leases, space, name)?.endsAt));',
    ),
  ),
];
