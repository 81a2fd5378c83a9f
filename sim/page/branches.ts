/**
 * The branches of a run in the browser viewer. Each branch is the opened scenario plus a list of the user's actions. An action
 * that would change what the user has already seen starts a new branch.
 */

import { ACTIONS_SHAPE, effectiveUs, isHandAction, withAction, type Action } from './actions.js';
import { handRun } from './hand-run.js';
import type { Opened } from './open-file.js';
import { requireScenario, requireShape } from './problems.js';
import type { Probability } from './protocol.js';
import type { Run } from './run.js';
import { simulatedRun } from './simulated-run.js';

export const MAX_BRANCHES = 12;

export interface Branches {
  readonly opened: Opened;
  /** Whether runs are simulated only as far as the user has looked. */
  readonly isOpenEnded: boolean;
  all: readonly Branch[];
  shown: Branch;
  compared: Branch | undefined;
}

export interface Branch {
  readonly name: string;
  readonly actions: readonly Action[];
  readonly run: Run;
  /** The latest virtual time of this branch that the page has shown. */
  seenUs: number;
  probability?: Probability | undefined;
  /** The estimate of the probability of failure, while it is being computed. */
  search?: Generator<void, unknown> | undefined;
}

export function createBranches(opened: Opened, isOpenEnded: boolean): Branches {
  const shown = {
    name: 'A',
    actions: [],
    run: opened.run,
    seenUs: isOpenEnded ? 0 : Infinity,
    probability: opened.probability,
  };
  return { opened, isOpenEnded, all: [shown], shown, compared: undefined };
}

/**
 * Applies an action to the shown branch. An action at a time that was already shown starts a new branch, without the later
 * actions. Losing a message or skipping a step starts a new branch with the later actions, so that it is the only difference.
 */
export function act(branches: Branches, action: Action): void {
  const { actions, seenUs } = branches.shown;
  const isRemoval = action.type === 'Lose' || action.type === 'Skip';
  const kept = isRemoval ? actions : actionsUpTo(actions, action.atUs);
  const isPast = isRemoval || action.atUs < seenUs || kept.length < actions.length;
  (isPast ? fork : replace)(branches, [...kept, action]);
}

/** Whether the last action can be undone, which is so if it continued manual stepping. */
export function canUndo({ actions }: Branch): boolean {
  return isHandAction(actions.at(-2)) && !['ByHand', 'Skip'].includes(actions.at(-1)?.type ?? '');
}

export function actionsUpTo(actions: readonly Action[], atUs: number): readonly Action[] {
  return actions.filter((action) => effectiveUs(action) <= atUs);
}

/** Creates a branch with these actions and shows it, compared with the branch that was shown before. */
export function fork(branches: Branches, actions: unknown): void {
  const { all, shown } = branches;
  const names = Array.from({ length: MAX_BRANCHES }, (_, i) => String.fromCharCode(65 + i));
  const name = names.find((free) => all.every((branch) => branch.name !== free));
  if (name === undefined) throw new Error(`The page keeps up to ${MAX_BRANCHES} branches. Remove one first.`);
  const branch = branchOf(branches, name, actions);
  Object.assign(branches, { all: [...all, branch], shown: branch, compared: shown });
}

export function replace(branches: Branches, actions: unknown): void {
  const { all, shown } = branches;
  const branch = branchOf(branches, shown.name, actions);
  Object.assign(branches, { all: all.map((one) => (one === shown ? branch : one)), shown: branch });
}

export function choose(branches: Branches, how: 'Switch' | 'Compare' | 'Remove', name: string): void {
  const { all, shown, compared } = branches;
  const branch = all.find((one) => one.name === name);
  if (how === 'Compare') branches.compared = branch;
  else if (how === 'Switch')
    Object.assign(branches, { shown: branch ?? shown, compared: compared === branch ? shown : compared });
  else if (all.length > 1) {
    const rest = all.filter((one) => one !== branch);
    Object.assign(branches, {
      all: rest,
      shown: shown === branch ? (compared ?? rest[0]) : shown,
      compared: undefined,
    });
  }
}

function branchOf({ opened: { origin }, isOpenEnded }: Branches, name: string, given: unknown): Branch {
  if (origin === undefined) throw new Error('The simulator did not make this run, so it cannot be changed.');
  requireShape(ACTIONS_SHAPE, given, 'actions');
  const actions = given as readonly Action[];
  const { system } = origin;
  const changed = actions.reduce((before, action) => withAction(before, action, system), origin.scenario);
  const scenario = requireScenario(changed, system);
  if (isHandAction(actions.at(-1))) {
    const own = actions.slice(
      Math.max(
        0,
        actions.findLastIndex(({ type }) => type === 'ByHand'),
      ),
    );
    const dropped = new Set(own.flatMap((action) => (action.type === 'Drop' ? action.message : [])));
    return { name, actions, run: handRun(system, scenario, dropped), seenUs: 0 };
  }
  const toEnd =
    !isOpenEnded || scenario.schedule !== undefined || actions.some(({ type }) => type === 'Finish');
  return { name, actions, run: simulatedRun(system, scenario, toEnd), seenUs: 0 };
}
