/** Runs the programs of the guide for users of etcd as they stand there: on real nodes that restart, and in the simulator. */

import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, it, onTestFailed, onTestFinished } from 'vitest';

import { createRealCluster, MAIN } from '../integration/real-cluster.js';
import { untilLevel } from '../upgrades/level.js';
import { FIRST_DAY, firstDayChecks, ONLY_LIVE_INSTANCE, saveFirstDay } from './first-day.js';

const NODES = [1, 2, 3];

it('the programs notice nothing of a rolling restart, and notice the death of a leader and an instance', async () => {
  const folder = saveFirstDay();
  const cluster = await createRealCluster();
  const children = new Map<string, ChildProcess>();
  const printed: { readonly host: string; readonly line: string }[] = [];
  const problems: string[] = [];
  const checks = firstDayChecks();
  const linesLike = (start: string) => printed.filter(({ line }) => line.startsWith(start));
  onTestFailed(() => void process.stderr.write(JSON.stringify(printed)));
  onTestFinished(async () => {
    for (const child of children.values()) child.kill('SIGKILL');
    await cluster.destroy();
    rmSync(folder, { recursive: true });
  });
  async function untilAllWork(): Promise<void> {
    await untilLevel(cluster, NODES);
    checks.demandProgress();
    await expect.poll(() => checks.unfinished()).toBeUndefined();
  }
  for (const node of NODES) cluster.start(node);
  await untilLevel(cluster, NODES);
  for (const [host, argv] of Object.entries(FIRST_DAY)) {
    const env = { ...process.env, WAVETANK_ENDPOINTS: cluster.endpoints.join() };
    const child = spawn(process.execPath, argv, { cwd: folder, env });
    children.set(host, child);
    createInterface(child.stderr).on('line', (line) => problems.push(`${host}: ${line}`));
    createInterface(child.stdout).on('line', (line) => {
      printed.push({ host, line });
      problems.push(...[checks.printed(host, line) ?? []].flat());
    });
  }
  await untilAllWork();
  const lists = linesLike('instances').length;

  for (const node of NODES) {
    await cluster.stop(node);
    cluster.start(node);
    await untilAllWork();
  }

  const [leader, ...others] = linesLike('leading');
  expect(others).toEqual([]);
  expect(linesLike('instances').slice(lists - 1)).toMatchObject([{ line: ONLY_LIVE_INSTANCE }]);

  for (const host of [leader?.host ?? '', 'billing']) children.get(host)?.kill('SIGKILL');

  await expect.poll(() => linesLike('report').at(-1)?.line).toBe('report has token 1');
  await expect.poll(() => linesLike('instances').at(-1)?.line).toBe('instances: ');
  expect(problems).toEqual([]);
});

it('the programs are valid in the first seeds of the simulator', () => {
  const system = join(dirname(MAIN), '../../test/guides/first-day-system.js');

  const { stdout } = spawnSync(
    process.execPath,
    [MAIN, 'sim', '--system', system, '--seeds', '3', '--jobs', '1', '--recheck', '0'],
    { encoding: 'utf8' },
  );

  expect(stdout).toContain('valid: 3 seeds, 0 failed, 0 unknown');
});
