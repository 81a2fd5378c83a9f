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
  bug(
    'timers-unbounded',
    'a leader keeps all timers in its memory',
    edit(
      'core/actors/entities/timer-room.ts',
      'wakeUps.size * WAKE_UP_BYTES <= room * (1 - PART_OF_SPANS)',
      'room > 0',
    ),
  ),
  bug(
    'idle-entities-unbounded',
    'no idle entity is evicted',
    edit('core/actors/entities/resting.ts', 'resting.bytes <= maxBytes', 'maxBytes > 0'),
  ),
  bug(
    'ephemeral-unbounded',
    'ephemeral entries are taken beyond their share',
    edit('core/actors/ephemeral-share.ts', 'if (bytes < share)', 'if (bytes >= 0)'),
  ),
  bug(
    'outboxes-unbounded',
    'clients and timers add to full outboxes',
    edit('core/actors/entities/outbox-room.ts', '? bytes >= PART_OF_NEW_WORK * room', '? bytes < 0'),
  ),
  bug(
    'proposed-items-stay-counted',
    'an item of an outbox is still counted as proposed after its write',
    edit('core/actors/entities/results.ts', 'countItems(own, place, call.sent ?? [], -1);', ''),
  ),
  bug(
    'lock-tables-unbounded',
    'transactions get locks beyond their share',
    edit(
      'core/actors/lock-room.ts',
      'Math.max(bytesOfLocks(table), beforeTurn) < turn.limits.transactionLockBytes / 2',
      'beforeTurn >= 0',
    ),
  ),
  bug(
    'waiting-messages-unbounded',
    'entities take messages beyond their share',
    edit(
      'core/actors/entities/message-room.ts',
      'bytes < limits.waitingMessageBytes',
      'limits.waitingMessageBytes > 0',
    ),
  ),
  bug(
    'new-member-forgets-full-heap',
    'a node forgets that its heap is full when it becomes a member',
    edit('core/node/node.ts', '...(fullNodes && { fullNodes }),', '...(fullNodes && {}),'),
  ),
  bug(
    'plans-unbounded',
    'long scripts begin although their plans have no room',
    edit('core/actors/scripts/scripts.ts', '?? 0) >= planBytes', '?? 0) < 0'),
  ),
];

/** These are listed under the test that finds them. */
export const MEMORY_BY_TEST: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/adapter/host/host.test.ts': [
    bug(
      'one-accept-for-each-turn',
      'a busy node accepts only connections whose clients have given up',
      edit('runtime-node/adapter/support/accepting.ts', 'seen < accepted', 'seen > accepted'),
    ),
    bug(
      'accepts-starve-turns',
      'no turn is taken while connections are arriving',
      edit('runtime-node/adapter/support/accepting.ts', 'if (!yields) since', 'since'),
    ),
  ],
  'test/core/node/shares.test.ts': [
    bug(
      'array-items-count-too-little',
      'the arrays of scripts take three times their share',
      edit('core/actors/scripts/memory.ts', 'ITEM_BYTES = 72', 'ITEM_BYTES = 0'),
    ),
  ],
  'test/core/node/pinned-pages.test.ts': [
    bug(
      'scan-loads-all-long-names',
      'a scan keeps all keys in memory that its limit allows, however long they are',
      edit('core/partition/scan.ts', 'nameBytes > MAX_PAGE_BYTES', 'nameBytes < 0'),
    ),
    bug(
      'scans-pin-without-bound',
      'any number of scans keep their pages in memory',
      edit('core/actors/consensus/pinned-pages.ts', '.slice(1)', '.slice(scans.length)'),
    ),
    bug(
      'page-loads-ignore-bytes',
      'a group loads as many large pages at a time as small ones',
      edit('core/actors/consensus/page-faults.ts', 'bytes >= PART_OF_LOADS', '-bytes >= PART_OF_LOADS'),
    ),
  ],
  'test/core/node/outbox-room.test.ts': [
    bug(
      'refusals-put-off-upkeep',
      'each refused message delays the removal of the delivered ones for which it waits',
      edit('core/actors/entities/courier.ts', "keepsUpkeep = source === 'loaded'", 'keepsUpkeep = false'),
    ),
    bug(
      'calls-multiply',
      'admitted work makes any number of calls',
      edit('core/actors/entities/outbox-room.ts', 'effectBytes >= room', 'effectBytes < 0'),
    ),
    bug(
      'batch-ignores-room',
      'the handlers of a batch do not see what the earlier ones have sent',
      edit('core/actors/entities/outbox-room.ts', 'batch.get(group) ?? ', ''),
    ),
    bug(
      'timeout-waits-for-room',
      'a timer that stops a call waits for the room of that call',
      edit('core/actors/entities/outbox-room.ts', ' || changed.some(isGivenUp)', ''),
    ),
    bug(
      'outbox-keeps-record',
      'a loaded outbox keeps the bytes of its whole record',
      edit('core/actors/entities/loading.ts', 'withOwnItems(stored)', 'stored'),
    ),
    bug(
      'held-result-is-failure',
      'a result that waits for room counts as an error of its handler',
      edit('core/actors/entities/running.ts', '{ failure: _, ...kept }', 'kept'),
    ),
  ],
};
