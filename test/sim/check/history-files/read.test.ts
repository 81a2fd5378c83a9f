import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { showForm } from '../../../../sim/check/history-files/form.js';
import { judgeHistory } from '../../../../sim/check/history-files/judge.js';
import { readHistory, readRecording } from '../../../../sim/check/history-files/read.js';
import { UnreadableHistory } from '../../../../sim/check/history-files/unreadable.js';
import { runs } from '../../../support/tiers.js';

const WRITE =
  '{:process 0, :type :invoke, :f :write, :value 1}\n{:process 0, :type :ok, :f :write, :value 1}\n';

describe('reading a history', () => {
  it('does not count the lines before each operation', () => {
    const text = WRITE.repeat(100);
    const searches = vi.spyOn(String.prototype, 'indexOf');

    judgeHistory(text, { model: 'register', format: 'edn' });

    const count = searches.mock.calls.length;
    searches.mockRestore();
    expect(count).toBeLessThan(1_000);
  });

  it.each([`[${WRITE}]`, `(${WRITE}) ; end`, `#a.History #b [${WRITE}]`, `#_ [] #a.Op${WRITE}`])(
    'finds the entries of %j',
    (text) => {
      expect(readHistory(text, 'edn').operations).toHaveLength(1);
    },
  );

  it.each([
    ['edn', `[${WRITE}] ${WRITE}`],
    ['json', '[{"process":0,"type":"invoke","f":"read"}] {"process":0,"type":"ok","f":"read"}'],
  ] as const)('refuses entries after the list of entries in %s', (format, text) => {
    expect(() => readHistory(text, format)).toThrow(/line 1, column 1: .* among the entries/);
  });

  it('gives a list the same items whether it is parsed at once or later', () => {
    const pieces = fc.constantFrom(
      '[]',
      '[1 :a]',
      '7',
      '"]"',
      '"["',
      '"\\""',
      '"\\"]"',
      '\\]',
      '\\"',
      '; ]\n',
      '#_ 1',
      '"é"',
      '{1 [2]}',
    );

    fc.assert(
      fc.property(fc.array(pieces), (items) => {
        const text = `{:process 0, :type :invoke, :value [${items.join(' ')}], :f :txn, :error ["]"]}`;

        const [atOnce, later] = [false, true].map((defersLists) =>
          readRecording(text, 'edn', { defersLists }).operations.map(({ name, input }) => [
            name,
            showForm(input),
          ]),
        );

        expect(later).toEqual(atOnce);
      }),
      { numRuns: runs(1_000) },
    );
  });

  it('refuses a malformed transaction at its place', () => {
    const judge = (): unknown =>
      judgeHistory('\n{:process 0, :type :invoke, :value [[:r 1x nil]]}', {
        model: 'list-append',
        format: 'edn',
      });

    expect(judge).toThrow(UnreadableHistory);
    expect(judge).toThrow('line 2, column 41');
  });
});
