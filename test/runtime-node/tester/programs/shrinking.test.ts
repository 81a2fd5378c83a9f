import { expect, it } from 'vitest';
import { defineProcesses, httpClients } from '../../../../runtime-node/processes/index.js';
import { printFound } from '../../../../runtime-node/service/sweep/early-text.js';
import { createShrinkProgress } from '../../../../runtime-node/service/sweep/shrink-progress.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import { shrinkRun } from '../../../../sim/shrink/run.js';
import { reportFailure } from '../../../../sim/story/report.js';
import { runSystem } from '../../../../sim/system/run.js';
import { defined } from '../../../support/defined.js';
import { useFolder } from './support.js';

const folder = useFolder();

async function service(handler: string, finishWithinMs?: number) {
  const text = `import { createServer } from 'node:http'; const start = Date.now();
    createServer(({ url }, response) => { ${handler} }).listen(80);`;
  const system = defineProcesses({
    name: 'service',
    ...(finishWithinMs && { finishWithinMs }),
    processes: {
      server: await folder.program(text, { faults: ['pause'] }),
      clients: httpClients({
        url: 'http://server',
        requests: { get: ({ unique }) => ({ path: `/${unique}` }) },
        faults: [],
      }),
    },
  });
  const storm = await inOwnTask(() => system.storm(1));
  let runs = 0;
  const counted: typeof system = { ...system, begin: (...given) => ((runs += 1), system.begin(...given)) };
  return { system: counted, storm, runs: () => runs };
}

it('the first candidate of a service has only the requests of its story, and one run comes before it', async () => {
  const { system, storm, runs } = await service(
    `if (url === '/c2-12') throw new Error('a bug'); response.end();`,
  );
  const seen: number[][] = [];

  const shrunk = await inOwnTask(() =>
    shrinkRun(system, storm, { onProgress: ({ size }) => seen.push([runs(), size.operations, size.faults]) }),
  );

  const { rows } = defined(await inOwnTask(() => reportFailure(system, storm)));
  const told = new Set(rows.flatMap(({ request }) => request ?? [])).size;
  expect(shrunk?.before.operations).toBeGreaterThan(told);
  expect(seen[0]?.slice(0, 2)).toEqual([2, told]);
  expect(shrunk).toMatchObject({ size: { operations: 1, faults: 0 }, unfinished: false });
});

it('a stall does not shrink to a slow recovery', async () => {
  // After the request c1-2 it is silent forever. After c1-1 it is silent for longer than the final phase of a shrinking
  // candidate.
  const { system, storm } = await service(
    `globalThis.until = Math.max(globalThis.until ?? 0, { '/c1-1': start + 50_000, '/c1-2': Infinity }[url] ?? 0);
     if (Date.now() > until || url.startsWith('/c1-0') && Date.now() < start + 100) response.end();`,
    120_000,
  );

  const { scenario } = defined(await inOwnTask(() => shrinkRun(system, storm)));

  expect(scenario.calm.limitMs).toBe(120_000);
  expect(scenario.workload.operations).toMatchObject([{ client: 1, number: 2 }]);
  expect((await inOwnTask(() => runSystem(system, scenario))).failure?.property).toBe('the service answers');
});

it('shrinking shows its progress on a terminal at once, and in a log only when it is slow', () => {
  const size = {
    operations: 2,
    clients: 1,
    faults: 1,
    nodes: 3,
    decisions: undefined,
    virtualMs: 5,
    events: 9,
  };
  const shownAt = (isTTY: boolean, times: readonly number[]) => {
    let [text, now] = ['', 0];
    const display = createShrinkProgress(
      'seed 1',
      false,
      { isTTY, write: (more) => Boolean((text += String(more))) },
      () => now,
    );
    for (now of times) display.show({ runs: now, pass: 'fewer faults', size });
    return [...text.matchAll(/shrinking seed 1: (\d+) run/g)].map(([, runs]) => Number(runs));
  };

  expect(shownAt(true, [1, 50, 200])).toEqual([1, 200]);
  expect(shownAt(false, [1, 9_000, 11_000, 12_000])).toEqual([11_000]);
});

it('a failure takes one line until its report', () => {
  let text = '';

  printFound({ seed: 1, verdict: 'invalid', property: 'p\nbroken', detail: 'd', atMs: 1 } as never, 'again', {
    isTTY: false,
    write: (more) => Boolean((text += String(more))),
  });

  expect(text).toMatch(/^found: p.*: again\n$/);
});
