/** Mistakes in the simulation of a machine with several groups. Each is listed under the test that finds it. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

const PROGRESS = 'sim/system/progress.ts';
const LASTING = 'sim/faults/lasting.ts';
const OPERATOR = 'sim/workload/ready/operator.ts';

export const GROUPS: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/system/groups.test.ts': [
    bug(
      'calm-ignores-groups',
      'the calm heals a majority of all nodes',
      edit('sim/faults/calm.ts', 'world.groups ?? ', ''),
    ),
    bug(
      'max-down-of-all-groups',
      '`maxDown` counts the nodes of all groups together',
      edit('sim/faults/assumptions.ts', 'groupsOf({ groups }, nodes).map', 'groupsOf({}, nodes).map'),
    ),
    bug(
      'leader-of-any-group',
      'a fault hits the leader of another group',
      edit('sim/faults/inject.ts', 'isInGroup(world.groups,', 'isInGroup(undefined,'),
    ),
    bug(
      'group-loses-its-disks',
      'a majority of one group loses its disks',
      edit('sim/system/storms.ts', 'dense, groups', 'dense, undefined'),
    ),
    bug(
      'chain-ignores-groups',
      'a chain cuts off a minority of all nodes',
      edit('sim/faults/chain.ts', 'ignoresRoles ? undefined : world.groups', 'undefined'),
    ),
    bug(
      'lasting-hits-first-group',
      'a lasting fault always hits the first group',
      edit(LASTING, 'possible.length === 0', 'true'),
    ),
    bug(
      'lasting-hits-small-group',
      'a lasting fault takes the majority of a small group',
      edit('sim/faults/node-groups.ts', 'isWithin(groups, [node], minorityOf)', 'node > 0'),
    ),
    bug(
      'leaders-of-all-groups',
      'a new leader counts for every group',
      edit('sim/system/lasting-phase.ts', 'isInGroup(world.groups,', 'isInGroup(undefined,'),
    ),
    bug(
      'progress-of-any-group',
      'the progress of one group counts for all',
      edit(
        PROGRESS,
        'groups.length === 1 || group.includes(node)',
        'groups.length > 0 || group.includes(node)',
      ),
    ),
    bug(
      'empty-group-owes-progress',
      'a group that redirects all requests must make progress',
      edit(PROGRESS, 'latest.length === enough', 'latest.length > enough'),
    ),
    bug(
      'one-leader-answers-for-all',
      'the answer of one group is enough',
      edit('sim/workload/final-requests.ts', 'load.answeringGroups?.() ?? ', ''),
    ),
    bug(
      'one-log-for-all-groups',
      '`replicatedLog` compares the logs of different groups',
      edit('sim/system/cluster-watch.ts', '...(world.groups && { groups: world.groups }),', ''),
    ),
    bug(
      'operator-goes-on',
      "the operator's requests go on after the faults",
      edit(OPERATOR, 'isExtra === true', 'isExtra === undefined'),
    ),
    bug(
      'operator-is-progress',
      "an operator's request counts as progress",
      edit(
        OPERATOR,
        '!isOfOperator(input) && isProgress(answer, input)',
        'isProgress(answer, input as Input)',
      ),
    ),
  ],
};
