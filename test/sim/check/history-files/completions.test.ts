import { describe, expect, it } from 'vitest';
import { judgeHistory, type IsolationLevel, type JudgedModel } from '../../../../sim/index.js';

type Event = readonly [process: number, type: string, f: string, value: string];

const edn = (events: readonly Event[]): string =>
  events
    .map(([process, type, f, value]) => `{:process ${process} :type :${type} :f :${f} :value ${value}}`)
    .join('\n');

/** The verdict on a history, or the error. */
function outcomeOf(model: JudgedModel, text: string, level?: IsolationLevel): string {
  try {
    return judgeHistory(text, { model, format: 'auto', ...(level === undefined ? {} : { level }) }).verdict;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

const wrote = (process: number, value: string): readonly Event[] => [
  [process, 'invoke', 'write', value],
  [process, 'ok', 'write', value],
];
const read = (value: string): readonly Event[] => [
  [9, 'invoke', 'read', 'nil'],
  [9, 'ok', 'read', value],
];

describe('what a completion tells of a register', () => {
  const cas = (type: string, value: string): readonly Event[] => [
    [1, 'invoke', 'cas', '[1 2]'],
    [1, type, 'cas', value],
  ];

  it.each<readonly [string, readonly Event[], string]>([
    ['a write that is ok is seen', [...wrote(0, '1'), ...read('1')], 'valid'],
    ['and cannot be missed', [...wrote(0, '1'), ...read('nil')], 'invalid'],
    [
      'a failed write is not seen',
      [...wrote(0, '1'), [0, 'invoke', 'write', '2'], [0, 'fail', 'write', '2'], ...read('2')],
      'invalid',
    ],
    [
      'a write of unknown outcome may be seen',
      [[0, 'invoke', 'write', '2'], [0, 'info', 'write', '2'], ...read('2')],
      'valid',
    ],
    ['or not', [[0, 'invoke', 'write', '2'], [0, 'info', 'write', '2'], ...read('nil')], 'valid'],
    [
      'but not unseen again',
      [[0, 'invoke', 'write', '2'], [0, 'info', 'write', '2'], ...read('2'), ...read('nil')],
      'invalid',
    ],
    ['a write without a completion may be seen', [[0, 'invoke', 'write', '2'], ...read('2')], 'valid'],
    [
      'a compare-and-set that is ok is seen',
      [...wrote(0, '1'), ...cas('ok', '[1 2]'), ...read('2')],
      'valid',
    ],
    ['and needs the value that it compares with', [...wrote(0, '3'), ...cas('ok', '[1 2]')], 'invalid'],
    [
      'one that fails says nothing of the value',
      [...wrote(0, '1'), ...cas('fail', '[1 2]'), ...read('1')],
      'valid',
    ],
    ['and is not seen', [...wrote(0, '1'), ...cas('fail', '[1 2]'), ...read('2')], 'invalid'],
    [
      'one of unknown outcome may be seen',
      [...wrote(0, '1'), ...cas('info', '[1 2]'), ...read('2')],
      'valid',
    ],
    ['or not', [...wrote(0, '1'), ...cas('info', '[1 2]'), ...read('1')], 'valid'],
    ['but only where it fits', [...wrote(0, '3'), ...cas('info', '[1 2]'), ...read('2')], 'invalid'],
    ['a completion of false found another value', [...wrote(0, '1'), ...cas('ok', 'false')], 'invalid'],
    [
      'a write may be answered with nothing',
      [[0, 'invoke', 'write', '1'], [0, 'ok', 'write', 'nil'], ...read('1')],
      'valid',
    ],
  ])('%s', (_name, events, expected) => {
    expect(outcomeOf('cas-register', edn(events))).toBe(expected);
  });

  it.each<readonly [string, readonly Event[]]>([
    [
      'another value than was written',
      [
        [0, 'invoke', 'write', '5'],
        [0, 'ok', 'write', '6'],
      ],
    ],
    ['another compare-and-set', [...wrote(0, '1'), [1, 'invoke', 'cas', '[1 2]'], [1, 'ok', 'cas', '[1 3]']]],
    [
      'another operation',
      [
        [0, 'invoke', 'write', '5'],
        [0, 'ok', 'read', '5'],
      ],
    ],
  ])('a completion of %s is refused', (_name, events) => {
    expect(outcomeOf('cas-register', edn(events))).toMatch(/line \d.*expected .* line \d/);
  });

  it('a completion of another key is refused', () => {
    const text = '{:process 0 :type :invoke :f :read :key 1}{:process 0 :type :ok :f :read :key 2 :value 1}';

    expect(outcomeOf('register', text)).toContain('saw a completion with the key 2');
  });
});

describe('what a completion tells of a transaction', () => {
  const txn = (process: number, asked: string, answered: string): readonly Event[] => [
    [process, 'invoke', 'txn', asked],
    [process, 'ok', 'txn', answered],
  ];

  it.each([
    ['a read that comes back as an append', '[[:r 1 nil]]', '[[:append 1 [1]]]'],
    ['another key', '[[:append 1 1]]', '[[:append 2 1]]'],
    ['another value', '[[:append 1 1]]', '[[:append 1 2]]'],
    ['fewer operations', '[[:append 1 1] [:r 1 nil]]', '[[:append 1 1]]'],
    ['more operations', '[[:append 1 1]]', '[[:append 1 1] [:r 1 [1]]]'],
  ])('%s is refused', (_name, asked, answered) => {
    expect(outcomeOf('list-append', edn(txn(0, asked, answered)))).toContain('mixed up');
  });

  it('one without a value committed, and does not tell what it read', () => {
    const text = `{:process 0 :type :invoke :value [[:append 1 1] [:r 2 nil]]} {:process 0 :type :ok}
      {:process 1 :type :invoke :value [[:append 2 7]]} {:process 1 :type :ok :value [[:append 2 7]]}`;
    const seen = (list: string): string =>
      `${text} {:process 0 :type :invoke :value [[:r 1 nil] [:r 2 nil]]} {:process 0 :type :ok :value [[:r 1 ${list}] [:r 2 [7]]]}`;

    expect(outcomeOf('list-append', seen('[1]'))).toBe('valid');
    expect(outcomeOf('list-append', seen('[]'))).toBe('invalid');
  });

  it('completions alone are judged without any order of time', () => {
    const text = (last: string): string => `{:process 0, :type :ok, :value [[:append :x 1] [:r :y ${last}]]}
{:process 1, :type :ok, :value [[:append :x 2] [:append :y 1]]}
{:process 2, :type :ok, :value [[:r :x [1 2]]]}`;

    expect(outcomeOf('list-append', text('nil'))).toBe('unknown');
    expect(outcomeOf('list-append', text('[1]'))).toBe('invalid');
  });

  it('the numbers of events are their order, whatever that of the lines', () => {
    const lines = [
      '{:index 2 :process 1 :type :invoke :f :read}',
      '{:index 0 :process 0 :type :invoke :f :write :value 1}',
      '{:index 3 :process 1 :type :ok :f :read :value nil}',
      '{:index 1 :process 0 :type :ok :f :write :value 1}',
    ];

    expect(outcomeOf('register', lines.join('\n'))).toBe('invalid');
  });

  it('names are read in either case, and values are not', () => {
    const text = (value: string): string => `{"Process":0,"TYPE":"Invoke","f":"Write","value":"a"}
{"Process":0,"TYPE":"OK","f":"write","value":"a"}
{"Process":1,"TYPE":"INVOKE","f":"READ"}
{"Process":1,"TYPE":"Ok","f":"read","value":"${value}"}`;

    expect(outcomeOf('register', text('a'))).toBe('valid');
    expect(outcomeOf('register', text('A'))).toBe('invalid');
  });
});

/** From the weakest to the strongest; snapshot isolation and repeatable read promise different things. */
const LEVELS: readonly IsolationLevel[] = [
  'read-uncommitted',
  'read-committed',
  'snapshot-isolation',
  'repeatable-read',
  'serializable',
  'strong-session-serializable',
  'strict-serializable',
];
const FROM = (level: IsolationLevel): readonly IsolationLevel[] => LEVELS.slice(LEVELS.indexOf(level));

/** Transactions in our own form: client, start, end, outcome, operations. */
type Row = readonly [client: string, start: number, end: number, outcome: string, operations: unknown];
const own = (rows: readonly Row[]): string =>
  rows
    .map(([client, start, end, outcome, transaction]) =>
      JSON.stringify({ client, start, end, outcome, transaction }),
    )
    .join('\n');

describe('the anomalies of the field are found from their level on', () => {
  const ok = 'committed';
  const cases: readonly (readonly [string, JudgedModel, readonly Row[], readonly IsolationLevel[]])[] = [
    [
      'G0, a dirty write',
      'list-append',
      [
        [
          'a',
          0,
          9,
          ok,
          [
            ['append', 'x', 1],
            ['append', 'y', 1],
          ],
        ],
        [
          'b',
          0,
          9,
          ok,
          [
            ['append', 'x', 2],
            ['append', 'y', 2],
          ],
        ],
        [
          'c',
          0,
          9,
          ok,
          [
            ['r', 'x', [1, 2]],
            ['r', 'y', [2, 1]],
          ],
        ],
      ],
      LEVELS,
    ],
    ...(['list-append', 'rw-register'] as const).flatMap((model) => {
      const isList = model === 'list-append';
      const w = (key: string, value: number): unknown => [isList ? 'append' : 'w', key, value];
      const r = (key: string, ...values: readonly number[]): unknown => [
        'r',
        key,
        isList ? values : (values.at(-1) ?? null),
      ];
      const rows: readonly (readonly [string, readonly Row[], readonly IsolationLevel[]])[] = [
        [
          'G1a, an aborted read',
          [
            ['a', 0, 1, 'aborted', [w('x', 1)]],
            ['b', 2, 3, ok, [r('x', 1)]],
            ['c', 4, 5, ok, [w('y', 1), r('x')]],
          ],
          FROM('read-committed'),
        ],
        [
          'G1b, an intermediate read',
          [
            ['a', 0, 9, ok, [w('x', 1), w('x', 2)]],
            ['b', 0, 9, ok, [r('x', 1)]],
          ],
          FROM('read-committed'),
        ],
        [
          'G1c, circular information flow',
          [
            ['a', 0, 9, ok, [w('x', 1), r('y', 1)]],
            ['b', 0, 9, ok, [w('y', 1), r('x', 1)]],
          ],
          FROM('read-committed'),
        ],
        [
          'dirty update',
          [
            ['a', 0, 1, 'aborted', [w('x', 1)]],
            ['b', 2, 3, ok, [r('x', 1), w('x', 2)]],
            ['c', 4, 5, ok, [r('x', 1, 2)]],
          ],
          FROM('read-committed'),
        ],
        [
          'internal inconsistency',
          [
            ['a', 0, 1, ok, [w('x', 1)]],
            ['b', 2, 3, ok, [w('x', 2), r('x', 1)]],
          ],
          FROM('snapshot-isolation'),
        ],
        [
          'lost update',
          [
            ['z', 0, 1, ok, [w('x', 1)]],
            ['a', 2, 9, ok, [r('x', 1), w('x', 2)]],
            ['b', 2, 9, ok, [r('x', 1), w('x', 3)]],
          ],
          FROM('snapshot-isolation'),
        ],
        [
          'G-single, read skew',
          [
            ['z', 0, 1, ok, [w('x', 1), w('y', 1)]],
            ['a', 2, 9, ok, [r('x', 1), r('y', 1, 2)]],
            ['b', 2, 9, ok, [r('x', 1), w('x', 2), r('y', 1), w('y', 2)]],
          ],
          FROM('snapshot-isolation'),
        ],
        [
          'G2-item, write skew',
          [
            ['z', 0, 1, ok, [w('x', 1), w('y', 1)]],
            ['a', 2, 9, ok, [r('x', 1), r('y', 1), w('x', 2)]],
            ['b', 2, 9, ok, [r('x', 1), r('y', 1), w('y', 2)]],
          ],
          FROM('repeatable-read'),
        ],
        [
          'G2, write skew of a predicate',
          [
            ['a', 2, 9, ok, [['scan', 'x', []], w('x1', 2), r('y')]],
            ['b', 2, 9, ok, [['scan', 'x', []], w('x2', 2), r('z')]],
            ['c', 2, 9, ok, [r('x1', 2)]],
          ],
          FROM('serializable'),
        ],
        [
          'a session that goes back',
          [
            ['a', 0, 1, ok, [w('x', 1)]],
            ['a', 2, 3, ok, [r('x')]],
            ['b', 0, 9, ok, [r('x', 1)]],
          ],
          FROM('strong-session-serializable'),
        ],
        [
          'a stale read of another client',
          [
            ['a', 0, 1, ok, [w('x', 1)]],
            ['b', 2, 3, ok, [r('x')]],
            ['c', 0, 9, ok, [r('x', 1)]],
          ],
          FROM('strict-serializable'),
        ],
      ];
      return rows.map(([name, history, levels]) => [name, model, history, levels] as const);
    }),
    [
      'write skew where nobody read the writes',
      'rw-register',
      [
        [
          'z',
          0,
          5,
          ok,
          [
            ['w', 'x', 0],
            ['w', 'y', 0],
          ],
        ],
        [
          'a',
          9,
          20,
          ok,
          [
            ['r', 'x', 0],
            ['w', 'y', 1],
          ],
        ],
        [
          'b',
          9,
          20,
          ok,
          [
            ['r', 'y', 0],
            ['w', 'x', 2],
          ],
        ],
      ],
      FROM('repeatable-read'),
    ],
    [
      'a write that is older than what its reader read',
      'rw-register',
      [
        ['z', 0, 90, ok, [['w', 'x', 1]]],
        [
          'a',
          0,
          90,
          ok,
          [
            ['r', 'x', 1],
            ['w', 'y', 1],
          ],
        ],
        [
          'b',
          0,
          90,
          ok,
          [
            ['r', 'y', 1],
            ['w', 'x', 2],
            ['w', 'q', 1],
          ],
        ],
        [
          'c',
          0,
          90,
          ok,
          [
            ['r', 'q', 1],
            ['r', 'x', 1],
          ],
        ],
      ],
      FROM('snapshot-isolation'),
    ],
  ];

  it.each(cases)('%s: %s', (_name, model, rows, levels) => {
    const text = own(rows);

    expect(LEVELS.filter((level) => outcomeOf(model, text, level) === 'invalid')).toEqual(levels);
  });
});
