import { describe, expect, it } from 'vitest';
import { judgeHistory, type JudgeOptions } from '../../../../sim/check/history-files/judge.js';

const judge = (text: string, options: Partial<JudgeOptions> = {}) =>
  judgeHistory(text, { model: 'register', format: 'auto', ...options });

/** One client writes 1, another writes 2, and the first reads 1. */
function staleRead(line: (process: string, type: string, f: string, value: string) => string): string[] {
  const operations = [
    ['ada', 'write', '1'],
    ['bob', 'write', '2'],
    ['ada', 'read', '1'],
  ] as const;
  return operations.flatMap(([who, f, value]) => ['invoke', 'ok'].map((type) => line(who, type, f, value)));
}

const inLog = staleRead((process, type, f, value) => `INFO jepsen.util - ${process} :${type} :${f} ${value}`);
const inEdn = staleRead(
  (process, type, f, value) => `{:process :${process} :type :${type} :f :${f} :value ${value}}`,
);
const inJson = staleRead((process, type, f, value) => JSON.stringify({ process, type, f, value }));
const GOOD = '0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read 1\n';

describe('a stale read is found', () => {
  it.each([
    ['a log', inLog],
    ['EDN', inEdn],
    ['JSON', inJson],
  ])('among clients with names, in %s', (_, lines) => {
    expect(judge(lines.join('\n'))).toMatchObject({ verdict: 'invalid', answered: 3, ignored: 0 });
  });

  it('if lines and comments end with a carriage return', () => {
    const withComment = [...inEdn.slice(0, 2), '; the second client', ...inEdn.slice(2)];

    expect([inLog, withComment].map((lines) => judge(lines.join('\r')).verdict)).toEqual([
      'invalid',
      'invalid',
    ]);
  });
});

const TRANSACTIONS = '{:type :ok :value [[:append 1 1]]}\n{:type :ok :value [[:r 1 [1]]]}';

it.each<[string, string, Partial<JudgeOptions>?]>([
  ['input is dropped', `${GOOD}1 :invoke read nil\n1 :ok read 7`],
  ['input is dropped', `${GOOD}1 :invoke :read nil\n1 :ok`],
  ['input is dropped', `${GOOD}1 :invoke :read nil 1 :ok :read 7`],
  ['input is dropped', `${GOOD}:nemesis :invoke :read nil\n:nemesis :ok :read 7`],
  ['input is dropped', `${GOOD}1 :info :write 7`],
  ['nothing succeeded', '0 :invoke :write 1\n0 :fail :write 1\n1 :invoke :read nil'],
  ['nothing succeeded', '{"client":"a","op":"read","output":7,"start":0,"stop":1}'],
  [
    'nothing succeeded',
    TRANSACTIONS.replaceAll(':ok', ':fail'),
    { model: 'list-append', level: 'serializable' },
  ],
  ['nothing was read', '0 :invoke :write 1\n0 :ok :write 1\n1 :invoke :read nil'],
  ['no write has a value', inJson.join('\n').replaceAll('"value"', '"val"')],
  ['the order of time is not known', TRANSACTIONS, { model: 'list-append' }],
  [
    'the search gave up',
    `1 :invoke :write 2\n2 :invoke :write 3\n${GOOD}1 :ok :write 2\n2 :ok :write 3`,
    { maxSteps: 1 },
  ],
])('"%s" is the gap of %j, and only its name excuses it', (name, text, options) => {
  const judged = judge(text, options);

  expect(judged).toMatchObject({ verdict: 'unknown', untested: [name] });
  expect(judged.explanation).toMatch(/^Unknown/);
  expect(judged.explanation).toContain(`--accept "${name}"`);
  expect(judge(text, { ...options, accept: { other: 'a reason' } }).verdict).toBe('unknown');
  expect(judge(text, { ...options, accept: { [name]: 'a reason' } }).verdict).toBe('valid');
});

it.each<[string, string, Partial<JudgeOptions>?]>([
  ['the nemesis', `${GOOD}:nemesis :info :start nil\n:nemesis :invoke :kill "n1"`],
  ['a process that only reports', `${GOOD}monitor :info :load 0.7`],
  ['a second :info', `${GOOD}1 :invoke :write 2\n1 :info :write 2\n1 :info :write 2`],
  [
    "the results of Jepsen's checkers",
    `${GOOD}{:count 2 :ok 2 :fail 0\n :op {:process 0 :type :invoke :f :read}}\nGET / 200 OK`,
  ],
  [
    'an error that quotes an operation',
    `${GOOD}1 :invoke :read nil\n1 :fail :read nil timeout in 1 :invoke :read`,
  ],
  ['a level that needs no times', TRANSACTIONS, { model: 'list-append', level: 'serializable' }],
])('%s leaves no gap', (_, text, options) => {
  expect(judge(text, options)).toMatchObject({ verdict: 'valid', untested: [] });
});

it('a gap does not hide what is broken', () => {
  expect(judge([...inLog, '1 :ok'].join('\n')).verdict).toBe('invalid');
});

it('a first read of a value that nobody wrote suggests --initial', () => {
  const text = `1 :invoke :read nil\n1 :ok :read 0\n${GOOD}`;

  expect(judge(text).explanation).toContain('add --initial 0');
  expect(judge(inLog.join('\n')).explanation).not.toContain('--initial');
  expect(judge(text, { initial: '0' }).verdict).toBe('valid');
});
