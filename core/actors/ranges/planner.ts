/** Chooses the next split or merge, and writes it into the partition map. Commands take priority over automatic moves. */

import { mapDelete, mapSet } from '../../collections/ordered-map.js';
import { groupId } from '../../machine/units.js';
import type { ClientAnswer, Operation } from '../../operations/command.js';
import { describeSpan, type KeySpan } from '../../keys/key-span.js';
import type { MapHead, RangeDescriptor, RangeMove } from '../../placement/map-records.js';
import {
  changeOf,
  partitionsOf,
  rangeAfter,
  rangeAt,
  rangesOf,
  type PartitionMap,
} from '../../placement/partition-map.js';
import { keySpaceOf } from '../../keys/partition-of-key.js';
import type { Turn } from '../turn.js';
import { replicasForNew } from '../cluster-load.js';
import { mapOf } from '../views.js';
import { afterAnswer, ask, inMs, mayAsk, wakeAt } from './asking.js';
import { changeCommand, commandOf, finish, type Result } from './commands.js';
import { planned } from './map-changes.js';
import { advancePass, nameOfRange, rangeMeasured } from './pass.js';
import { advanceRetiring, retiringMeasured } from './retiring.js';
import type { Lead, Plan, Planner, Ranges, SplitPlan } from './state.js';

export function advancePlanner(
  turn: Turn,
  own: Ranges,
  { planner: known }: Lead,
  map: PartitionMap,
  head: MapHead,
): Planner {
  if (head.move !== undefined) return { ...known, plan: undefined, moving: head.move };
  const planner = known.moving === undefined ? known : settling(turn, known, known.moving, head);
  if (head.version === 0 && own.commands.length === 0) return planner;
  if (!mayAsk(turn, own, planner)) return planner;
  const plan = isValid(own, map, planner.plan)
    ? planner.plan
    : (forUnregistering(map, head) ?? forCommand(turn, own, map));
  const idle = { ...planner, plan: undefined };
  if (plan !== undefined) return propose(turn, own, idle, plan, map, head);
  const [keySpace, ...unregistering] = head.unregistering;
  if (keySpace !== undefined) {
    const change = { head: { unregistering }, removedRanges: rangesOf(map, keySpace) };
    return { ...idle, ...ask(turn, own, changeOf(map, change)) };
  }
  const retiring = advanceRetiring(turn, own, idle, head);
  return retiring.ask === undefined ? advancePass(turn, own, retiring, map) : retiring;
}

/** After a split or merge has ended or was undone, exempts its ranges from automatic moves for `rangeSplitSettleWindowMs`. */
function settling(
  turn: Turn,
  planner: Planner,
  { span: { keySpace }, source, target }: RangeMove,
  { retiring }: MapHead,
): Planner {
  const note = { settledAt: inMs(turn, turn.options.rangeSplitSettleWindowMs) };
  let { notes } = planner;
  for (const partition of [source, target]) {
    const name = nameOfRange({ keySpace, partition });
    notes = retiring.includes(partition) ? mapDelete(notes, name) : mapSet(notes, name, note);
  }
  return { ...planner, moving: undefined, notes };
}

/**
 * Whether a planned split or merge still applies: its ranges are unchanged, and the command that requested a split still waits.
 */
function isValid(own: Ranges, map: PartitionMap, plan: Plan | undefined): boolean {
  if (plan === undefined) return false;
  const isSame = ({ keySpace, start, generation, partition }: RangeDescriptor): boolean => {
    const now = rangeAt(map, keySpace, start);
    return now?.generation === generation && now.partition === partition;
  };
  if (plan.kind === 'merge') return isSame(plan.left) && isSame(plan.range);
  return isSame(plan.range) && (plan.token === undefined || commandOf(own, plan.token) !== undefined);
}

function forUnregistering(map: PartitionMap, { unregistering: [keySpace] }: MapHead): Plan | undefined {
  const left = keySpace === undefined ? undefined : rangeAt(map, keySpace, '');
  const range = left === undefined || left.end === '' ? undefined : rangeAfter(map, left);
  return left && range && { kind: 'merge', left, range, reason: `"${keySpace}" returns to hashing` };
}

