/** The part of the space-time diagram around one event. */

import { describeLine } from './details.js';
import { mayArrive } from './not-known.js';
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
  const add = (sent: number | undefined, to: number, received: number | undefined, isLost = false): void => {
    const line = trace.lines[(sent ?? 0) - 1];
    if (line !== undefined && arrows.size < MAX_ARROWS)
      arrows.set(`${sent} ${to} ${received}`, {
        from: line.node,
        to,
        sent: line.n,
        received,
        isLost,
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
    add(
      message.n,
      message.to,
      message.receipts[0],
      message.receipts.length === 0 && !mayArrive(record, message),
    );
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
