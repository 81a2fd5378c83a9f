/** The administrative requests that are under way on a node. */

import { update } from '../../collections/update.js';
import { monotonicMs } from '../../machine/units.js';
import type { AdminAnswer, AdminRefusal } from '../../messages/admin.js';
import { reply, sendAtOnce } from '../outbox.js';
import type { Turn } from '../turn.js';
import { rosterOf } from '../views.js';
import { maintainAt } from './groups-to-reconcile.js';
import type { AdminStage, AdminTask, MembershipActor } from './state.js';

/** The name of a request between nodes. It is unique across all restarts of this node. */
export function nameOf({ incarnation }: Turn, { number }: AdminTask): string {
  return `${number}:${incarnation}`;
}

export function taskNamed(turn: Turn, own: MembershipActor, name: string): AdminTask | undefined {
  return own.state.tasks.find((task) => nameOf(turn, task) === name);
}

export function taskNumbered({ state }: MembershipActor, number: number): AdminTask | undefined {
  return state.tasks.find((task) => task.number === number);
}

/** A number for a request, a survey or a write of the roster. It is unique since this node's start. */
export function takeNumber(own: MembershipActor): number {
  const number = own.state.nextTask;
  own.state = { ...own.state, nextTask: number + 1 };
  return number;
}

/** Saves the stage of an administrative request, and schedules its next check within a heartbeat interval. */
export function keep(turn: Turn, own: MembershipActor, task: AdminTask, stage: AdminStage): void {
  saveTask(own, { ...task, stage });
  const soon = turn.now.monotonic + turn.options.heartbeatIntervalMs;
  maintainAt(own, monotonicMs(Math.min(soon, task.deadline)));
}

export function saveTask(own: MembershipActor, changed: AdminTask): void {
  own.state = update(own.state, (draft) => {
    const at = draft.tasks.findIndex(({ number }) => number === changed.number);
    const tasks: AdminTask[] = draft.tasks;
    if (at < 0) tasks.push(changed);
    else tasks[at] = changed;
  });
}

export function dropTask(own: MembershipActor, { number }: AdminTask): void {
  own.state = update(own.state, (draft) => {
    draft.tasks = draft.tasks.filter((task) => task.number !== number);
  });
}

export function refusedAnswer(turn: Turn, refusal: AdminRefusal, reason: string): AdminAnswer {
  return { outcome: 'Refused', refusal, reason, version: rosterOf(turn).version };
}

/** Whether an earlier attempt may have made the change. */
export function mayBeDone({ wrote, isInDoubt }: AdminTask): boolean {
  return wrote || isInDoubt === true;
}

export function finish(turn: Turn, own: MembershipActor, task: AdminTask, last: AdminAnswer): void {
  // `Unavailable` guarantees that nothing was changed. So answer `Unknown` if an earlier attempt may have made the change.
  const given: AdminAnswer =
    last.outcome === 'Unavailable' && mayBeDone(task)
      ? {
          ...last,
          outcome: 'Unknown',
          reason: `an earlier attempt may have done it; the last one failed: ${last.reason}`,
        }
      : last;
  dropTask(own, task);
  const { origin } = task;
  if (origin.type === 'Client') reply(turn, origin.token, given);
  else sendAtOnce(turn, origin.node, { type: 'AdminForwarded', id: origin.id, answer: given });
}
