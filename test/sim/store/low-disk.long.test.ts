import { describe, expect, it } from 'vitest';
import { scenarioOf } from '../../../sim/store/profiles/profiles.js';
import type { KeyValueScenario } from '../../../sim/store/settings.js';
import { run } from '../../../sim/store/system.js';

const REFUSED = 'new data refused for want of disk space';

/** Three nodes without other faults, whose disks have little free space for some time. */
function low(fromMs: number, untilMs: number, checksIdentity = false): KeyValueScenario {
  const calm = scenarioOf('calm', 1);
  const { settings, workload } = calm;
  return {
    ...calm,
    nodes: 3,
    spares: 0,
    settings: { ...settings, node: { ...settings.node, meta: true, checksIdentity } },
    workload: { ...workload, clients: 4, operationsPerClient: 30 },
    faults: [1, 2, 3].map((node) => ({ type: 'LowDisk', atMs: fromMs, untilMs, target: { node } })),
    calm: { ...calm.calm, atMs: 8_000, heal: 'all' },
    minimumMs: 9_000,
  };
}

describe('nodes with little free disk space', () => {
  it('refuse new data, and take it again when there is more space', () => {
    const report = run(low(1_000, 4_000));

    expect(report.failure).toBeUndefined();
    expect(report.felt['LowDisk']).toBe(3);
    expect(report.reached[REFUSED]).toBeGreaterThan(0);
    expect(report.answered).toBe(report.operations);
  });

  it('know of it when they become members', () => {
    const report = run(low(0, 4_000, true));

    expect(report.failure).toBeUndefined();
    expect(report.reached[REFUSED]).toBeGreaterThan(0);
  });

  it.each([true, false])('are spared by the leader, also if it misses the end of that (meta: %s)', (meta) => {
    const { settings, ...scenario } = low(0, 0);
    const reports = [1, 2].map((node) =>
      run({
        ...scenario,
        settings: { ...settings, partitions: 1, node: { ...settings.node, meta } },
        faults: [
          { type: 'LowDisk', atMs: 1_000, untilMs: 5_000, target: { node } },
          { type: 'Isolate', atMs: 4_500, untilMs: 7_500, target: { node } },
        ],
      }),
    );

    expect(reports.map(({ failure, verdict }) => failure ?? verdict)).toEqual(['valid', 'valid']);
    expect(reports.map(({ reached }) => REFUSED in reached)).toEqual([true, true]);
  });

  it('are told again when they restart', () => {
    const scenario = low(1_000, 6_000);
    const restart = { type: 'Blackout', atMs: 2_000, untilMs: 2_100 } as const;

    const report = run({ ...scenario, faults: [...scenario.faults, restart] });

    expect(report.failure).toBeUndefined();
    expect(report.felt['LowDisk']).toBe(6);
  });
});
