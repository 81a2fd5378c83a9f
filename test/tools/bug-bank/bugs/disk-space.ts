/** Mistakes of nodes whose disks have little free space, or stall. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('node');

const DISK_SPACE = 'core/actors/disk-space.ts';

const refusesAll = edit(DISK_SPACE, 'default:\n      return false;', 'default:\n      return true;');

export const DISK_SPACES: readonly Bug[] = [
  bug(
    'low-disk-takes-writes',
    'a leader takes new data although its disk has little free space',
    edit(
      'core/actors/consensus/execute.ts',
      'isDiskLow !== true || replyTo.type',
      'isDiskLow !== false || replyTo.type',
    ),
  ),
  bug('low-disk-refuses-deletes', 'a leader whose disk has little free space refuses deletes', refusesAll),
  bug(
    'low-disk-refuses-reads',
    'a leader whose disk has little free space refuses reads',
    refusesAll,
    edit(
      'core/actors/consensus/execute.ts',
      '  if (isRead(operation) || isForMemory) confirm(turn, own, execution);',
      '  if ((isRead(operation) && own.isDiskLow !== true) || isForMemory) confirm(turn, own, execution);',
    ),
  ),
  bug(
    'low-disk-refusal-final',
    'a write is refused for good for want of disk space, although an earlier attempt may still take effect',
    edit(
      'core/actors/gateway/gateway.ts',
      'const isKnown = request.isRepeated !== true ||',
      'const isKnown = true ||',
    ),
  ),
  bug(
    'low-disk-forgotten',
    'a node that becomes a member forgets that its disk has little free space',
    edit('core/node/node.ts', '...(isDiskLow === true ? { isDiskLow } : {}),', ''),
  ),
  bug(
    'low-disk-refuses-what-is-logged',
    'a new leader refuses a write for want of disk space, although it may stand in its log',
    edit(
      'core/actors/consensus/execute.ts',
      'const isCurrent = partition.applied >= raft.termStart &&',
      'const isCurrent =',
    ),
  ),
  bug(
    'stalled-disk-keeps-leading',
    'a leader whose disk has stalled keeps its groups',
    edit('core/actors/membership/state.ts', 'draining || isDiskStalled === true', 'draining'),
  ),
  bug(
    'stall-untold-without-roster',
    'without a meta partition nobody hears of a stall, so nodes with slow disks hand their groups back and forth',
    edit(
      'core/actors/membership/maintenance.ts',
      'if (!isDraining(own.state)) return;',
      'if (!isDraining(own.state) || !options.meta) return;',
    ),
  ),
  bug(
    'stall-begins-with-each-write',
    'each new write begins the wait for the disk again, so a busy node never notices a stall',
    edit('core/node/disk-stall.ts', 'else if (writesSince === undefined) setWork(', 'else setWork('),
  ),
];
