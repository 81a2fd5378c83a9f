import { describe, expect, it } from 'vitest';
import { createMachine, nodeId, type Actor } from '../../../core/index.js';
import { defineSystem, replicatedLog, runSystem, type ReplicatedLog } from '../../../sim/index.js';

/** An entry is its term and a letter, such as `1a`; `_` is a hole. */
interface State {
  term?: number;
  leads?: boolean;
  log?: string;
  compacted?: number;
  commit?: number;
}
type Seen = State & { node: number; run?: number; lastWrite?: number; durableWrite?: number };
type Description = ReplicatedLog<State, string>;

const ALL: Description = {
  term: ({ term = 1 }) => term,
  leads: ({ leads = false }) => leads,
  log: ({ log }) =>
    log?.match(/\S+/g)?.map((entry) => (entry === '_' ? undefined : entry)) ?? (log === '' ? [] : undefined),
  compacted: ({ compacted = 0 }) => compacted,
  committed: ({ commit = 0 }) => commit,
  termOf: (entry) => parseInt(entry),
};

/** Shows the invariants one node after the other, as if all others were down. Gives the first problem. */
function check(steps: readonly Seen[], description = ALL): string | undefined {
  const invariants = replicatedLog(description).flatMap(({ name, begin }) =>
    begin ? [{ name, holds: begin() }] : [],
  );
  for (const { node, run = 1, lastWrite = 0, durableWrite = 0, ...state } of steps) {
    const up = [{ id: nodeId(node), state, stored: () => [], writes: { run, lastWrite, durableWrite } }];
    for (const { name, holds } of invariants) {
      const verdict = holds({ nowMs: 0, size: 3, healed: [], faults: [], slow: [], sent: () => 0, up });
      if (verdict !== true) return `${name}: ${verdict}`;
    }
  }
  return undefined;
}

describe('what is broken', () => {
  it.each<[string, Seen[]]>([
    [
      'one leader in a term: node 1 and node 2 both became leader in term 1',
      [
        { node: 1, leads: true },
        { node: 1, run: 2 },
        { node: 2, leads: true },
      ],
    ],
    [
      'log matching: at index 2 with term 1, node 1 had "1b", but node 2 has "1c"',
      [
        { node: 1, log: '1a 1b' },
        { node: 2, log: '1c', compacted: 1 },
      ],
    ],
    [
      'log matching: node 1 and node 2 got the same entry at index 2 with term 3, but at index 1 node 1 had "1a" and node 2 has "2b"',
      [
        { node: 1, log: '1a 3c' },
        { node: 2, log: '2b 3c' },
      ],
    ],
    [
      'committed entries never change: at index 1, node 1 committed "1a", but node 2 commits "2b"',
      [
        { node: 1, log: '1a', commit: 1 },
        { node: 2, log: '2b' },
        { node: 2, log: '2b', commit: 1 },
      ],
    ],
    [
      'committed entries never change: node 1 had committed "1b" at index 2, and now has no entry there',
      [
        { node: 1, log: '1a 1b', commit: 2 },
        { node: 1, log: '1a 1b', commit: 1 },
        { node: 1, log: '1a', commit: 1 },
      ],
    ],
    [
      'a leader has all committed entries: node 1 committed "1a" at index 1 by term 1, but node 2 leads in term 2 and has no entry there',
      [
        { node: 1, leads: true, log: '1a', commit: 1 },
        { node: 2, term: 2, leads: true, log: '' },
      ],
    ],
    [
      'a leader has all committed entries: node 1 committed "1a" at index 1 by term 1, but node 2 leads in term 2 and has "2b" there',
      [
        { node: 2, term: 2, leads: true, log: '2b' },
        { node: 1, leads: true, log: '1a', commit: 1 },
      ],
    ],
    [
      'one leader in a term: node 2 and node 1 both became leader in term 1',
      [
        { node: 1, leads: true, lastWrite: 1 },
        { node: 2, leads: true },
        { node: 1, term: 2, lastWrite: 2, durableWrite: 1 },
      ],
    ],
  ])('%s', (problem, steps) => {
    expect(check(steps.slice(0, -1))).toBeUndefined();
    expect(check(steps)).toBe(problem);
  });
});

