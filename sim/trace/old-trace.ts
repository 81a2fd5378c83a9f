/** Shows the recorded events of a trace that the current code no longer replays. */

import { nodeId } from '../../core/machine/units.js';
import { PropertyBroken } from '../world/state.js';
import type { AnyEffect, AnyEvent } from './any-machine.js';
import type { TraceLine } from './record.js';
import { createReplayer } from './replay.js';
import type { Moment, TraceSubject } from './subject.js';
import type { Timeline } from './timeline.js';

/**
 * Wraps a trace adapter for a trace that another version recorded. If this version cannot decode or handle an input, the replay
 * ends at that line, and the file can still be viewed.
 */
export function tolerantSubject<Subject extends TraceSubject>(subject: Subject): Subject {
  const tolerant: Pick<TraceSubject, 'bootOf' | 'turnOf' | 'machineOf'> = {
    bootOf: (line) => orStop(() => subject.bootOf(line)),
    turnOf: (line) => orStop(() => subject.turnOf(line)),
    machineOf(header, node, version) {
      const machine = subject.machineOf(header, node, version);
      return {
        ...machine,
        start: (boot) => orStop(() => machine.start(boot)),
        step: (state, turn) => orStop(() => machine.step(state, turn)),
      };
    },
  };
  return { ...subject, ...tolerant };
}

/** Adds the lines after the end of the replay. They have their recorded events, and no states. */
export function withRecordedEvents(timeline: Timeline): Timeline {
  const { trace, subject, nodes, parted } = timeline;
  if (parted === undefined) return timeline;
  const events = trace.lines.map((line) =>
    'turn' in line ? (orNothing(() => subject.turnOf(line).events) ?? []) : [],
  );
  const sends = receivedSends(trace.lines, events);
  const effects = subject.surround?.(() => confirmedEffects(timeline)) ?? confirmedEffects(timeline);
  const moments = trace.lines.map(
    (line, i): Moment =>
      timeline.moments[i] ?? {
        line,
        before: undefined,
        after: undefined,
        events: events[i] ?? [],
        effects: effects[i] ?? sends.get(line.n) ?? [],
      },
  );
  const linesOf = new Map<number, number[]>(nodes.map((node) => [node, []]));
  for (const { node, n } of trace.lines) linesOf.get(node)?.push(n);
  return { ...timeline, subject: { ...subject, ...subject.learn?.(moments) }, moments, linesOf };
}

/**
 * Recovers the effects of each trace line as data, because a trace stores them only as text. It replays the lines with the
 * current code, and keeps a line's effects only if their description equals the recorded text.
 */
function confirmedEffects({ subject, trace }: Timeline): readonly (readonly AnyEffect[] | undefined)[] {
  const replay = createReplayer(subject, trace.header);
  return trace.lines.map((line) => {
    const moment = orNothing(() => replay(line));
    if (moment === undefined || 'how' in moment || 'crash' in line) return undefined;
    const did = [
      ...moment.effects.map((effect) => subject.describeEffect(effect)),
      ...(subject.notesOf?.(moment.after) ?? []),
    ];
    return did.join('\n') === line.did.join('\n') ? moment.effects : undefined;
  });
}

/** Reconstructs `Send` effects from the messages that were received, keyed by the trace line that sent them. */
function receivedSends(
  lines: readonly TraceLine[],
  events: readonly (readonly AnyEvent[])[],
): ReadonlyMap<number, readonly AnyEffect[]> {
  const sends = new Map<number, readonly AnyEffect[]>();
  for (const line of lines) {
    events[line.n - 1]?.forEach((event, i) => {
      const recorded = 'turn' in line ? line.turn.events[i] : undefined;
      const sent = recorded !== undefined && 'message' in recorded ? recorded.sent : undefined;
      if (sent === undefined || event.type !== 'MessageReceived') return;
      sends.set(sent, [
        ...(sends.get(sent) ?? []),
        { type: 'Send', to: nodeId(line.node), messages: [event.message] },
      ]);
    });
  }
  return sends;
}

function orStop<Result>(run: () => Result): Result {
  try {
    return run();
  } catch (error) {
    if (error instanceof PropertyBroken) throw error;
    throw new PropertyBroken(
      'the recorded input fits',
      error instanceof Error ? error.message : String(error),
    );
  }
}

/**
 * Returns undefined if `run` throws. Beyond the line at which a replay has diverged, the recorded inputs may not fit the current
 * code at all.
 */
function orNothing<Result>(run: () => Result): Result | undefined {
  try {
    return run();
  } catch {
    return undefined;
  }
}
