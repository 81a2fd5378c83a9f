/** Mistakes of the hosts of users' machines, and of pending upgrades. No sweep reaches them, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('upgrades');
const UPGRADE = 'runtime-node/service/machines/upgrade.ts';
const ROOM = 'core/replicated/room.ts';

export const HOSTS: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/service/machines/machine-upgrade.test.ts': [
    bug(
      'new-messages-in-old-folder',
      'a pending node takes the messages of a finalized one',
      edit(UPGRADE, 'version === wanted', 'true'),
    ),
    bug(
      'empty-node-finalizes-others',
      'a node that began empty finalizes a pending cluster',
      edit(UPGRADE, 'hello.isUpgraded === true && ', ''),
    ),
  ],
  'test/core/machine/list-records.test.ts': [
    bug(
      'wrapper-is-skipped',
      "the host drops a wrapper's step",
      edit('core/machine/list-layout.ts', " && isOwn('step')", ''),
    ),
  ],
  'test/core/replicated/room.test.ts': [
    bug(
      'small-follower-ignored',
      'a leader fills the heap of a follower',
      edit(ROOM, 'heard === undefined', 'true'),
    ),
    bug(
      'stopped-member-stays-full',
      'a stopped member whose heap was full blocks all growth',
      edit(ROOM, ' || !isRecent', ''),
    ),
    bug(
      'small-heap-refuses',
      'a state that fits is refused for the size of a heap',
      edit(ROOM, 'room.safeBytes = Math', 'room.maxBytes = room.safeBytes = Math'),
    ),
    bug(
      'full-heap-drops-replies',
      'a full heap forgets most idempotency keys',
      edit(ROOM, 'Math.max(replyBytes,', 'Math.min(replyBytes,'),
    ),
    bug(
      'full-heap-keeps-log',
      'refused commands overflow a full heap',
      edit('core/replicated/snapshots.ts', '1 / 32', '1 / 2'),
    ),
    bug(
      'full-heap-keeps-removed',
      'removing data frees no heap',
      edit('core/replicated/snapshots.ts', 'state.logBytes + removedBytes', 'state.logBytes'),
    ),
    bug(
      'full-limit-creeps',
      'the limit of a full heap rises with the state',
      edit('core/replicated/host-facts.ts', 'fullAtBytes ?? stateBytes', 'stateBytes'),
    ),
  ],
  'test/core/node/ended-runs.test.ts': [],
  'test/runtime-node/adapter/transport/refusal.test.ts': [
    bug(
      'one-stranger-unreadies-all',
      'a refused node takes the others out of service',
      edit('runtime-node/adapter/transport/refusal.ts', 'refusals.length > accepting', 'refusals.length > 0'),
    ),
  ],
  'test/upgrades/machines.long.test.ts': [],
};
