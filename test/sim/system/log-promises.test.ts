import { expect, it } from 'vitest';
import { nodeId } from '../../../core/index.js';
import { replicatedLog, type Member, type ReplicatedLog } from '../../../sim/index.js';

interface State {
  term?: number;
  leads?: boolean;
  vote?: number;
  log?: string[];
  compacted?: number;
  commit?: number;
}
type Step = State & { node: number; isDown?: true; run?: number; lastWrite?: number; syncedWrite?: number };
type Description = ReplicatedLog<State, string>;

const PLAIN: Description = {
  term: ({ term = 1 }) => term,
  leads: ({ leads = false }) => leads,
  log: ({ log = [] }) => log,
  compacted: ({ compacted = 0 }) => compacted,
  committed: ({ commit = 0 }) => commit,
};
const PROMISING: Description = { ...PLAIN, votedFor: ({ vote }) => vote, commitsByMajority: true };

/** Three nodes start, and take these steps. No node hears that a write is synced. Gives the first problem. */
function check(steps: readonly Step[], description = PROMISING): unknown {
  const invariants = replicatedLog(description).flatMap(({ begin }) => begin?.() ?? []);
  const up = new Map<number, Member<State, unknown>>();
  const all: readonly Step[] = [{ node: 1 }, { node: 2 }, { node: 3 }, ...steps];
  return all
    .flatMap(({ node, isDown, run = 1, lastWrite = 0, syncedWrite = 0, ...state }) => {
      up.set(node, {
        id: nodeId(node),
        state,
        stored: () => [],
        writes: { run, lastWrite, syncedWrite, durableWrite: 0 },
      });
      if (isDown) up.delete(node);
      return invariants.map((holds) =>
        holds({ nowMs: 0, size: 3, healed: [], faults: [], slow: [], sent: () => 0, up: [...up.values()] }),
      );
    })
    .find((verdict) => verdict !== true);
}

const VOTES: Step = { node: 2, vote: 1 };
const LEADS: Step = { node: 1, vote: 1, leads: true };
const WRITES: Step = { node: 2, log: ['a'], lastWrite: 1 };
const COMMITS: Step = { node: 1, log: ['a'], commit: 1 };

it.each<[string, Step[], string]>([
  ['a second vote', [VOTES, { node: 2, vote: 3 }], 'now it votes for node 3'],
  ['a forgotten vote', [VOTES, { node: 2, run: 2 }], 'after a restart it is free to vote again'],
  [
    'a forgotten term',
    [
      { node: 2, term: 2 },
      { node: 2, run: 2 },
    ],
    'after a restart it is in term 1',
  ],
  ['a vote that is not synced', [{ ...VOTES, lastWrite: 1 }, LEADS], 'a vote for it is on only 1 of 3 disks'],
  ['a vote of an older term', [VOTES, { ...LEADS, term: 2 }], 'a vote for it is on only 1 of 3 disks'],
  ['an entry that is not synced', [WRITES, COMMITS], 'that entry is on only 1 of 3 disks (node 1)'],
  ['an entry that a restart lost', [WRITES, { node: 2, run: 2 }, COMMITS], 'only 1 of 3 disks'],
  ['another entry at the index', [{ node: 2, log: ['b'] }, COMMITS], 'only 1 of 3 disks'],
])('%s is reported, but only with the fields for it', (_, steps, problem) => {
  expect(check(steps)).toContain(problem);
  expect(check(steps, PLAIN)).toBeUndefined();
});

it.each<[string, Step[]]>([
  ['a voter is in a later term by now', [{ node: 2, term: 2 }, LEADS]],
  ['a loser notes the winner as its vote', [{ node: 3, vote: 3 }, VOTES, LEADS, { node: 3, vote: 1 }]],
  [
    'a crash undoes a vote that was not synced',
    [
      { ...VOTES, lastWrite: 1 },
      { node: 2, run: 2, vote: 3 },
    ],
  ],
  ['the disk has synced, and the node does not know yet', [WRITES, { ...WRITES, syncedWrite: 1 }, COMMITS]],
  ['the first of two writes of a step is synced', [{ ...WRITES, lastWrite: 2, syncedWrite: 1 }, COMMITS]],
  ['a node is down, and may have synced', [WRITES, { node: 2, isDown: true }, COMMITS]],
  ['the entry is in a snapshot', [{ node: 2, compacted: 1 }, COMMITS]],
])('nothing is reported if %s', (_, steps) => {
  expect(check(steps)).toBeUndefined();
});

it.each([
  [{ committed: undefined }, '`commitsByMajority` needs `log` and `committed`'],
  [{ leads: undefined }, '`votedFor` needs `term` and `leads`'],
  [{ commitsByMajority: 2 }, 'must be true or false'],
  [{ votedFor: () => 'n1' }, '`votedFor` gives "n1" for node 1'],
])('the description %o is refused', (change, message) => {
  expect(() => check([], { ...PROMISING, ...change } as unknown as Description)).toThrow(message);
});
