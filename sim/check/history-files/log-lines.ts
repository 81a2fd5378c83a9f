/**
 * Reads the lines that Jepsen prints while a test runs, one for each event:
 *
 *     INFO  jepsen.util - 4 :invoke :cas [2 4]
 *     2026-01-02 10:11:12,131{GMT} INFO [jepsen worker 3] jepsen.util: 3 :ok :read nil
 *
 * Whatever stands before the process is not looked at, and blanks and tabs are alike. All other lines are counted, not read.
 * If one of them resembles an event, it counts as dropped.
 */
import { droppedAt } from './dropped.js';
import { readEdnPart } from './edn.js';
import { eventType, NEMESIS, pairEvents, type EventType, type HistoryEvent } from './events.js';
import type { Form } from './form.js';
import type { Recording } from './recording.js';
import { refuseAt } from './unreadable.js';

const eventPattern = /(?:^|[ \t])(?!:type\b)([^\s{]+)[ \t]+:(invoke|ok|fail|info)[ \t]+:([^\s,()[\]{}";]+)/di;
/** A log ends with the results of Jepsen's checkers. Their `:type :invoke` and `:ok 5` are no events. */
const nearEvent = /(?<!:type[ \t]+):invoke(?!\S)|(?<!\S)(?<!:\S+[ \t]+)\d+[ \t]+:(?:ok|fail)(?!\S)/i;

/** @throws UnreadableHistory */
export function readLogLines(text: string): Recording {
  const events: HistoryEvent[] = [];
  const dropped: number[] = [];
  let otherLines = 0;
  for (let start = 0; start < text.length;) {
    const lineEnd = text.indexOf('\n', start);
    const end = lineEnd === -1 ? text.length : lineEnd;
    const event = eventInLine(text, start, end);
    if (event !== undefined) events.push(event);
    else if (text.slice(start, end).trim() !== '') otherLines++;
    if (hasUnreadEvent(text.slice(start, end))) dropped.push(start);
    start = end + 1;
  }
  if (events.length === 0) {
    refuseAt(text, 0, {
      saw: `${otherLines} lines, none of them about an operation`,
      expected: 'lines like "INFO  jepsen.util - 4 :invoke :read nil"',
      advice: 'Is it another form of history? Say --format edn or --format json.',
    });
  }
  const cause = 'Write each event on a line of its own, as in "4 :invoke :read nil".';
  return pairEvents(text, events, { otherLines, findings: droppedAt(text, dropped, cause) });
}

/** Whether the line resembles an event before or after the one that is read. */
function hasUnreadEvent(line: string): boolean {
  const read = eventPattern.exec(line);
  // After a failure, the line may quote an operation.
  if (read?.[2] === 'fail' || read?.[2] === 'info') return false;
  const rest = read === null ? line : line.slice(0, read.index) + line.slice(read.index + read[0].length);
  return nearEvent.test(rest.replace(/"(?:\\.|[^"\\])*"/g, '""'));
}

function eventInLine(text: string, start: number, end: number): HistoryEvent | undefined {
  const match = eventPattern.exec(text.slice(start, end));
  const type = eventType(match?.[2]?.toLowerCase());
  if (match === null || type === undefined) return undefined;
  const process = (match[1] as string).replace(/^:|^"|"$/g, '');
  const at = start + (match.indices?.[1]?.[0] ?? 0);
  const isClient = process !== NEMESIS;
  const [value, error] = isClient ? valuesAfter(text, start + match.index + match[0].length, end, type) : [];
  return {
    at,
    process,
    type,
    name: (match[3] as string).toLowerCase(),
    key: undefined,
    value,
    error,
  };
}

/**
 * Reads the value and the error after it. The text after a failed or crashed operation is meant for people and need not be EDN,
 * so a syntax error there only ends the reading.
 */
function valuesAfter(text: string, at: number, end: number, type: EventType): readonly Form[] {
  if (type === 'invoke' || type === 'ok') return readEdnPart(text, at, end, 1);
  try {
    return readEdnPart(text, at, end, 2);
  } catch {
    return [{ type: 'symbol', name: text.slice(at, end).trim(), at }];
  }
}
