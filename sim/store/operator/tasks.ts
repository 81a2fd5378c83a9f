/** The operator and the clients are generators, which yield whatever they wait for. */

import type { NodeId } from '../../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../../core/messages/admin.js';
import type { RunContext } from '../../system/system.js';
import { drawBelow, streamOf } from '../../world/chance.js';
import { ask } from '../../world/client-link.js';
import { callAt } from '../../world/state.js';
import type { NodeWorld } from '../replicas.js';
import type { KeyValueScenario } from '../settings.js';

/** Begins something, and calls `resume` once when it has ended. */
type Wait = (resume: (result?: unknown) => void) => void;

export type Task<Result = void> = Generator<Wait, Result, unknown>;

/** What one task uses of the run. */
export interface Surroundings {
  readonly world: NodeWorld;
  /** The election timeout. */
  readonly paceMs: number;
  readonly below: (bound: number) => number;
  readonly reach: RunContext['reach'];
}

const MS = 1_000;
/** A request without an answer after this number of election timeouts counts as lost. */
const PATIENCE = 2;

/** @param name selects the random draws. */
export function surroundingsOf(
  world: NodeWorld,
  { seed, settings }: KeyValueScenario,
  context: RunContext,
  name: string,
): Surroundings {
  const stream = streamOf(seed, 'operator', name);
  let draws = 0;
  return {
    world,
    paceMs: settings.node.electionTimeoutMs,
    below: (bound) => drawBelow(stream, bound, (draws += 1)),
    reach: (feature) => context.reach(feature),
  };
}

/** A task always goes on outside the step of a node. */
export function runTask(world: NodeWorld, task: Task, done: () => void): void {
  const resume = (result?: unknown): void =>
    callAt(world, world.nowUs, () => {
      const next = task.next(result);
      if (next.done === true) done();
      else next.value(resume);
    });
  resume();
}

export function* waitFor<Result>(begin: (resume: (result: Result) => void) => void): Task<Result> {
  return (yield begin) as Result;
}

export function pause({ world }: Surroundings, ms: number): Task {
  return waitFor((resume) => callAt(world, world.nowUs + Math.ceil(ms * MS), resume));
}

/** Sends one request. Returns undefined if no answer comes in time. */
export function askOnce(
  { world, paceMs }: Surroundings,
  node: NodeId,
  request: NodeRequest,
): Task<NodeAnswer | undefined> {
  return waitFor((resume) => {
    let isOver = false;
    const end = (answer?: NodeAnswer): void => {
      if (!isOver) resume(answer);
      isOver = true;
    };
    ask(world, node, request, end);
    callAt(world, world.nowUs + PATIENCE * paceMs * MS, end);
  });
}

/** Repeats an attempt until it gives neither undefined nor false. */
export function* insist<Result>(
  at: Surroundings,
  attempt: () => Task<Result | undefined | false>,
): Task<Result> {
  for (;;) {
    const result = yield* attempt();
    if (result !== undefined && result !== false) return result;
    yield* pause(at, at.paceMs / 2);
  }
}

export function oneOf<Choice>({ below }: Surroundings, choices: readonly Choice[]): Choice {
  return choices[below(choices.length)] as Choice;
}
