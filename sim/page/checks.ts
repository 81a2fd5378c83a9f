/** What a simulated run has checked, and what became of the user's requests in it. */

import type { ManualRequest } from '../scenario/intervention.js';
import { atMost, oneLine } from '../story/rows.js';
import { byHandOf } from '../system/by-hand.js';
import type { AnySystem } from '../system/system.js';
import { BARE, briefEffect } from '../trace/brief-words.js';
import { lastLine, stateAt } from '../trace/timeline.js';
import { clip } from './details.js';
import type { AskRow, Checks } from './protocol.js';
import type { RunRecord } from './run.js';

const MAX_ASKS = 50;
const MAX_NAMES = 30;

/** Undefined until the run has ended, and for a failure, which has its report. */
export function checksOf(record: RunRecord, system: AnySystem): Checks | undefined {
  const { report, timeline } = record;
  if (report === undefined || report.failure !== undefined) return undefined;
  const { operations, answered, judged = {}, checked = {} } = report;
  const counted = Object.entries(judged).map(([name, count]) => [name, count > 0] as const);
  const all = [...new Map([...counted, ...Object.entries(checked)])];
  const names = (wanted: boolean): readonly string[] =>
    atMost(
      all.flatMap(([name, hadInput]) => (hadInput === wanted ? oneLine(name) : [])),
      MAX_NAMES,
      'checks',
    );
  const { scenario } = timeline.trace.header;
  const states = timeline.nodes.flatMap((node) => stateAt(timeline, node, lastLine(timeline)) ?? []);
  // Only after a valid run do the nodes agree on what they have applied.
  const tookEffect = report.verdict === 'valid' ? byHandOf(system)?.tookEffect : undefined;
  const asks = asksOf(record);
  return {
    checked: names(true),
    idle: names(false),
    operations,
    answered,
    asks: asks.slice(-MAX_ASKS).map((ask) => ({
      ...askRow(record, ask, Infinity),
      // The nodes know that a request took effect, but not by which attempt.
      tookEffect:
        asks.findLast(({ id }) => id === ask.id) === ask ? tookEffect?.(ask, states, scenario) : undefined,
    })),
    earlier: Math.max(0, asks.length - MAX_ASKS),
  };
}

export function asksOf({ timeline }: RunRecord): readonly ManualRequest[] {
  return (timeline.trace.header.scenario.interventions ?? []).filter((one) => one.type === 'Ask');
}

/** A request with the answer that its client has got by `atUs`. */
export function askRow({ timeline, answers }: RunRecord, ask: ManualRequest, atUs: number): AskRow {
  const heard = answers.find((one) => one.ask === ask && one.atUs <= atUs);
  const reply = { type: 'Reply', token: 0, answer: heard?.answer } as const;
  return { ...ask, answer: heard && clip(briefEffect(timeline.subject, reply, BARE)) };
}
