import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { check, httpClients, httpService, redis } from '../../../../runtime-node/processes/index.js';
import { explainFailure } from '../../../../runtime-node/service/sweep/explain.js';
import { describeVerdict } from '../../../../runtime-node/service/sweep/sweep-text.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import { comparisonLines } from '../../../../sim/sweep/comparison-summary.js';
import { parseScenario } from '../../../../sim/scenario/schema.js';
import { failureText } from '../../../../sim/story/report-text.js';
import { failureOfSeed, mergeSweeps } from '../../../../sim/sweep/report.js';
import { untestedBy, verdictOf } from '../../../../sim/sweep/verdict.js';
import { chooseVariant } from '../../../../sim/system/choose-variant.js';
import { runSystem } from '../../../../sim/system/run.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { useFolder } from '../programs/support.js';
import { ASK, compare, systemOf, type Service } from './support.js';

const folder = useFolder();
const COUNTER: Service = {
  hosts: { cache: await redis({ faults: [] }) },
  code: `${ASK}
    const count = async () => (FIXED ? ask('INCR', 'count:a') : ask('SET', 'count:a', Number(await ask('GET', 'count:a')) + 1));
    serve({ 'POST /a': count, 'POST /b': count, 'GET /year': () => { if (new Date().getUTCFullYear() !== 2031) throw 401; } });`,
  lines: [{ method: 'POST', path: '/a' }],
};
const withCounter = (more: Partial<Service> = {}) => systemOf(folder, { ...COUNTER, ...more });

it('refuses a system of an earlier release, and does not leave out its comparison', async () => {
  const { toolHooks: _, ...earlier } = (await withCounter()) as AnySystem & { toolHooks?: object };

  await expect(compare(earlier)).rejects.toThrow(/earlier release.*npx wavetank/);
});

