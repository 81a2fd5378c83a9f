/** The check of `assumes.majorityProgresses`: after the faults, some request must succeed in each group. */

import type { Operation } from '../check/linearizability/history.js';
import type { Assumptions } from '../faults/assumptions.js';
import { demandsLaws } from '../faults/lasting-storms.js';
import { groupsOf, hasMajorities, type Groups } from '../faults/node-groups.js';
import { roleOf } from '../scenario/roles.js';
import type { Clients } from '../workload/load.js';
import type { Workload } from '../workload/workload.js';
import { AUTHORED, callAuthored, inWords } from '../world/authored.js';
import { healedNodes, PropertyBroken, type World } from '../world/state.js';

export const PROGRESS = 'progress while a minority is down';

/**
 * A group may have nothing to serve, and redirect every request. It owes no progress once this many requests in a row, for each group
 * of the system, have ended elsewhere.
 */
const REQUESTS_ELSEWHERE = 12;

export interface ProgressCheck {
  /** Whether progress is due in a group of this node, and no final request has shown it so far. */
  isLacking(node: number): boolean;
  /** Whether the run has demanded progress while some nodes were faulty. */
  isChecked(): boolean;
  /** Empty unless the last call of `isLacking` found a group without progress. */
  describe(): string;
}

type Group = Groups[number];

/** @param servesClients whether a node of the group answers in a run without faults. */
export function checkProgress<Settings, S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  assumes: Assumptions,
  workload: Workload<Settings, Q, A>,
  clientsOf: () => Clients<unknown, A> | undefined,
  servesClients: (group: Group) => boolean,
): ProgressCheck {
  const { nodes } = world;
  const groups = groupsOf(assumes, nodes.length);
  let lacking: Groups = [];
  let isChecked = false;
  const faulty = (): typeof nodes => nodes.filter((node) => !healedNodes(world).includes(node));
  const round = (): readonly Operation<unknown, A>[] => {
    const { history = [], roundFrom = Infinity } = clientsOf() ?? {};
    return history.slice(roundFrom);
  };
  const endsIn = (group: Group, { node = 0 }: Operation<unknown, A>): boolean =>
    groups.length === 1 || group.includes(node);
  const answeredBy = (group: Group): readonly Operation<unknown, A>[] =>
    round().filter((each) => each.answeredAt !== undefined && endsIn(group, each));
  const isIdle = (group: Group): boolean => {
    const enough = REQUESTS_ELSEWHERE * groups.length;
    const latest = round().slice(-enough);
    return (latest.length === enough && !latest.some((each) => endsIn(group, each))) || !servesClients(group);
  };
  return {
    isLacking(node) {
      // A faulty node that still runs can disturb the others for ever, as in Raft without a pre-vote.
      const areQuiet =
        assumes.majorityAnswers === true ||
        (world.lasting !== undefined && (demandsLaws(assumes) || world.lasting.condition.type === 'down')) ||
        faulty().every(({ refuses }) => refuses !== undefined);
      const healed = healedNodes(world).map(({ id }) => id);
      const isDue = areQuiet && hasMajorities(groups, healed);
      isChecked ||= isDue && faulty().length > 0;
      const stuck = groups.filter(
        (group) => isDue && !answeredBy(group).some((each) => isProgress(workload, each)),
      );
      // Some group must make progress, even if all look idle.
      lacking = stuck.length === groups.length ? stuck : stuck.filter((group) => !isIdle(group));
      return lacking.some((group) => group.includes(node));
    },
    isChecked: () => isChecked,
    describe() {
      const group = lacking.find((each) => answeredBy(each).length > 0) ?? lacking[0];
      if (group === undefined) return '';
      const gone = faulty()
        .map(({ id }) => id)
        .filter((id) => group.includes(id));
      const last = answeredBy(group).at(-1);
      const role = assumes.groups === undefined ? roleOf(assumes.roles, group[0] ?? 0) : undefined;
      const name = role === undefined ? `group ${groups.indexOf(group) + 1}` : `the role ${role.name}`;
      const others = faulty().flatMap(({ id }) => (role === undefined || group.includes(id) ? [] : id));
      const without = others.length === 0 ? '' : `without node ${others.join(', ')}, `;
      const where = groups.length === 1 ? '' : `${without}in ${name} (nodes ${group.join(', ')}), `;
      const who =
        gone.length === 0 ? 'all nodes work, but make' : `the majority without node ${gone.join(', ')} makes`;
      return `${where}${who} no progress. ${last ? `The last answer is ${inWords(last.output)}` : 'No request gets a final answer'}`;
    },
  };
}

/** Whether the answer of an operation shows progress. @throws PropertyBroken if the author's function gives no boolean. */
export function isProgress<Settings, Q, A>(
  workload: Workload<Settings, Q, A>,
  { output, input }: Operation<unknown, unknown>,
): boolean {
  const result = callAuthored('clients.isProgress', () => workload.isProgress?.(output as A, input));
  if (typeof result === 'boolean') return result;
  throw new PropertyBroken(
    AUTHORED,
    `clients.isProgress gives ${inWords(result)}, but must give true or false`,
  );
}

export function problemWithProgress(
  { majorityProgresses }: Assumptions,
  clients: { readonly isProgress?: unknown } | undefined,
): string | undefined {
  if (majorityProgresses !== true || typeof clients?.isProgress === 'function') return undefined;
  return "assumes.majorityProgresses must know which answers count. Take a ready workload, or give the clients a function such as `isProgress: (answer) => answer !== 'busy'`.";
}
