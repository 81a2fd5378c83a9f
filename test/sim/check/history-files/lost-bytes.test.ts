import { expect, it } from 'vitest';
import { readHistory } from '../../../../sim/check/history-files/read.js';

const log = (...events: string[]) => events.map((each) => `INFO jepsen.util - 0 ${each}`).join('\n');

it('a lost byte in an ignored line or in an error does no harm', () => {
  const text = `Verkn\ufffdpfen\n${log(':invoke :write 1', ':fail :write 1 "ung\ufffdltig"')}`;

  expect(readHistory(text, 'log').operations).toHaveLength(1);
});

it.each([log(':invoke :write "caf\ufffd"'), log(':invoke :read nil', ':ok :read :caf\ufffd')])(
  'a lost byte in a value is refused: %j',
  (text) => {
    expect(() => readHistory(text, 'log')).toThrow('Save the file as UTF-8');
  },
);
