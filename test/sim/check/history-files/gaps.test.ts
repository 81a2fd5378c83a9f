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

const OWN = `{"client":"a","op":"write","input":1,"start":0,"end":5}
{"client":"b","op":"read","output":1,"start":6,"end":7}`;
const OWN_TRANSACTIONS = `{"client":"a","start":0,"end":1,"transaction":[["append","x",1]]}
{"client":"b","start":2,"end":6,"transaction":[["r","x",[1]]]}`;

/** A read that overlaps a write, so that it may return nil. Each argument has the further fields of one event. */
const overlap = (read: string, write = ':value 1', asked = '', written = ''): string =>
  `{:type :invoke :f :read :process 1 ${asked}} {:type :invoke :f :write :process 0 ${write}}
  {:type :ok :f :read :process 1 ${read}} {:type :ok :f :write :process 0 ${written}}`;

const TRANSACTIONS = '{:type :ok :value [[:append 1 1]]}\n{:type :ok :value [[:r 1 [1]]]}';

it.each<[string, string, Partial<JudgeOptions>?]>([
  ['input is dropped', `${GOOD}1 :invoke read nil\n1 :ok read 7`],
  ['input is dropped', `${GOOD}1 :invoke :read nil\n1 :ok`],
  ['input is dropped', `${GOOD}1 :invoke :read nil 1 :ok :read 7`],
  ['input is dropped', `${GOOD}:nemesis :invoke :read nil\n:nemesis :ok :read 7`],
  ['input is dropped', `${GOOD}1 :info :write 7`],
  ['input is dropped', `${GOOD}1 :invoke :read nil\n1 :okay :read 7`],
  ['input is dropped', `${GOOD}1 :invoke :read nil\n1 ok :read 7`],
  ['input is dropped', `${GOOD}10:11:12 1 :call :read nil\n10:11:13 1 :return :read 7`],
  ['input is dropped', `${GOOD}ada :invoke :read nil\nada :ok read 7`],
  ['input is dropped', `${GOOD}ada :invoke :read nil\nada :read 7`],
  ['input is dropped', `${OWN}{"client":"b","op":"read","output":7,"start":8}`],
  ['a field is unknown', OWN.replace('"end":5', '"finish":5')],
  ['a field is unknown', OWN.replace('"end":5', '"end":5,"outcom":"fail"')],
  [
    'a field is unknown',
    OWN_TRANSACTIONS.replace('"end":1', '"end":1,"status":"aborted"'),
    { model: 'list-append' },
  ],
  [
    'a field is unknown',
    OWN_TRANSACTIONS.replace('"end":6', '"end":6,"output":[["r","x",[7]]]'),
    { model: 'list-append' },
  ],
  ['a field is unknown', overlap(':result 99')],
  ['a field is unknown', overlap(':value nil :vaule 99')],
  ['a field is unknown', overlap(':value 1', ':value 1 :kye "x"', ':kye "y"')],
  ['a field is unknown', overlap(':value 1 :indx 0')],
  ['nothing succeeded', '0 :invoke :write 1\n0 :fail :write 1\n1 :invoke :read nil'],
  ['nothing succeeded', '{"client":"a","op":"read","start":0}'],
  [
    'nothing succeeded',
    TRANSACTIONS.replaceAll(':ok', ':fail'),
    { model: 'list-append', level: 'serializable' },
  ],
  ['nothing was read', '0 :invoke :write 1\n0 :ok :write 1\n1 :invoke :read nil'],
  ['no write has a value', inJson.join('\n').replaceAll(/"value":"\d"/g, '"value":null')],
  ['the order of time is not known', TRANSACTIONS, { model: 'list-append' }],
])('"%s" is the gap of %j, and only its name excuses it', (name, text, options) => {
  const judged = judge(text, options);

  expect(judged).toMatchObject({ verdict: 'unknown', untested: [name] });
  expect(judged.explanation).toMatch(/^Unknown/);
  expect(judged.explanation).toContain(`--accept "${name}"`);
  expect(judge(text, { ...options, accept: { other: 'a reason' } }).verdict).toBe('unknown');
  expect(judge(text, { ...options, accept: { [name]: 'a reason' } }).verdict).toBe('valid');
});

