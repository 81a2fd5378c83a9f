/** Mistakes in upgrades. They are hunted in clusters that mix a release with the current code. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('upgrades');

const UPGRADE = 'core/actors/membership/upgrade.ts';

export const UPGRADES: readonly Bug[] = [
  bug(
    'features-before-finalizing',
    'a node uses the features of the new cluster version while the upgrade is pending',
    edit('core/versions/cluster-version.ts', 'isInVersion(versionInUse(membership), feature)', 'true'),
  ),
  bug(
    'finalizing-not-stored',
    'a node does not store that the upgrade is finalized',
    edit(UPGRADE, "store(turn, { type: 'Put', key: CLUSTER_VERSION_RECORD, value });", 'void value;'),
  ),
  bug(
    'finalized-with-old-member',
    'an upgrade is finalized although a member runs the release',
    edit(UPGRADE, 'const unready = whoIsUnready(turn, surveys);', 'const unready = undefined;'),
  ),
].map((each) => under('upgrades', each));
