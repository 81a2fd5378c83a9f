/**
 * Finds an entry, a field or a scan whose cost keeps growing in a run. It measures some commands and reads again, after a quarter,
 * a half and all of the run. A cost that follows the number of commands doubles each time, and one with a bound stops growing.
 */

import { readValue } from '../../core/data/tagged-json.js';
import { runCommand, runRead } from '../../core/replicated/code.js';
import { bytesOf, type OpenState } from '../../core/replicated/contents.js';
import { warningOfCost, type Cost, type CostKind, type Meter } from '../../core/replicated/costs.js';
import { finding, type Finding } from '../system/findings/finding.js';
import { failureBy } from '../world/state.js';
import type { TestedCode } from './definition.js';
import { drawnReads, drawRead } from './draw.js';
import { plainState, withoutClocks, type AppliedCommand } from './model.js';

/** The commands before each of the three points, and the inputs of each read. */
const MEASURED_COMMANDS = 48;
const MEASURED_INPUTS = 4;
/** A shorter run cannot tell growth from a start. */
const LEAST_COMMANDS = 16 * MEASURED_COMMANDS;
/** A smaller cost at the end of the run gets no warning. */
const LEAST: Readonly<Record<CostKind, number>> = { entry: 1_024, field: 1_024, scan: 64 };

type Costs = ReadonlyMap<string, Cost & { readonly place: string }>;

/** @param calls the commands of a run that this version has applied. */
export function findingsOfGrowth(code: TestedCode, calls: readonly AppliedCommand[]): readonly Finding[] {
  const last = calls.at(-1);
  if (last === undefined || calls.length < LEAST_COMMANDS || bytesOf(last.after) < LEAST.entry) return [];
  const [early, middle, late] = [2, 1, 0].map((halvings) => {
    const end = calls.length >>> halvings;
    return measure(code, calls.slice(end - MEASURED_COMMANDS, end));
  }) as [Costs, Costs, Costs];
  const grows = (before: Cost | undefined, after: Cost | undefined): boolean =>
    before !== undefined && after !== undefined && 2 * after.amount >= 3 * before.amount;
  return [...late]
    .filter(([, { kind, amount }]) => amount >= LEAST[kind])
    .filter(([key, cost]) => grows(early.get(key), middle.get(key)) && grows(middle.get(key), cost))
    .map(([, cost]) => finding('a cost keeps growing', warningOfCost(cost, cost.place, 'keeps growing')));
}

/** The highest cost of each kind and field. */
function measure(tested: TestedCode, calls: readonly AppliedCommand[]): Costs {
  const highest = new Map<string, Cost & { readonly place: string }>();
  const meter: Meter = {
    leastFieldBytes: 0,
    wants: (kind, name, amount) => amount > (highest.get(`${kind} ${name}`)?.amount ?? 0),
    note: (cost, place) => void highest.set(`${cost.kind} ${cost.name}`, { ...cost, place }),
  };
  const code = { ...withoutClocks(tested), meter };
  for (const { before, command, clientVersion: version, ends, now, caller, leader } of calls) {
    const limits = { maxBytes: code.maxBytes, isForDebugger: false };
    runCommand(code, before, readValue(command), {
      ...limits,
      now,
      caller,
      leader,
      version,
      isOwn: ends !== undefined,
    });
  }
  const { after, now } = calls.at(-1) as AppliedCommand;
  const open = (): OpenState => plainState(after);
  for (const name of drawnReads(code.definition))
    for (let seed = 0; seed < MEASURED_INPUTS; seed += 1)
      // If a generator throws, the clients of a run report that.
      failureBy(() => {
        runRead(code, after, name, drawRead(code.definition, name, open, seed).input, { now }, false);
      }, 0);
  return highest;
}
