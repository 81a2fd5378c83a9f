/**
 * The shipped alerts, evaluated by promtool. Each test scrapes real nodes in some states, and repeats those scrapes for hours of
 * promtool's time.
 */

import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createRealCluster, type RealCluster } from '../integration/real-cluster.js';
import { serviceFile } from '../integration/service-file.js';
import { DEPLOY } from '../runtime-node/deploy/files.js';
import { writeProject } from '../runtime-node/tester/programs/projects.js';
import { needProgram } from './programs.js';

const RULES = join(DEPLOY, 'monitoring/alerts.yaml');
const PATIENT = { timeout: 120_000, interval: 100 };
const SCRAPE_S = 15;
const BEGIN_S = Date.now() / 1_000;
/** Longer than the `for` of every alert but that of upgrades. */
const DURATION_S = 9_000;
const SERVICE = `import { defineReplicated } from 'wavetank';
  export const system = defineReplicated({ name: 'idle', initial: {}, apply: () => 1 });`;
/** These describe the computer that runs the test. */
const OF_COMPUTER = /^wavetank_disk_free_bytes/;

/** The values by series, with the labels that Prometheus adds. */
type Scrape = ReadonlyMap<string, number>;

async function scrape(cluster: RealCluster, nodes: readonly number[]): Promise<Scrape> {
  const series = new Map<string, number>();
  for (const [place, endpoint] of cluster.endpoints.entries()) {
    const target = `job="wavetank",instance="n${place + 1}"`;
    const text = nodes.includes(place + 1)
      ? await fetch(`${endpoint}/metrics`).then(
          (answer) => answer.text(),
          () => '',
        )
      : '';
    series.set(`up{${target}}`, Number(text !== ''));
    for (const [, name = '', labels, value = ''] of text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
      // promtool's clock begins at 0.
      const shift = /(?:start_time|timestamp)_seconds$/.test(name) ? BEGIN_S : 0;
      series.set(
        `${name}{${[target, labels ?? []].flat().join()}}`,
        Number(value.replace('Inf', 'Infinity')) - shift,
      );
    }
  }
  return series;
}

function valuesOf(series: Scrape, pattern: RegExp): readonly number[] {
  return [...series].flatMap(([name, value]) => (pattern.test(name) ? value : []));
}

async function scrapeWhen(
  cluster: RealCluster,
  nodes: readonly number[],
  holds: (series: Scrape) => boolean,
): Promise<Scrape> {
  let series: Scrape = new Map();
  await expect.poll(async () => holds((series = await scrape(cluster, nodes))), PATIENT).toBe(true);
  return series;
}

/** @param freePart the part of each disk that is free. */
function firing(scrapeAt: (seconds: number) => Scrape, freePart = 0.5): readonly string[] {
  const scrapes = Array.from({ length: DURATION_S / SCRAPE_S + 1 }, (_, place) => scrapeAt(place * SCRAPE_S));
  const valueIn = (series: Scrape, name: string): string => {
    const value = OF_COMPUTER.test(name) ? series.get(name.replace('free', 'size')) : series.get(name);
    return value === undefined
      ? 'stale'
      : String(OF_COMPUTER.test(name) ? value * freePart : value).replace('Infinity', 'Inf');
  };
  const names = new Set([...new Set(scrapes)].flatMap((series) => [...series.keys()]));
  const rules = readFileSync(RULES, 'utf8');
  const test = {
    interval: `${SCRAPE_S}s`,
    input_series: [...names]
      .filter((series) => rules.includes(series.replace(/\{.*/, '')))
      .map((series) => ({
        series,
        values: scrapes.map((each) => valueIn(each, series)).join(' '),
      })),
    // promtool prints the samples only where they are not the expected ones, so none is expected.
    promql_expr_test: [
      {
        expr: `group by (alertname) (count_over_time(ALERTS{alertstate="firing"}[${DURATION_S}s])) or vector(1)`,
        eval_time: `${DURATION_S}s`,
        exp_samples: [],
      },
    ],
  };
  const file = join(writeProject({}), 'test.json');
  writeFileSync(file, JSON.stringify({ rule_files: [RULES], evaluation_interval: '1m', tests: [test] }));
  const { stdout, stderr } = spawnSync(needProgram('promtool'), ['test', 'rules', file], {
    encoding: 'utf8',
  });
  expect(stdout + stderr).toMatch(/got: ?"?\{/);
  return [...new Set((stdout + stderr).match(/(?<=alertname=\\?"Wavetank)\w+/g))].sort();
}

it('promtool accepts the rules', () => {
  expect(spawnSync(needProgram('promtool'), ['check', 'rules', RULES]).status).toBe(0);
});

describe.each(['the store', 'a replicated service'])('%s', (kind) => {
  async function start() {
    const cluster = await createRealCluster(
      3,
      3,
      kind === 'the store' ? ['--partitions', '2'] : ['--system', await serviceFile(SERVICE)],
    );
    onTestFinished(() => cluster.destroy());
    for (const node of [1, 2, 3]) cluster.start(node);
    const healthy = await scrapeWhen(
      cluster,
      [1, 2, 3],
      (series) =>
        valuesOf(series, /^wavetank_ready/).join() === '1,1,1' &&
        valuesOf(series, /^wavetank_disk_size/).length === 3 &&
        !valuesOf(series, /^wavetank_(node_avoided|detours|partitions_without_leader)/).some(Boolean) &&
        valuesOf(series, /^wavetank_raft_leader_node/).every(Boolean) &&
        new Set(valuesOf(series, /^wavetank_raft_applied_lag/)).size <= 1 &&
        [0, 1, 2].every(
          (group) =>
            new Set(valuesOf(series, new RegExp(`^wavetank_raft_commit_index.*group="${group}"`))).size <= 1,
        ),
    );
    return { cluster, healthy };
  }

  it('has no alert while it is healthy, and the right ones for a filling disk, a lost node and a lost majority', async () => {
    const { cluster, healthy } = await start();
    await cluster.kill(3);
    const withoutOne = await scrapeWhen(
      cluster,
      [1, 2],
      (series) => valuesOf(series, /^wavetank_node_avoided.*member="3".*silent/).join() === '1,1',
    );
    await cluster.kill(2);
    const alone = await scrapeWhen(
      cluster,
      [1],
      (series) => valuesOf(series, /^wavetank_ready/).join() === '0',
    );

    expect(firing(() => healthy)).toEqual([]);
    expect(firing(() => healthy, 0.1)).toEqual(['DiskFilling']);
    expect(firing(() => withoutOne)).toContain('NodeDown');
    expect(firing(() => alone)).toEqual(expect.arrayContaining(['NodeDown', 'NodeNotReady', 'Unavailable']));
  });

  it('has an alert for a node that keeps failing', async () => {
    const { cluster } = await start();
    const reasons = (series: Scrape, reason: string) =>
      valuesOf(series, new RegExp(`^wavetank_node_avoided.*"n[12]".*member="3".*${reason}`)).join();
    let away: Scrape;
    let back: Scrape;
    do {
      cluster.pause(3);
      away = await scrapeWhen(cluster, [1, 2], (series) => reasons(series, 'silent') === '1,1');
      cluster.resume(3);
      back = await scrapeWhen(cluster, [1, 2, 3], (series) => reasons(series, 'silent') === '');
    } while (reasons(back, 'unsteady') === '');

    expect(firing((seconds) => (seconds % 17 < 5 ? away : back))).toContain('NodeAvoided');
  });
});