describe('a finding', async () => {
  const system = await withCounter();
  const { findings, report } = await compare(system, { seeds: 5 });
  const [finding] = findings as [(typeof findings)[number]];
  const name = join(folder.path, 'failure');
  const explained = await inOwnTask(() => explainFailure(finding, system, { profile: 'all' }, name));

  it('ends the sweep before its seeds, and shows the keys of each order', () => {
    expect([verdictOf(report), report.done]).toEqual(['invalid', []]);
    expect(failureText(explained.report)).toMatch(
      /broken +race.*A then B +200, 200 +1 new key \(value "2".*this run +200, 200 +1 new key \(value "1".* A .*GET.* B .*SET.* A .*SET.*as a test +await check/s,
    );
  });

  it('is plain data, so a worker can send it', () => {
    expect(structuredClone(finding)).toEqual(finding);
  });

  it('has a story without the commands that read the keys', () => {
    expect(failureText(explained.report)).not.toMatch(/PTTL/);
  });

  it('has a scenario that fails as a test, and passes once the service is fixed', async () => {
    const fixed = await inOwnTask(() => runSystem(system, { ...finding.scenario, variant: 'fixed' }));

    await expect(check(system as never, { scenario: `${name}.json` })).rejects.toThrow(/breaks "race"/);
    expect(failureOfSeed({ report: fixed, rechecked: false, divergence: undefined })).toBeUndefined();
  });

  it('has a scenario without a verdict once its requests are refused', async () => {
    const moved = await withCounter({ code: 'serve({});' });

    await expect(check(moved as never, { scenario: `${name}.json` })).rejects.toThrow(
      /no verdict.*no longer succeed/s,
    );
  });

  it.each([
    [{ steps: [] }, 'without the step 1000'],
    [
      { steps: [{ number: 1_000, from: 1_000, route: 'a', recorded: { method: 'POST', path: 'a' } }] },
      'begins with',
    ],
    [{ experiment: { type: 'race', start: { step: 1_000 }, calls: [] } }, 'given 0 calls'],
  ])('has a scenario that is refused with %j', (change, text) => {
    const edited = { ...finding.scenario, comparison: { ...finding.scenario.comparison, ...change } };

    expect(JSON.stringify(parseScenario(edited, { compared: system.rules as never }))).toContain(text);
  });
});

describe('a sweep', () => {
  it('reports one source line once', async () => {
    const system = await withCounter({
      lines: ['/a', '/b'].map((path) => ({ method: 'POST', path })),
      clients: { compare: { trials: 25 } },
    });

    const { keys, report } = await compare(system, { keepGoing: true });

    expect(keys).toEqual(['race: POST /a']);
    expect(comparisonLines(report.comparison)).toContainEqual(
      expect.stringMatching(/^one cause.*'race: POST \/a', 'race: POST \/b', at .*\.ts:\d+$/),
    );
  });

  it('accepts a harmless race of a route, and still reports another', async () => {
    const code = `${ASK} serve({ async 'POST /a'() {
      await ask('SET', 'views:a', Number(await ask('GET', 'views:a')) + 1);
      if (FIXED || !(await ask('GET', 'done:a'))) await ask('RPUSH', 'tasks:a', 'x'), await ask('SET', 'done:a', 1);
    } });`;
    const [harmless = ''] = (
      await compare(chooseVariant(await withCounter({ code, accept: { 'half done': 'known' } }), 'fixed'))
    ).keys;

    const { keys, report } = await compare(
      await withCounter({ code, accept: { [harmless]: 'known', 'half done': 'known' } }),
    );

    expect([harmless, keys]).toEqual(['race: POST /a (views:*.value)', ['race: POST /a (tasks:*.value)']]);
    expect(report.accepted).toHaveProperty([harmless]);
  });

  it('passes what is accepted or ignored, and names an entry of ignore that matches nothing', async () => {
    const accepted = await compare(await withCounter({ accept: { 'race: POST /a': 'known' } }));
    const ignored = await compare(await withCounter({ clients: { ignore: ['count:*', 'other:*'] } }));

    expect([accepted.keys, accepted.report.accepted, ignored.keys]).toEqual([[], { 'race: POST /a': 0 }, []]);
    expect(ignored.report.comparison?.warnings).toEqual([
      '"other:*" in `ignore` matches no table, column, key or outside service.',
    ]);
  });

  it('begins at the time of the recording, and is unknown if nothing writes', async () => {
    const lines = [
      { path: '/year', at: '2031-05-05T00:00:00Z' },
      { method: 'POST', path: '/gone' },
    ];

    const { report } = await compare(await withCounter({ lines }), { seeds: 1 });

    expect([verdictOf(report), report.comparison?.neverSucceeded]).toEqual([
      'unknown',
      { 'POST /gone': '404' },
    ]);
    expect(untestedBy(report)[0]).toMatch(/^too few of the recorded routes that write replay/);
    expect(report.requests?.['recorded']?.misses?.['401']).toBeUndefined();
  });

  it('runs no seed if no recorded request succeeds, and names a link without a value', async () => {
    const lines = [{ method: 'POST', path: '/a', headers: { 'x-key': '{{key}}' } }];

    const { report } = await compare(await withCounter({ lines }), { seeds: 1 });

    expect([verdictOf(report), report.done]).toEqual(['unknown', []]);
    expect(report.comparison?.neverSucceeded['POST /a']).toContain('a value for {{key}}');
  });

  it('starts a service again that exits with code 0', async () => {
    const code = `${ASK} serve({ 'POST /exit': () => process.exit(0), 'POST /a': () => ask('INCR', 'a') });`;
    const lines = ['/exit', '/a'].map((path) => ({ method: 'POST', path }));
    // The first run of a sweep sends only this request.
    const clients = { requests: { a: { method: 'POST', path: '/a' } } };

    const { report } = await compare(await withCounter({ code, lines, clients }));

    expect(report.comparison?.writing).toEqual(['POST /a']);
  });

  it('has no verdict if the confirmation of a suspect has none', async () => {
    const system = await withCounter();
    const cut = {
      ...system,
      begin: (scenario, context) =>
        scenario.comparison?.type === 'experiment'
          ? {
              ...system.begin(scenario, context),
              outcome: () => ({}),
              startClients: () => undefined,
              unfinished: () => 0,
            }
          : system.begin(scenario, context),
    } satisfies typeof system;

    const { report, keys } = await compare(cut);

    expect([keys, untestedBy(report)[0]]).toEqual([
      [],
      expect.stringMatching(/POST \/a could not be tried from a fresh start/),
    ]);
  });

  it('deals its batches to shards, and makes none of them again when it is resumed', async () => {
    const system = chooseVariant(await withCounter(), 'fixed');
    const options = { report: join(folder.path, 'sweep.json'), resume: true };
    const first = await compare(system, { ...options, shard: { index: 1, of: 2 } });
    const second = await compare(system, { shard: { index: 2, of: 2 } });
    let batches = 0;

    const resumed = await compare(system, {
      ...options,
      shard: { index: 1, of: 2 },
      signal: { throwIfAborted: () => void (batches += 1) } as AbortSignal,
    });

    expect([second.report.comparison?.batches, batches]).toEqual([{}, 0]);
    expect(resumed.report.comparison).toEqual(first.report.comparison);
    expect(comparisonLines(mergeSweeps([second.report, first.report]).comparison)).toEqual([
      'compared: 1 route that writes, 1 pair in 1 overlap, 0 faults',
    ]);
  });

  it('says in the line of its verdict how much it has left out', async () => {
    const lines = ['/a', '/b', '/gone'].map((path) => ({ method: 'POST', path }));
    const system = await withCounter({
      lines,
      clients: { compare: { trials: 1 }, notReplayed: { 'POST /gone': 'it is gone' } },
    });

    const { report } = await compare(chooseVariant(system, 'fixed'), { seeds: 1 });

    expect(describeVerdict(report, {} as never, [])).toMatch(
      /^valid: 1 seed, 0 failed, 0 unknown; replayed 2 of 3 routes that write; the comparison left out 1 route and 7 of 8 experiments$/m,
    );
  });

  it('ends the tour when its time is over, unless other sweeps need the same plan', async () => {
    const lines = ['/a', '/b'].flatMap((path) => [
      { sequence: path },
      ...Array(6).fill({ method: 'POST', path }),
    ]);
    const system = chooseVariant(await withCounter({ lines }), 'fixed');
    const seconds = 1e-6;

    const { report } = await compare(system, { seconds });
    const shard = await compare(system, { seconds, shard: { index: 1, of: 2 } });
    const saved = await compare(system, { seconds, report: join(folder.path, 'timed.json') });

    expect(comparisonLines(report.comparison)).toContain(
      'not compared, because of --seconds: 6 requests, with all of POST /b',
    );
    expect([report, shard.report, saved.report].map((each) => each.comparison?.writing.length)).toEqual([
      1, 2, 2,
    ]);
  });

  it('finds a charge that the service repeats, among the requests of httpClients', async () => {
    const system = await systemOf(folder, {
      hosts: { pay: httpService({ answers: { 'POST /charges': {} }, faults: [] }) },
      code: `const charge = (key) => new Promise((done, fail) => http.request('http://pay/charges', { method: 'POST', headers: FIXED ? { 'idempotency-key': key } : {} }, (answer) => done(void answer.resume())).on('error', fail).end());
        serve({ 'POST /pay': () => { const key = String(Math.random()); return charge(key).catch(() => charge(key)); } });`,
      clients: { requests: { pay: { method: 'POST', path: '/pay' } }, compare: { trials: 10 } },
    });

    expect((await compare(system)).keys).toEqual(['done twice: pay']);
    expect((await compare(chooseVariant(system, 'fixed'))).keys).toEqual([]);
  });
});

it.each([
  [{ requests: undefined }, /requests must have requests by name/],
  [{ recorded: 7 }, /recorded is 7, but must be the path/],
  [{ recorded: 'no-such-file.jsonl' }, /no-such-file\.jsonl/],
  [{ compare: { trial: 5 } }, /compare is \{ trial: 5 \}, but must be/],
  [{ compare: true, ignore: 'audit' }, /ignore is 'audit', but must be a list/],
  [{ compare: true, strict: true, failOn: [] }, /delete `strict` and `failOn` from its options/],
  [{ compare: true, idempotent: ['/drop'] }, /must list hosts with their routes/],
  [{ strict: false }, /delete `strict` from its options/],
  [{ ignore: ['audit'] }, /the comparison, which is off/],
])('httpClients refuses %j', (options, error) => {
  expect(() =>
    httpClients({ url: 'http://server', requests: { a: { path: '/' } }, ...options } as never),
  ).toThrow(error);
});
