/**
 * The branches of a run in the browser viewer. Each branch is the opened scenario plus a list of the user's actions. An action
 * that would change what the user has already seen starts a new branch.
 */

import type { Shape } from '../scenario/shape.js';
import { ACTIONS_SHAPE, effectiveUs, isHandAction, withAction, type Action } from './actions.js';
import { handRun } from './hand-run.js';
import type { Opened } from './open-file.js';
import { requireScenario, requireShape } from './problems.js';
import type { Probability } from './protocol.js';
import type { Run } from './run.js';
import { simulatedRun } from './simulated-run.js';

export const MAX_BRANCHES = 12;
const NAMES = Array.from({ length: MAX_BRANCHES }, (_, i) => String.fromCharCode(65 + i));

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
  const name = NAMES.find((free) => all.every((branch) => branch.name !== free));
  if (name === undefined) throw new Error(`The page keeps up to ${MAX_BRANCHES} branches. Remove one first.`);
  const branch = branchOf(branches, name, actions);
  Object.assign(branches, { all: [...all, branch], shown: branch, compared: shown });
}

export function replace(branches: Branches, actions: unknown): void {
  const { all, shown } = branches;
  const branch = branchOf(branches, shown.name, actions);
  Object.assign(branches, { all: all.map((one) => (one === shown ? branch : one)), shown: branch });
}

interface LinkedBranches {
  readonly shown: string;
  readonly compared?: string;
  readonly others: readonly Pick<Branch, 'name' | 'actions'>[];
}

const about = 'Copy the whole link.';
const NAME_SHAPE: Shape = { type: 'choice', about, of: NAMES };
const LINKED_SHAPE: Shape = {
  type: 'record',
  about,
  optional: ['compared'],
  fields: {
    shown: NAME_SHAPE,
    compared: NAME_SHAPE,
    others: {
      type: 'list',
      about,
      most: MAX_BRANCHES - 1,
      of: { type: 'record', about, fields: { name: NAME_SHAPE, actions: ACTIONS_SHAPE } },
    },
  },
};

/** Replaces the first branch of a run that was just opened by those of a link. @param actions of the shown one. */
export function restore(branches: Branches, actions: unknown, linked: unknown): void {
  requireShape(LINKED_SHAPE, linked, 'branches');
  const { shown, compared, others } = linked as LinkedBranches;
  const given = new Map<string, unknown>(others.map((other) => [other.name, other.actions])).set(
    shown,
    actions,
  );
  const all = NAMES.filter((name) => given.has(name)).map((name) => {
    const own = given.get(name) ?? [];
    // The opened run may be a trace, which a new simulation need not equal.
    const isOpened = name === branches.shown.name && Array.isArray(own) && own.length === 0;
    return isOpened ? branches.shown : branchOf(branches, name, own);
  });
  const named = (wanted?: string): Branch | undefined => all.find(({ name }) => name === wanted);
  Object.assign(branches, { all, shown: named(shown), compared: named(compared) });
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
