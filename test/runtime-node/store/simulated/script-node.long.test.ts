import { expect, it } from 'vitest';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import { runtimeSystem } from '../../../../runtime-node/store/simulated/runtime-system.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { runSystem } from '../../../../sim/system/run.js';

const NODES = 3;

it('the clients of the runtime begin at different nodes, and then send their scripts to the same one', async () => {
  const system = runtimeSystem();
  const calm = chooseProfile(system, 'calm').storm(1);
  // No leader moves. All nodes refuse scripts while they start, so a client stays away from each for its first 10 s.
  const tuning = JSON.stringify({ placementIntervalMs: 0 });
  const settings = {
    ...calm.settings,
    WAVETANK_TUNING: tuning,
    WAVETANK_OWN_OPTIONS: '{}',
    LATE_PERCENT: '0',
  };
  const scenario = { ...calm, settings, calm: { ...calm.calm, atMs: 20_000 }, minimumMs: 20_000 };
  /** By client: the node of each of its scripts on shared lists. */
  const asked = new Map<number, number[]>();
  const ignore = (): void => undefined;

  const { verdict } = await inOwnTask(() =>
    runSystem(system, scenario, {
      observer: () => ({
        started: ignore,
        synced: ignore,
        crashed: ignore,
        stepped(host, _before, _turn, { effects }) {
          for (const effect of host > NODES ? effects : [])
            if (effect.type === 'Send' && effect.messages.some(({ data }) => data.includes('"shared-')))
              asked.set(host, [...(asked.get(host) ?? []), effect.to]);
        },
      }),
    }),
  );

  const nodesAt = (place: number): number => new Set([...asked.values()].map((all) => all.at(place))).size;
  expect([verdict, asked.size, nodesAt(0), nodesAt(-1)]).toEqual(['valid', 2, 2, 1]);
});