function forCommand(turn: Turn, own: Ranges, map: PartitionMap): Plan | undefined {
  for (const pending of own.commands) {
    const { command, token, isCurrent } = pending;
    if (command.type !== 'SplitRange' || !isCurrent || !mayAsk(turn, own, pending)) continue;
    const { keySpace, splitKey } = command;
    const range = rangeAt(map, keySpace, splitKey);
    if (range === undefined) {
      finish(turn, own, token, {
        status: 'NoRange',
        reason: `the key space "${keySpace}" is not registered: register it first`,
      });
    } else if (keySpaceOf(splitKey) !== keySpace || splitKey === keySpace) {
      finish(turn, own, token, {
        status: 'InvalidSplitKey',
        reason: `a split key of "${keySpace}" begins with "${keySpace}/" and has no further "/"`,
      });
    } else if (range.start === splitKey) {
      finish(turn, own, token, {
        status: 'InvalidSplitKey',
        reason: `a range begins at "${splitKey}" already`,
      });
    } else
      return {
        kind: 'split',
        range,
        splitKey,
        least: 1,
        checked: 0,
        token,
        reason: 'an operator asked for it',
      };
  }
  return undefined;
}

function propose(
  turn: Turn,
  own: Ranges,
  planner: Planner,
  plan: Plan,
  map: PartitionMap,
  head: MapHead,
): Planner {
  if (plan.kind === 'split') {
    const refused = overLimit(turn, map, plan);
    if (refused !== undefined) {
      finish(turn, own, plan.token, refused);
      return { ...planner, ...pauseBriefly(turn, own) };
    }
    if (plan.checked < 2) {
      const request = { type: 'MeasureRange', group: plan.range.partition, span: halfOf(plan) } as const;
      return { ...planner, plan, ...ask(turn, own, request) };
    }
    const move = { number: head.version + 1, target: groupId(head.nextPartition) };
    changeCommand(own, plan.token, { wrote: true, move });
  }
  const request = changeOf(
    map,
    planned(head, plan, () => replicasForNew(turn, plan.range.partition)),
  );
  return { ...planner, plan, ...ask(turn, own, request) };
}

/** Pauses the planner for a millisecond, so that it continues in the next turn. */
function pauseBriefly(turn: Turn, own: Ranges): Pick<Planner, 'pausedUntil'> {
  const pausedUntil = inMs(turn, 1);
  wakeAt(own, pausedUntil);
  return { pausedUntil };
}

function overLimit(
  { options }: Turn,
  map: PartitionMap,
  { range: { keySpace } }: SplitPlan,
): Result | undefined {
  const { maxPartitions, rangeMaxRangesPerKeySpace: maxRanges } = options;
  const reached = (what: string): Result => ({
    status: 'PartitionLimitReached',
    reason: `${what}: merge ranges, or raise the limit`,
  });
  if (maxPartitions > 0 && partitionsOf(map).length >= maxPartitions)
    return reached(
      `the cluster has ${partitionsOf(map).length} partitions, and maxPartitions is ${maxPartitions}`,
    );
  if (maxRanges > 0 && rangesOf(map, keySpace).length >= maxRanges)
    return reached(
      `"${keySpace}" has ${rangesOf(map, keySpace).length} ranges, and rangeMaxRangesPerKeySpace is ${maxRanges}`,
    );
  return undefined;
}

/** The half of a planned split whose number of keys is to be checked next. */
function halfOf({ range: { keySpace, start, end }, splitKey, checked }: SplitPlan): KeySpan {
  return checked === 0 ? { keySpace, start, end: splitKey } : { keySpace, start: splitKey, end };
}

export function plannerAnswered(
  turn: Turn,
  own: Ranges,
  lead: Lead,
  operation: Operation,
  answer: ClientAnswer,
): Planner {
  const planner = { ...lead.planner, ...afterAnswer(turn, answer) };
  if (operation.type !== 'MeasureRange') return planner;
  const measured = answer.family === 'range' ? answer : undefined;
  const { plan } = planner;
  if (plan?.kind !== 'split') {
    const map = mapOf(turn);
    return (
      retiringMeasured(turn, own, planner, operation.group, measured?.size, map) ??
      rangeMeasured(turn, own, { ...lead, planner }, operation, measured, map)
    );
  }
  // The partition did not answer. Retry if an operator asked for the split; drop an automatic split.
  if (measured?.size === undefined)
    return plan.token === undefined ? { ...planner, plan: undefined } : planner;
  if (measured.size.keys >= plan.least) return { ...planner, plan: { ...plan, checked: plan.checked + 1 } };
  const { otherKey } = plan;
  if (otherKey !== undefined)
    return { ...planner, plan: { ...plan, splitKey: otherKey, otherKey: undefined, checked: 0 } };
  const reason = `the half ${describeSpan(operation.span)} would have no keys: choose a split key between two keys`;
  finish(turn, own, plan.token, { status: 'BelowMinRangeSize', reason });
  return { ...planner, plan: undefined };
}
