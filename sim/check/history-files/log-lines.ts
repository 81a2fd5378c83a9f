/**
 * Reads the lines that Jepsen prints while a test runs, one for each event:
 *
 *     INFO  jepsen.util - 4 :invoke :cas [2 4]
 *     2026-01-02 10:11:12,131{GMT} INFO [jepsen worker 3] jepsen.util: 3 :ok :read nil
 *
 * Whatever stands before the process is not looked at, and blanks and tabs are alike. All other lines are counted, not read.
 * If one of them resembles an event, it counts as dropped.
 */
import { cursorAt, type Cursor } from './cursor.js';
import { FIELD_DEPTH } from './deferred.js';
import { droppedAt } from './dropped.js';
import { readEdnPart } from './edn.js';
import { eventType, NEMESIS, pairEvents, type EventType, type HistoryEvent } from './events.js';
import type { Form } from './form.js';
import type { Recording } from './recording.js';
import { NO_FIELDS } from './unknown-fields.js';
import { refuseAt } from './unreadable.js';

const eventPattern = /(?:^|[ \t])(?!:type\b)([^\s{]+)[ \t]+:(invoke|ok|fail|info)[ \t]+:([^\s,()[\]{}";]+)/i;
/** A log ends with the results of Jepsen's checkers. Their `:type :invoke` and `:ok 5` are no events. */
const nearEvent = /(?<!:type[ \t]+):invoke(?!\S)|(?<!\S)(?<!:\S+[ \t]+)\d+[ \t]+:(?:ok|fail)(?!\S)/i;

/** @throws UnreadableHistory */
export function readLogLines({ text, defersLists }: Cursor): Recording {
  const events: HistoryEvent[] = [];
  const dropped = new Set<number>();
  const otherLines = new Map<number, string>();
  for (let start = 0; start < text.length;) {
    const lineEnd = text.indexOf('\n', start);
    const end = lineEnd === -1 ? text.length : lineEnd;
    const line = text.slice(start, end);
    const match = eventPattern.exec(line);
    const event = match === null ? undefined : eventOfMatch(cursorAt(text, start, end, defersLists), match);
    if (event !== undefined) events.push(event);
    else if (line.trim() !== '') otherLines.set(start, line);
    if (hasUnreadEvent(line, match)) dropped.add(start);
    start = end + 1;
  }
  if (events.length === 0) {
    refuseAt(text, 0, {
      saw: `${otherLines.size} lines, none of them about an operation`,
      expected: 'lines like "INFO  jepsen.util - 4 :invoke :read nil"',
      advice: 'Is it another form of history? Say --format edn or --format json.',
    });
  }
  const isMisspelt = misspeltAmong(events);
  for (const [start, line] of otherLines) if (isMisspelt(line)) dropped.add(start);
  const findings = droppedAt(
    text,
    [...dropped].sort((a, b) => a - b),
    'Write each event on a line of its own, as in "4 :invoke :read nil". Its type is :invoke, :ok, :fail or :info.',
  );
  return pairEvents(text, events, { otherLines: otherLines.size, findings });
}

/** Tells whether a line has a client and then one of the history's operations, with a wrong type between them or with none. */
function misspeltAmong(events: readonly HistoryEvent[]): (line: string) => boolean {
  const invocations = events.filter(({ process, type }) => process !== NEMESIS && type === 'invoke');
  const clients = new Set(invocations.map(({ process }) => process.toLowerCase()));
  const names = new Set(invocations.map(({ name }) => `:${name}`));
  return (line) =>
    withoutStrings(line)
      .toLowerCase()
      .split(/\s+/)
      .some((word, place, words) => {
        const isClient = /^\d+$/.test(word) || clients.has(word.replace(/^:/, ''));
        // After a keyword, it is a value in a printed map.
        if (!isClient || /^[{[(]*:/.test(words[place - 1] ?? '')) return false;
        const [type = '', name = ''] = words.slice(place + 1, place + 3);
        return names.has(type) || names.has(name) || (type.startsWith(':') && names.has(`:${name}`));
      });
}

function withoutStrings(line: string): string {
  return line.replace(/"(?:\\.|[^"\\])*"/g, '""');
}

/** Whether the line resembles an event before or after the one that is read. */
function hasUnreadEvent(line: string, read: RegExpExecArray | null): boolean {
  // After a failure, the line may quote an operation.
  if (read?.[2] === 'fail' || read?.[2] === 'info') return false;
  const rest = read === null ? line : line.slice(0, read.index) + line.slice(read.index + read[0].length);
  return nearEvent.test(withoutStrings(rest));
}

/** @param line a cursor at the start of the line. */
function eventOfMatch(line: Cursor, match: RegExpExecArray): HistoryEvent | undefined {
  const type = eventType(match[2]?.toLowerCase());
  if (type === undefined) return undefined;
  const process = (match[1] as string).replace(/^:|^"|"$/g, '');
  const at = line.at + match.index + (/^[ \t]/.test(match[0]) ? 1 : 0);
  line.at += match.index + match[0].length;
  // The value stands for the field of an entry.
  line.depth = FIELD_DEPTH - 1;
  const isClient = process !== NEMESIS;
  const [value, error] = isClient ? valuesAfter(line, type) : [];
  return {
    at,
    index: undefined,
    process,
    type,
    name: (match[3] as string).toLowerCase(),
    key: undefined,
    value,
    error,
    unknownFields: NO_FIELDS,
  };
}

/**
 * Reads the value and the error after it. The text after a failed or crashed operation is meant for people and need not be EDN,
 * so a syntax error there only ends the reading.
 */
function valuesAfter(line: Cursor, type: EventType): readonly Form[] {
  if (type === 'invoke' || type === 'ok') return readEdnPart(line, 1);
  const { text, at, end } = line;
  try {
    return readEdnPart(cursorAt(text, at, end), 2);
  } catch {
    return [{ type: 'symbol', name: text.slice(at, end).trim(), at }];
  }
}
