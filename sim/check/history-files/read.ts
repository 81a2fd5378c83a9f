/** Parses a history file in any format into a `Recording`, and guesses the format. */
import { readEdn } from './edn.js';
import { eventOf, inOrderOfIndex, pairEvents } from './events.js';
import { fieldOf, itemsOf, showForm, untagged, type Form } from './form.js';
import { readJson } from './json.js';
import { readLogLines } from './log-lines.js';
import { readOperations } from './own-json.js';
import type { Recording } from './recording.js';
import { refuseAt } from './unreadable.js';

/** The formats of a history file. */
export type HistoryFormat = 'edn' | 'json' | 'log';

/**
 * Parses the text of a history file.
 *
 * @throws UnreadableHistory, and nothing else for any text.
 */
export function readHistory(written: string, format: HistoryFormat): Recording {
  // A line, and with it a comment, may end with a carriage return alone.
  const text = written.replace(/\r(?!\n)/g, '\n');
  const recording = readIn(format, text);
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

function readIn(format: HistoryFormat, text: string): Recording {
  switch (format) {
    case 'log':
      return readLogLines(text);
    case 'edn':
      return recordingOf(text, readEdn(text));
    case 'json':
      return recordingOf(text, readJson(text));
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

/** Converts the parsed values of a file into a recording. The file has either one list of entries, or the entries one after another. */
function recordingOf(text: string, forms: readonly Form[]): Recording {
  const [only] = forms;
  const list = forms.length === 1 && only !== undefined ? itemsOf(untagged(only)) : undefined;
  const entries = list ?? forms;
  const stray = entries.find((form) => untagged(form).type !== 'map');
  if (stray !== undefined) {
    refuseAt(text, stray.at, {
      saw: `${stray.type === 'text' ? 'a text' : showForm(stray).slice(0, 40)} among the entries`,
      expected: 'a map for each event or operation',
      advice: 'A history is one map a line, or one list of maps; is it a log? Then say --format log.',
    });
  }
  const [first] = entries;
  if (first === undefined) {
    return refuseAt(text, 0, {
      saw: 'a history without any entry',
      expected: 'at least one event or operation',
      advice: 'Is it the right file?',
    });
  }
  if (fieldOf(first, 'type') !== undefined || fieldOf(first, 'process') !== undefined) {
    return pairEvents(
      text,
      inOrderOfIndex(entries).map((entry) => eventOf(text, entry)),
      { otherLines: 0, findings: [] },
    );
  }
  return readOperations(text, entries);
}
