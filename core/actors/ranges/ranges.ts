/**
 * The ranges actor: it registers key spaces, and on the leader of the meta partition it splits and merges their ranges.
 *
 * After every message it looks at the partition map and does what is next. So a new leader continues wherever the old one has stopped.
 */

import { emptyOrderedMap } from '../../collections/ordered-map.js';
import type { AskerAnswer } from '../../messages/asking.js';
import { META_GROUP } from '../../placement/roster.js';
import type { ToRanges } from '../../messages/to-ranges.js';
import { headOf } from '../../placement/partition-map.js';
import type { Turn } from '../turn.js';
import { groupView, leadsMeta, mapOf } from '../views.js';
import { inMs } from './asking.js';
import { advanceCommands, commandAnswered, requested } from './commands.js';
import { advanceMover, moverAnswered } from './mover.js';
import { advancePlanner, plannerAnswered } from './planner.js';
import { count, type Lead, type Ranges } from './state.js';
import { RangeCode } from '../../operations/range-command.js';

export function receive(turn: Turn, own: Ranges, message: ToRanges): void {
  if (message.type === 'RangesRequested') requested(turn, own, message.token, message.command);
  if (!turn.options.meta) return;
  own.lead = leadOf(turn, own.lead);
  if (message.type === 'Answered') answered(turn, own, message);
  own.wakeAt = undefined;
  advanceCommands(turn, own);
  if (own.lead === undefined) return;
  const map = mapOf(turn);
  const head = headOf(map);
  const mover = advanceMover(turn, own, own.lead.mover, map, head);
  own.lead = { ...own.lead, mover, planner: advancePlanner(turn, own, own.lead, map, head) };
}

function leadOf(turn: Turn, known: Lead | undefined): Lead | undefined {
  if (turn.isMuted || !leadsMeta(turn)) return undefined;
  const { term } = groupView(turn, META_GROUP).raft;
  if (known?.term === term) return known;
  const { rangeCollectionIntervalMs, rangeSplitLoadPollIntervalMs } = turn.options;
  const planner = {
    sizesAt: inMs(turn, rangeCollectionIntervalMs),
    loadsAt: inMs(turn, rangeSplitLoadPollIntervalMs),
    notes: emptyOrderedMap<never>(),
    retiring: [],
  };
  return { term, since: turn.now.monotonic, mover: undefined, planner };
}

function answered(turn: Turn, own: Ranges, { asker, operation, answer }: AskerAnswer): void {
  if (asker.type !== 'Ranges') return;
  const { lead } = own;
  if (lead?.mover?.ask === asker.number && answer.code === RangeCode.done) {
    const { step, kind } = lead.mover;
    if (step.type === 'CutOver') count(own, kind === 'split' ? 'splits' : 'merges');
    if (step.type === 'Undo') count(own, 'undone');
  }
  if (lead?.mover?.ask === asker.number)
    own.lead = { ...lead, mover: moverAnswered(turn, lead.mover, answer) };
  else if (lead?.planner.ask === asker.number)
    own.lead = { ...lead, planner: plannerAnswered(turn, own, lead, operation, answer) };
  else commandAnswered(turn, own, asker.number, operation, answer);
}
