/**
 * Marks for ephemeral writes (`operations/mark.ts`). Their retry records are not in the log, but a mark is a log index all the
 * same. So the leader notes which index it had applied when it executed marked writes, and refuses the marks up to that index once
 * it forgets one of them. It has no records of earlier leaders, so it refuses the marks from before its term too.
 *
 * A fresh mark needs a later index. So the leader appends an empty entry if its log stands still during many ephemeral writes.
 */

import { EMPTY_LIST } from '../collections/list.js';
import { logIndex, type LogIndex } from '../machine/units.js';
import type { Ephemeral, LeaderActor, MarkedRun } from './leader-state.js';
import { send, type Turn } from './turn.js';

/** With fewer runs, a mark is refused well before its records are gone. With more, the log gets more empty entries. */
const RUNS_PER_WINDOW = 4;

/** The lowest mark since which the leader has the records of all marked writes, if the changes up to `forgotten` have none. */
export function leastMark(
  { group }: LeaderActor,
  { marked = EMPTY_LIST }: Ephemeral,
  forgotten: number,
): LogIndex {
  const lost = marked.findLast(({ first }) => first <= forgotten);
  return logIndex(Math.max(group.raft.termStart, (lost?.applied ?? 0) + 1));
}

/** The runs after a marked write, which is the ephemeral change with the number `change`. Of the forgotten runs only the newest stays. */
export function withMarkedWrite(
  turn: Turn,
  own: LeaderActor,
  ephemeral: Ephemeral,
  change: LogIndex,
): readonly MarkedRun[] {
  const { state, marked = EMPTY_LIST } = ephemeral;
  const { applied } = own.group.partition;
  const last = marked.at(-1);
  if (last !== undefined && change - last.first < turn.options.retryWindow / RUNS_PER_WINDOW)
    return last.applied === applied ? marked : marked.with(-1, { first: last.first, applied });
  if (last !== undefined) advanceLog(turn, own, logIndex(last.applied + 1));
  const kept = marked.findLastIndex(({ first }) => first <= state.retries.forgotten);
  return [...marked.slice(Math.max(0, kept)), { first: change, applied }];
}

/** Makes sure that the log reaches an index. */
export function advanceLog(turn: Turn, own: LeaderActor, index: LogIndex): void {
  const { group, log } = own.group.raft;
  if (log.lastIndex < index) send(turn, { to: 'consensus', type: 'AdvanceLog', group, index });
}
