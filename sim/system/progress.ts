/** The check of `assumes.majorityProgresses`: after the faults, some request must succeed. */

import type { Operation } from '../check/linearizability/history.js';
import type { Assumptions } from '../faults/assumptions.js';
import { demandsLaws } from '../faults/lasting-storms.js';
import type { Clients } from '../workload/load.js';
import type { Workload } from '../workload/workload.js';
import { AUTHORED, callAuthored, inWords } from '../world/authored.js';
import { healedNodes, PropertyBroken, type World } from '../world/state.js';

export const PROGRESS = 'progress while a minority is down';

export interface ProgressCheck {
  /** Whether progress is due, and no final request has shown it so far. */
  isLacking(): boolean;
  /** Whether the run has demanded progress while some nodes were faulty. */
  isChecked(): boolean;
  /** Empty unless the last call of `isLacking` gave true. */
  describe(): string;
}

export function checkProgress<Settings, S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  assumes: Assumptions,
  workload: Workload<Settings, Q, A>,
  clientsOf: () => Clients<unknown, A> | undefined,
): ProgressCheck {
  let [isLacking, isChecked] = [false, false];
  const { nodes } = world;
  const faulty = (): typeof nodes => nodes.filter((node) => !healedNodes(world).includes(node));
  const answered = (): readonly Operation<unknown, A>[] => {
    const { history = [], roundFrom = Infinity } = clientsOf() ?? {};
    return history.slice(roundFrom).filter(({ answeredAt }) => answeredAt !== undefined);
  };
  return {
    isLacking() {
      // A faulty node that still runs can disturb the others for ever, as in Raft without a pre-vote.
      const areQuiet =
        assumes.majorityAnswers === true ||
        (world.lasting !== undefined && (demandsLaws(assumes) || world.lasting.condition.type === 'down')) ||
        faulty().every(({ refuses }) => refuses !== undefined);
      const isDue = areQuiet && 2 * faulty().length < nodes.length;
      isChecked ||= isDue && faulty().length > 0;
      return (isLacking = isDue && !answered().some((each) => isProgress(workload, each)));
    },
    isChecked: () => isChecked,
    describe() {
      if (!isLacking) return '';
      const [gone, last] = [faulty().map(({ id }) => id), answered().at(-1)];
      const who =
        gone.length === 0 ? 'all nodes work, but make' : `the majority without node ${gone.join(', ')} makes`;
      return `${who} no progress. ${last ? `The last answer is ${inWords(last.output)}` : 'No request gets a final answer'}`;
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
