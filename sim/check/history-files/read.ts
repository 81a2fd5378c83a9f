/** Parses a history file in any format into a `Recording`, and guesses the format. */
import { cursorAt, type Cursor } from './cursor.js';
import { readEdnEntries } from './edn.js';
import { eventOf, inOrderOfIndex, pairEvents, type HistoryEvent, type Vocabulary } from './events.js';
import { fieldOf, showForm, untagged, type Form } from './form.js';
import { readJsonEntries } from './json.js';
import { readLogLines } from './log-lines.js';
import { operationsReader } from './own-json.js';
import type { EntryReader, Recording } from './recording.js';
import { refuseAt } from './unreadable.js';

/** The formats of a history file. */
export type HistoryFormat = 'edn' | 'json' | 'log';

/**
 * Parses the text of a history file.
 *
 * @throws UnreadableHistory, and nothing else for any text.
 */
export function readHistory(written: string, format: HistoryFormat): Recording {
  return readRecording(written, format, { defersLists: false });
}

/** As `readHistory`. With `defersLists`, the use of a list may throw too. */
export function readRecording(
  written: string,
  format: HistoryFormat,
  { defersLists }: Pick<Cursor, 'defersLists'>,
): Recording {
  // A line, and with it a comment, may end with a carriage return alone.
  const text = written.replace(/\r(?!\n)/g, '\n');
  const recording = readIn(format, cursorAt(text, 0, text.length, defersLists));
  if (text.includes(LOST_BYTE)) refuseLostBytes(recording);
  return recording;
}

/** What a decoder puts for a byte that is no text. */
const LOST_BYTE = '\ufffd';

/** Different values would look equal, and a wrong read would pass. In an error's text or an ignored line, a lost byte does no harm. */
function refuseLostBytes({ text, operations }: Recording): void {
  for (const { at, client, key, input, outcome } of operations) {
    const compared = [client, key, input, outcome.type === 'answered' && outcome.output];
    if (!JSON.stringify(compared).includes(LOST_BYTE)) continue;
    refuseAt(text, at, {
      saw: 'an operation with a byte that is no text (U+FFFD)',
      expected: 'UTF-8, or UTF-16 with a byte order mark',
      advice: 'Save the file as UTF-8. If the character is meant, write it as \\ufffd everywhere.',
    });
  }
}

function readIn(format: HistoryFormat, cursor: Cursor): Recording {
  switch (format) {
    case 'log':
      return readLogLines(cursor);
    case 'edn':
      return recordingOf(cursor, readEdnEntries);
    case 'json':
      return recordingOf(cursor, readJsonEntries);
  }
}

/**
 * Guesses from the start of the text. A quoted name after a brace means JSON. Another brace, a tag, a comment or a list means
 * EDN. Anything else is a log.
 */
export function guessFormat(text: string): HistoryFormat {
  const blanks = /[\s,]*/y;
  const next = (at: number): number => {
    blanks.lastIndex = at;
    return at + (blanks.exec(text)?.[0].length ?? 0);
  };
  let at = next(0);
  const first = text[at];
  if (first === '[') at = next(at + 1);
  if (text[at] === '{') {
    const inner = text[next(at + 1)];
    return inner === '"' || inner === '}' ? 'json' : 'edn';
  }
  if (first === '[' || first === '#' || first === ';' || first === '(') {
    return first === '[' && text[at] === ']' ? 'json' : 'edn';
  }
  return 'log';
}

/** Converts each entry as soon as it is parsed, so that only its values stay in memory. The first entry tells what all of them are. */
function recordingOf(cursor: Cursor, readEntries: typeof readEdnEntries): Recording {
  const { text } = cursor;
  let reader: EntryReader | undefined;
  readEntries(cursor, (entry) => {
    if (untagged(entry).type !== 'map') refuseStray(text, entry);
    reader ??= isEvent(entry) ? eventsReader(text) : operationsReader(text);
    reader.add(entry);
  });
  if (reader !== undefined) return reader.finish();
  return refuseAt(text, 0, {
    saw: 'a history without any entry',
    expected: 'at least one event or operation',
    advice: 'Is it the right file?',
  });
}

function isEvent(entry: Form): boolean {
  return fieldOf(entry, 'type') !== undefined || fieldOf(entry, 'process') !== undefined;
}

function eventsReader(text: string): EntryReader {
  const events: HistoryEvent[] = [];
  const vocabulary: Vocabulary = { names: new Map(), resembled: new Map() };
  return {
    add: (entry) => void events.push(eventOf(text, entry, vocabulary)),
    finish: () => pairEvents(text, inOrderOfIndex(events), { otherLines: 0, findings: [] }),
  };
}

function refuseStray(text: string, stray: Form): never {
  return refuseAt(text, stray.at, {
    saw: `${stray.type === 'text' ? 'a text' : showForm(stray).slice(0, 40)} among the entries`,
    expected: 'a map for each event or operation',
    advice: 'A history is one map a line, or one list of maps; is it a log? Then say --format log.',
  });
}