it('a search that gave up can be accepted only if it has decided a key', () => {
  const on = (key: string, ...events: readonly (readonly [number, string, string, string])[]): string =>
    events
      .map(
        ([process, type, f, value]) =>
          `{:process ${process} :type ${type} :f ${f} :key "${key}" :value ${value}}\n`,
      )
      .join('');
  const writers = [1, 2, 3, 4];
  const hard = on(
    'hard',
    ...writers.map((process) => [process, ':invoke', ':write', `${process % 2}`] as const),
    [0, ':invoke', ':read', 'nil'],
    [0, ':ok', ':read', '0'],
    ...writers.map((process) => [process, ':ok', ':write', `${process % 2}`] as const),
  );
  const easy = on('easy', [0, ':invoke', ':read', 'nil'], [0, ':ok', ':read', 'nil']);
  const accepting = { maxSteps: 3, accept: { 'the search gave up': 'a reason' } };
  const hint = expect.stringContaining('--accept "the search gave up"');

  expect(judge(hard + easy, { maxSteps: 3 })).toMatchObject({ verdict: 'unknown', explanation: hint });
  expect(judge(hard + easy, accepting)).toMatchObject({
    verdict: 'valid',
    explanation: expect.stringMatching(/^Accepted/),
  });
  expect(judge(hard, accepting)).toMatchObject({ verdict: 'unknown', untested: ['the search gave up'] });
  expect(judge(hard, { maxSteps: 3 }).explanation).not.toEqual(hint);
});

it('the format may be left out', () => {
  expect(judgeHistory(GOOD, { model: 'register' }).verdict).toBe('valid');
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
  ['a printed operation', `${GOOD}WARN slow: {:process 0 :f :read}\nINFO worker 0 will read`],
  ["Jepsen's usual fields", overlap(':time 5 :node "n1" :index 2 :error nil')],
  ['an own field beside a value', overlap(':value nil :leader "n1"', ':value 1 :version 2')],
  ['an own field where no value is needed', overlap(':value 1', ':value 1', ':final? true', ':version 2')],
  ['a field of the nemesis', `${overlap(':value 1')} {:type :invoke :f :kill :process :nemesis :keys [1]}`],
  [
    'an output that is called unknown',
    `${OWN}{"client":"b","op":"read","output":7,"start":8,"outcome":"unknown"}`,
  ],
  ['a level that needs no times', TRANSACTIONS, { model: 'list-append', level: 'serializable' }],
])('%s leaves no gap', (_, text, options) => {
  expect(judge(text, options)).toMatchObject({ verdict: 'valid', untested: [] });
});

it('the note on an unknown field has its line, and the name that is read', () => {
  expect(judge(overlap(':vaule 99')).explanation).toContain(
    'Line 2 has the field :vaule, which is not read. Rename it to :value,',
  );
});

it('a gap does not hide what is broken', () => {
  expect(judge([...inLog, '1 :ok'].join('\n')).verdict).toBe('invalid');
});

it('a first cas from a value that nobody wrote suggests --initial', () => {
  const text = `1 :invoke :cas [0 0]\n1 :ok :cas [0 0]\n${GOOD}`;

  expect(judge(text, { model: 'cas-register' }).explanation).toContain('add --initial 0');
});

it('a first read of a value that nobody wrote suggests --initial', () => {
  const text = `1 :invoke :read nil\n1 :ok :read 0\n${GOOD}`;

  expect(judge(text).explanation).toContain('add --initial 0');
  expect(judge(inLog.join('\n')).explanation).not.toContain('--initial');
  expect(judge(text, { initial: '0' }).verdict).toBe('valid');
});
