import { expect, it } from 'vitest';
import { monotonicMs, wallMs } from '../../../../core/index.js';
import type { NodeState } from '../../../../core/node/state.js';
import { createClockRules } from '../../../../sim/store/check/clock-rules.js';
import { EPOCH_MS } from '../../../../sim/world/clock.js';
import { verdictOf } from './support/states.js';

const BROKEN = 'timestamps stay near the clocks of a majority';

it.each([
  ['hears all voters', 2, 1_000, BROKEN],
  ['misses a voter, and only its wall clock is wrong', 1, 0, BROKEN],
  ['misses a voter, and its monotonic clock has gained as much', 1, 1_000, 'holds'],
])('a timestamp that is a second ahead, of a node that %s', (_what, heard, gainedMs, verdict) => {
  const rules = createClockRules(
    { voters: 3, maxClockErrorMs: 100, slackMs: 0 },
    () => 0,
    () => undefined,
  );
  const time = { source: 'majority', reports: Array.from({ length: heard }) };
  const stateAt = (wall: number) => ({ incarnation: 'run', time, clock: { wall } }) as unknown as NodeState;
  for (const node of [1, 2, 3]) rules.read(node, { monotonic: monotonicMs(0), wall: wallMs(EPOCH_MS) });
  rules.checkNode(1, stateAt(EPOCH_MS));

  rules.read(1, { monotonic: monotonicMs(gainedMs), wall: wallMs(EPOCH_MS + 1_000) });

  expect(verdictOf(() => rules.checkNode(1, stateAt(EPOCH_MS + 1_000)))).toBe(verdict);
});
