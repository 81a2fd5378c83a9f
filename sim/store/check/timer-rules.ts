/** The rules for the timer of a node: it wakes in time for everything that is due. */

import { linkAlarmAfter } from '../../../core/actors/links.js';
import { radixForEach } from '../../../core/collections/radix-array.js';
import type { NodeId } from '../../../core/machine/units.js';
import { MAIN_THREAD } from '../../../core/messages/thread-post.js';
import type { NodeEffect } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import { PropertyBroken } from '../../world/state.js';
import type { Changed, NodeRuleState, Run } from './node-rule-state.js';
import { checkAwake, checkQuestions } from './raft/liveness-rules.js';
import { pauseOf } from './raft/pause-rules.js';
import type { GroupLimits } from './raft/state-rules.js';
import { checkTransfer } from './raft/transfer-rules.js';
import type { ThreadTurn } from './thread-turn.js';

/** Checks the timers of a node after a turn. If its timer has just fired, all of its groups are checked. */
export function checkTimers(
  rules: NodeRuleState,
  node: NodeId,
  changed: readonly Changed[],
  after: NodeState,
  effects: readonly NodeEffect[],
  nowMs: number,
  timerFired: boolean,
  thread?: ThreadTurn,
): void {
  const { limits, runs } = rules;
  const run = runs.get(node) as Run;
  const own = thread?.thread ?? MAIN_THREAD;
  let alarmMs = timerFired ? undefined : run.alarmsMs[own];
  for (const effect of effects) if (effect.type === 'SetTimer') alarmMs = effect.at;
  run.alarmsMs[own] = alarmMs;
  if (after.halted) return;
  const ofNode = limits.get(node) as GroupLimits;
  for (const { known, group } of changed) {
    checkTransfer(known?.raft, group.raft, nowMs);
    checkQuestions(group.raft, nowMs, ofNode);
  }
  if (!timerFired) {
    for (const { id, group } of changed)
      if (thread?.has(id) !== false) checkAwake(group.raft, alarmMs, nowMs, ofNode);
    return;
  }
  radixForEach(after.groups, ({ raft }, id) => {
    if (thread?.has(id) !== false) checkAwake(raft, alarmMs, nowMs, ofNode);
  });
  const dueMs = linkAlarmAfter(pauseOf(after), after, ofNode.electionTimeoutMs);
  if (dueMs !== undefined && (alarmMs === undefined || alarmMs > dueMs)) {
    throw new PropertyBroken(
      'nobody oversleeps',
      `node ${node}: it must look after its sleeping groups at ${dueMs} ms, but wakes at ${alarmMs} ms`,
    );
  }
  radixForEach(after.requests, ({ requestId, retryAt }) => {
    if (retryAt > nowMs) return;
    throw new PropertyBroken(
      'nobody oversleeps',
      `node ${node}: request ${requestId} should have been tried again at ${retryAt} ms, it is ${nowMs} ms`,
    );
  });
}
