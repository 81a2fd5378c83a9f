import { describe, expect, it } from 'vitest';
import { emptyOrderedMap, mapSet } from '../../../core/collections/ordered-map.js';
import { emptyRadixArray, radixSet } from '../../../core/collections/radix-array.js';
import {
  NO_COORDINATION,
  type Committer,
  type RunningCommit,
} from '../../../core/actors/coordinator/state.js';
import {
  NO_SCRIPTS,
  type OwnWrite,
  type ScriptRun,
  type ScriptsState,
} from '../../../core/actors/scripts/state.js';
import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { nodeId } from '../../../core/machine/units.js';
import { leftBehind } from '../../../sim/store/transactions/left.js';
import type { NodeClock } from '../../../sim/world/clock.js';
import type { NodeState } from '../../../core/node/state.js';
import { limitsOf } from '../../../core/settings/internal-limits.js';
import { checkNodeMemory } from '../../../sim/store/check/memory-rules.js';
import { checkScripts } from '../../../sim/store/check/script-rules.js';
import { verdictOf } from './check/support/states.js';

function scriptsWith(claimed: readonly string[], ...runs: readonly Partial<ScriptRun>[]): ScriptsState {
  return {
    ...NO_SCRIPTS,
    runs: runs.reduce((all, one, number) => radixSet(all, number, one as ScriptRun), NO_SCRIPTS.runs),
    claims: claimed.reduce((all, key) => mapSet(all, key, { waiters: undefined }), NO_SCRIPTS.claims),
  };
}

describe('the turns of scripts on keys', () => {
  const waiter = { sessionless: { type: 'Queued', keys: ['a', 'b'] } } as const;
  const judge = (scripts: ScriptsState): string =>
    verdictOf(() => checkScripts(1, undefined, scripts, () => undefined));

  it('let a script wait for one that has claimed its key', () => {
    expect(judge(scriptsWith(['a'], { claimed: ['a'] }, waiter))).toBe('holds');
  });

  it.each([
    ['a waiter whose keys are free', scriptsWith([], waiter)],
    ['a claim without a script', scriptsWith(['a'], waiter)],
    ['two scripts with one key', scriptsWith(['a'], { claimed: ['a'] }, { claimed: ['a'] })],
  ])('do not allow %s', (_, scripts) => {
    expect(judge(scripts)).toBe('scripts take turns on keys');
  });
});

it.each([
  [2_000, 'holds'],
  [1_000, 'memory stays within its shares'],
])('two remembered writes of 500 bytes with a share of %i give "%s"', (rememberedWriteBytes, verdict) => {
  const writes = mapSet(emptyOrderedMap<OwnWrite>(), 'a', {
    revision: 0,
    value: new Uint8Array(500),
    lastModified: ZERO_TIMESTAMP,
  });
  const scripts = { ...NO_SCRIPTS, written: { newer: writes, older: writes, newerBytes: 0 } };
  const shares = { ...limitsOf({}), rememberedWriteBytes, partitions: 1 };

  expect(verdictOf(() => checkNodeMemory(1, undefined, { scripts } as NodeState, shares))).toBe(verdict);
});

it.each<[string, Partial<NodeState>]>([
  [
    'one-round commits',
    {
      coordination: {
        ...NO_COORDINATION,
        commits: radixSet(NO_COORDINATION.commits, 1, {} as RunningCommit),
      },
    },
  ],
  [
    'transactions that wait for a commit',
    { coordination: { ...NO_COORDINATION, arrived: [{} as Committer] } },
  ],
  ['scripts', { scripts: { ...NO_SCRIPTS, count: 1 } }],
  ['claimed keys', { scripts: scriptsWith(['a']) }],
])('a run does not end while a node has %s', (what, remnant) => {
  const id = nodeId(1);
  const clock: NodeClock = { driftPpm: 0, frozen: false, sinceUs: 0, monotonicMs: 0, wallMs: 0 };
  const state = { groups: emptyRadixArray(), ...remnant } as NodeState;

  expect(leftBehind([{ id, state, clock }], [id], 0)).toBe(`node 1 has 1 ${what}`);
});
