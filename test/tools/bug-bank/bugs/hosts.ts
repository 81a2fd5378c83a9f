/** Mistakes of the hosts of users' machines. No sweep runs a real host, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('upgrades');
const UPGRADE = 'runtime-node/machines/upgrade.ts';
const ROOM = 'core/replicated/room.ts';

export const HOSTS: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/machine-upgrade.test.ts': [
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
    bug(
      'converted-node-is-followed',
      'a folder that 0.5.0 converted ends the way back for the others',
      edit(UPGRADE, ' && theirs >= FIRST_FINALIZED', ''),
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
      edit(ROOM, 'heard?.heap !== undefined', 'false'),
    ),
    bug(
      'stopped-member-stays-full',
      'a stopped member whose heap was full blocks all growth',
      edit(ROOM, 'isRecent ? fullAtBytes : Infinity', 'fullAtBytes'),
    ),
    bug(
      'full-limit-creeps',
      'the limit of a full heap rises with the state',
      edit('core/replicated/host-facts.ts', 'fullAtBytes ?? stateBytes', 'stateBytes'),
    ),
  ],
  'test/runtime-node/transport/refusal.test.ts': [
    bug(
      'one-stranger-unreadies-all',
      'a refused node takes the others out of service',
      edit('runtime-node/transport/refusal.ts', 'refusals.length > accepting', 'refusals.length > 0'),
    ),
  ],
  'test/upgrades/machines.long.test.ts': [
    bug(
      'pending-folder-gets-entries',
      'release 0.4.0 finds its lists empty after a downgrade',
      edit('runtime-node/machines/hosting.ts', 'LISTS_BY_ENTRY_FROM = 6', 'LISTS_BY_ENTRY_FROM = 0'),
    ),
  ],
};