describe('what is allowed', () => {
  it.each<[string, Seen[]]>([
    [
      'an old leader lacks a later commit',
      [
        { node: 2, term: 2, leads: true, log: '2a', commit: 1 },
        { node: 1, leads: true, log: '1b' },
      ],
    ],
    [
      'a crash takes back a commit that was not on the disk',
      [
        { node: 1, leads: true, log: '1a', commit: 1, lastWrite: 1 },
        { node: 1, run: 2, term: 2, leads: true, log: '2b', commit: 1 },
      ],
    ],
    [
      'a node restarts without its log',
      [
        { node: 1, log: '1a', commit: 1 },
        { node: 1, run: 2, log: '' },
      ],
    ],
    [
      'a restarted node knows a commit, but not its term',
      [
        { node: 2, term: 2, leads: true, log: '' },
        { node: 3, term: 3, log: '' },
        { node: 1, term: 0, log: '1a', commit: 1 },
      ],
    ],
    [
      'committed entries go into a snapshot',
      [
        { node: 1, log: '1a 1b', commit: 2 },
        { node: 1, term: 2, leads: true, log: '1b', compacted: 1, commit: 2 },
      ],
    ],
    [
      'a node knows of commits that it does not hold yet',
      [
        { node: 1, log: '_ 1b', commit: 3 },
        { node: 1, log: '1a 1b 1c', commit: 3 },
      ],
    ],
    [
      'a leader has no log',
      [
        { node: 1, leads: true, log: '1a', commit: 1 },
        { node: 2, term: 2, leads: true },
      ],
    ],
  ])('%s', (_name, steps) => {
    expect(check(steps)).toBeUndefined();
  });

  it('a value is accepted again under a higher ballot', () => {
    const steps = [
      { node: 1, log: '1a', commit: 1 },
      { node: 2, log: '2a', commit: 1 },
    ];

    expect(check(steps)).toContain('never change');
    expect(check(steps, { ...ALL, contentOf: (entry) => ({ value: entry[1] }) })).toBeUndefined();
  });
});

it('checks only what is described and not excepted', () => {
  const rest = Object.fromEntries(Object.entries(ALL).filter(([part]) => part !== 'termOf'));

  expect(
    replicatedLog({ ...rest, except: ['a leader has all committed entries'] }).map(({ name }) => name),
  ).toEqual([
    'one leader in a term',
    'committed entries never change',
    'a node leads',
    'an entry is committed',
  ]);
});

it.each([
  [{ log: ALL.log }, 'nothing would be checked'],
  [{ ...ALL, commit: ALL.committed }, '`commit` is unknown'],
  [{ ...ALL, except: ['matching'] }, 'the invariants are "one leader in a term"'],
  [{ ...ALL, committed: () => undefined }, '`committed` gives undefined for node 1'],
  [{ ...ALL, termOf: () => undefined }, '`termOf` gives undefined for node 1'],
])('a wrong description is reported (%#)', (description, problem) => {
  expect(() => check([{ node: 1, log: '1a' }], description as Description)).toThrow(problem);
});

it('without memory, as in explore, it compares the nodes of one state', () => {
  const states: State[] = [
    { term: 3, log: '1a', commit: 1 },
    { leads: true, log: '1a', commit: 1 },
    { term: 2, leads: true, log: '' },
  ];
  const up = states.map((state, i) => ({ id: nodeId(i + 1), state, stored: () => [] }));

  const broken = replicatedLog(ALL).filter(
    ({ holds }) => holds({ nowMs: 0, size: 3, healed: [], faults: [], slow: [], sent: () => 0, up }) !== true,
  );

  expect(broken.map(({ name }) => name)).toEqual(['a leader has all committed entries']);
});

it.each([
  ['that keeps its log passes, although crashes take back entries', ['log'] as const, undefined],
  ['that forgets its log fails', [] as const, 'committed entries never change'],
])('in the simulator, a single node %s', (_name, durableFields, property) => {
  const node: Actor<{ log: string[] }, never, string, 'ok'> = {
    initial: { log: [] },
    durableFields,
    request(state, entry, token, { reply }) {
      state.log.push(entry);
      reply(token, 'ok');
    },
  };
  const system = defineSystem({
    name: 'single',
    nodes: [1],
    settings: () => ({}),
    paceMs: () => 50,
    machine: () => createMachine({ actors: { node } }),
    clients: { ask: (client, number) => `${client}:${number}` },
    properties: () =>
      replicatedLog<{ actors: { node: { log: string[] } } }, string>({
        log: ({ actors }) => actors.node.log,
        committed: ({ actors }) => actors.node.log.length,
      }),
  });

  const broken = Array.from(
    { length: 20 },
    (_, seed) => runSystem(system, system.storm(seed)).failure?.property,
  );

  expect(broken.find((name) => name !== undefined)).toBe(property);
});
