/** Mistakes in the shares of a node's memory. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('paging');

const ROOM = 'core/actors/lease-room.ts';
const SPANS = 'core/leases/paged-leases.ts';
const HOLDINGS = 'core/actors/holdings.ts';
const READING = 'core/actors/background-writer/value-reading.ts';

export const MEMORY: readonly Bug[] = [
  bug(
    'lease-table-unbounded',
    'a leader keeps all leases in its table',
    edit(ROOM, 'bytes - soonBytes + bytesOfLease(lease) <= room / 2', 'bytes >= 0'),
  ),
  bug(
    'paged-lease-early',
    'a paged lease counts from the first mark of its leader',
    edit(SPANS, '(mark) => mark.index >= index', '() => true'),
  ),
  bug(
    'paged-lease-is-shown',
    'a read does not ask whether a paged lease is over',
    edit('core/leases/leases.ts', 'leases.paged !== undefined && isAnyDue(leases.paged, now)', 'false'),
  ),
  bug(
    'span-keeps-later-end',
    'a span is not due when a further lease in it ends',
    edit(SPANS, 'known.dueAt < span.dueAt ? known.dueAt : span.dueAt', 'known.dueAt'),
  ),
  bug(
    'holdings-unbounded',
    'sessions and scripts grow beyond their share',
    edit(HOLDINGS, 'others + bytes <= share', 'true'),
  ),
  bug(
    'ended-session-keeps-share',
    'the memory of a session stays counted after its end',
    edit(
      'core/actors/coordinator/sessions.ts',
      'own.holdings = withHolding(own.holdings, number, 0, turn.limits.sessionBytes);',
      '',
    ),
  ),
  bug(
    'read-keeps-reservation',
    'the bytes of an answered read stay reserved',
    edit(READING, '- (wait.reservedBytes ?? 0);', ';'),
  ),
  bug(
    'reads-load-without-room',
    'a read loads its values although their share is used up',
    edit(READING, 'reserved + sizeOfAll(missing) <= limits.readValueBytes', 'limits.readValueBytes > 0'),
  ),
];
