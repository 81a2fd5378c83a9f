/** The part of the space-time diagram around one event. */

import type { TraceLine } from '../trace/record.js';
import { describeLine } from './details.js';
import type { Diagram } from './protocol.js';
import { countWhile, type RunRecord } from './run.js';

const BEFORE = 48;
const AFTER = 12;
const MAX_ARROWS = 200;

export function diagramAround(record: RunRecord, n: number, group: number): Diagram {
  const { timeline, causes } = record;
  const { trace, moments, subject } = timeline;
  const skipped = Math.max(0, Math.min(n + AFTER, trace.lines.length) - BEFORE - AFTER);
  const lines = trace.lines.slice(skipped, skipped + BEFORE + AFTER);
  const arrows = new Map<string, Diagram['arrows'][number]>();
  const add = (sent: number | undefined, to: number, received: number | undefined): void => {
    const line = trace.lines[(sent ?? 0) - 1];
    if (line !== undefined && arrows.size < MAX_ARROWS)
      arrows.set(`${sent} ${to} ${received}`, {
        from: line.node,
        to,
        sent: line.n,
        received,
        isLost: received === undefined && !mayArrive(record, line, to),
      });
  };
  for (const line of lines) {
    const known = causes.ofEvents[line.n - 1];
    for (const cause of known ?? []) if (cause.type === 'Sent') add(cause.n, line.node, line.n);
    // If the replay has not reached this line yet, take the sender of each message from the `sent` field in the trace.
    if (known !== undefined || !('turn' in line)) continue;
    for (const event of line.turn.events) if ('message' in event) add(event.sent, line.node, line.n);
  }
  const upTo = (last: number): number => countWhile(causes.sent, (message) => message.n <= last);
  for (const message of causes.sent.slice(upTo(skipped), upTo(skipped + lines.length)))
    add(message.n, message.to, message.receipts[0]);
  return {
    arrows: [...arrows.values()],
    events: lines.map((line) => {
      const after = moments[line.n - 1]?.after;
      const turn = after !== undefined && subject.leads(after, group, line.node) ? 'lead' : 'turn';
      return {
        n: line.n,
        node: line.node,
        text: describeLine(subject, line),
        type: 'crash' in line ? 'crash' : 'start' in line ? 'start' : turn,
      };
    }),
  };
}

/** Whether a message of this line could still be on its way where the known part of the run ends. */
export function mayArrive(
  { timeline, causes, endUs, waiting }: RunRecord,
  line: TraceLine,
  to: number,
): boolean {
  if (waiting !== undefined)
    return waiting.some((one) => one.from === line.node && one.to === to && one.sent.sentUs === line.at);
  const { lines, header } = timeline.trace;
  const { network, disk, host } = header.scenario;
  const knownUs = lines[causes.ofEvents.length]?.at ?? endUs;
  // A message may wait for the running sync, and then for its own.
  return knownUs - line.at <= network.maxDelayUs + 2 * (disk.maxSyncUs + host.turnUs);
}
