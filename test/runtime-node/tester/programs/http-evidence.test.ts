import { compileFunction } from 'node:vm';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  defineProcesses,
  httpClients,
  type HttpClientsOptions,
  type ProcessesDefinition,
  type ProcessSystem,
  type ProgramOptions,
} from '../../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import type { Scenario } from '../../../../sim/scenario/scenario.js';
import { shrinkRun } from '../../../../sim/shrink/run.js';
import { findingsOfCounts, gapsInEvidence, warningsOf } from '../../../../sim/sweep/evidence.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { runSystem } from '../../../../sim/system/run.js';
import { runs } from '../../../support/tiers.js';
import { useFolder } from './support.js';

const folder = useFolder();
const SEEDS = { plain: 1, burst: 3, tabs: 4, earlyFaults: 5 };
const BY_PATH = `response.writeHead(Number(url.slice(1)), url === '/302' ? { location: '/login' } : {}).end('why');`;

interface Extras extends Pick<ProcessesDefinition, 'watch' | 'judge'> {
  /** Runs before the service listens. */
  readonly start?: string;
  readonly faults?: ProgramOptions['faults'];
}

async function service(
  handler: string,
  options: Partial<HttpClientsOptions> = {},
  { start = '', faults = [], ...checks }: Extras = {},
): Promise<ProcessSystem> {
  const text = `import { createServer } from 'node:http'; import fs from 'node:fs'; let count = 0; ${start}
    createServer(async ({ url }, response) => { ${handler} }).listen(80);`;
  const clients = httpClients({
    url: 'http://server',
    requests: { get: { path: '/200' } },
    faults: [],
    ...options,
  });
  const processes = { server: await folder.program(text, { faults }), clients };
  return defineProcesses({ name: 'service', processes, ...checks });
}

type Drawn = ReturnType<ProcessSystem['storm']>;

/** The clients make few operations. */
function short(scenario: Drawn, operationsPerClient = 4): Drawn {
  return { ...scenario, workload: { ...scenario.workload, operationsPerClient } };
}

function run(system: ProcessSystem, seed = SEEDS.plain, operations?: number) {
  return inOwnTask(() => runSystem(system, short(system.storm(seed), operations)));
}

describe('the requests of a run', () => {
  it('count a redirect as a success only if they name its status', async () => {
    const requests = { plain: { path: '/302' }, named: { path: '/302', status: 302 } };

    const report = await run(await service(`console.log('asked'); ${BY_PATH}`, { requests }));

    expect(report.requests?.['named']?.underFaults?.succeeded).toBeGreaterThan(0);
    expect(warningsOf(report)).toEqual([
      expect.stringMatching(/^no request "plain" succeeded.*`status: 302`.*HTTP 302 to \/login.*asked$/s),
    ]);
  });

  it.each([new Headers({ token: 'a' }), new Map([['token', 'a']]), [['token', 'a']]].map((each) => [each]))(
    'send their headers also from %o',
    async (headers) => {
      const handler = `response.writeHead(response.req.headers.token === 'a' ? 200 : 401).end();`;

      const report = await run(
        await service(handler, { requests: { get: { path: '/', headers } as never } }),
      );

      expect(report.requests?.['get']?.succeeded).toBeGreaterThan(0);
    },
  );

  it('fail if they get 429 for ever after the faults, unless they expect that', async () => {
    const handler = `response.writeHead((count += 1) < 4 ? 200 : 429).end();`;
    const requests = { get: { path: '/200', status: [200, 429] } };

    expect((await run(await service(handler))).failure).toMatchObject({
      property: 'the service answers',
      detail: expect.stringMatching(/HTTP 429.*`status: \[200, 429\]`/s) as string,
    });
    expect((await run(await service(handler, { requests }))).verdict).toBe('valid');
  });

  it('wait for a rate limit that ends', async () => {
    const handler = `response.writeHead((count += 1) < 4 || count > 15 ? 200 : 429).end();`;

    const { verdict, requests } = await run(await service(handler));

    expect([verdict, requests?.['get']?.succeeded]).toEqual(['valid', 4]);
  });

  it('have tested nothing if only the setup, or only reads succeeded', async () => {
    const gapsOf = async (options: Partial<HttpClientsOptions>) =>
      gapsInEvidence(await run(await service(BY_PATH, options)));
    const login = { method: 'POST', path: '/200' };

    expect(await gapsOf({ setup: { login }, requests: { get: { path: '/401' } } })).toEqual([
      expect.stringMatching(/^no request succeeded while the faults lasted.*HTTP 401 why/s),
    ]);
    expect(
      await gapsOf({ setup: { login }, requests: { both: [{ path: '/200' }, { path: '/400', body: {} }] } }),
    ).toEqual([expect.stringMatching(/^no writing request succeeded.*"both".*HTTP 400/s)]);
  });

  it('have tested something if a property expects their refusal', async () => {
    const watch: Extras['watch'] = () => ({
      exchanged: ({ ok }) => (ok ? 'a stranger is refused' : undefined),
    });

    const report = await run(
      await service(BY_PATH, { requests: { put: { method: 'PUT', path: '/401' } } }, { watch }),
    );

    expect(gapsInEvidence(report)).toEqual([]);
    expect(warningsOf(report)).toContainEqual(expect.stringMatching(/^no request "put" succeeded/));
  });

  /** Whether a run in which each request gets 404 has tested something. `code` is the body of `watch`. */
  async function isTestedBy(code: string): Promise<boolean> {
    const watch = compileFunction(code) as NonNullable<Extras['watch']>;
    const requests = { put: { method: 'PUT', path: '/404' } };
    const report = await run(await service(BY_PATH, { requests }, { watch }), SEEDS.plain, 2);
    expect(report.failure).toBeUndefined();
    return gapsInEvidence(report).length === 0;
  }

  it('have tested the same under each equivalent form of a check', async () => {
    const meanings = fc.constantFrom(
      { name: 'put', is: false, isTested: true },
      { name: 'read', is: true, isTested: false },
      { name: 'read', is: false, isTested: false },
    );
    const comparisons = fc.constantFrom<(is: boolean) => string>(
      (is) => `status ${is ? '===' : '!=='} 404`,
      (is) => `404 ${is ? '===' : '!=='} status`,
      (is) => `!(status ${is ? '!=' : '=='} 404)`,
      (is) => `${is ? '' : '!'}[404].includes(status)`,
    );
    const layouts = fc.constantFrom<(isBad: string) => string>(
      (isBad) => `return { exchanged: ({ name, status }) => (${isBad} ? 'bad' : undefined) }`,
      (isBad) => `return { exchanged(e) { const { name, status, ok } = e; if (${isBad}) return 'bad'; } }`,
      (isBad) =>
        `const f = ({ name, status }) => ${isBad}; return { exchanged(e) { if (f(e)) return 'bad'; } }`,
    );

    await fc.assert(
      fc.asyncProperty(meanings, comparisons, layouts, async ({ name, is, isTested }, compare, layout) => {
        expect(await isTestedBy(layout(`name === '${name}' && status > 0 && ${compare(is)}`))).toBe(isTested);
      }),
      { numRuns: runs(100, 20) },
    );
  });

  it.each([
    'e.ok && e.body.id === undefined',
    'e.ok && e.body.list.length > 0',
    "e.ok && e.request.path === '/404'",
    'e.ok && e.status !== 201',
    "e.ok && typeof process.cwd() !== 'string'",
    '(count += 1) > 1 && e.ok === true',
  ])('have tested nothing if a check rejects only the successes with %s', async (isBad) => {
    expect(await isTestedBy(`let count = 0; return { exchanged(e) { if (${isBad}) return 'bad'; } }`)).toBe(
      false,
    );
  });

  it('include no made-up one, and `watch` is called once', async () => {
    const seen: unknown[] = [];
    let watchers = 0;
    const isWrong = (status: unknown): boolean => seen.push(status) > 0 && status !== 404;
    const watch: Extras['watch'] = () => {
      watchers += 1;
      return { exchanged: ({ status }) => (isWrong(status) ? 'bad' : undefined) };
    };

    const report = await run(await service(BY_PATH, { requests: { b: { path: '/404' } } }, { watch }));

    expect(gapsInEvidence(report)).toEqual([]);
    expect([new Set(seen), watchers]).toEqual([new Set([404]), 1]);
  });

  it('fail the run if `exchanged` returns false', async () => {
    const watch = (() => ({ exchanged: ({ ok }: { ok: boolean }) => !ok })) as never;

    expect((await run(await service(BY_PATH, {}, { watch }))).failure?.detail).toContain('returns false');
  });

  it('do not count a success after the faults', async () => {
    const report = await run(await service(BY_PATH), SEEDS.plain, 0);

    expect(report.requests?.['get']).toMatchObject({ succeeded: 1, underFaults: { succeeded: 0 } });
  });

  it('leave `final` to a client that has the answer for it, and say if none has', async () => {
    const report = await run(
      await service(BY_PATH, {
        setup: { login: ({ client }) => ({ path: client === 1 ? '/429' : '/200' }), admin: { path: '/403' } },
        final: {
          own: ({ last }) => ({ path: last('login').request.path }),
          all: ({ last }) => ({ path: last('admin').request.path }),
        },
      }),
    );

    expect(report.requests?.['own']?.succeeded).toBe(1);
    expect(findingsOfCounts(report, false)).toContainEqual(
      expect.objectContaining({ rule: 'a final request is never sent', place: 'all' }),
    );
  });
});

describe('a status from 500 without any fault', () => {
  const FLAKY = `if (++count % 3 === 0) { console.error('deadlock'); response.statusCode = 500; } response.end();`;
  const TOLD = /GET http:\/\/server\/200 gets HTTP 500.*deadlock/s;

  it("fails also if a retry hides it, unless serverErrors is 'allow'", async () => {
    const verdictWith = async (options: Partial<HttpClientsOptions>) =>
      (await run(await service(FLAKY, { retries: 1, ...options }))).verdict;

    expect([await verdictWith({}), await verdictWith({ serverErrors: 'allow' })]).toEqual([
      'invalid',
      'valid',
    ]);
  });

  it('fails, unless the request expects it', async () => {
    const failureOf = async (status: number[]) =>
      (await run(await service(FLAKY, { requests: { get: { path: '/200', status } } }))).failure;

    expect(await failureOf([200])).toMatchObject({
      property: 'no server error without a fault',
      detail: expect.stringMatching(TOLD) as string,
    });
    expect(await failureOf([200, 500])).toBeUndefined();
  });

  it('may be 503 only for a request that overlaps another', async () => {
    const ofConflict = `response.writeHead(++count > 1 ? 503 : 200); await sleep(200); count -= 1; response.end();`;
    const alone = await service(`response.writeHead(++count % 3 === 0 ? 503 : 200).end();`, { clients: 1 });
    const { verdict, requests } = await run(await service(ofConflict), SEEDS.plain, 8);

    expect([verdict, Object.keys(requests?.['get']?.misses ?? {})]).toEqual(['valid', ['503']]);
    expect((await run(alone)).failure?.property).toBe('no server error without a fault');
  });

  it('is none while the service starts, or under faults', async () => {
    const start = 'let isReady = false; setTimeout(() => (isReady = true), 3_000);';
    const starting = await service('response.writeHead(isReady ? 200 : 503).end();', {}, { start });
    const disturbed = await service(FLAKY, {}, { faults: ['pause'] });

    expect([(await run(starting)).verdict, (await run(disturbed)).verdict]).toEqual(['valid', 'valid']);
  });
});

describe('the start of a service', () => {
  const firstFaultOf = ({ faults }: Scenario): number => Math.min(...faults.map(({ atMs }) => atMs));

  it.each([2_000, 200_000])('comes before the faults if it takes %i ms, except in some seeds', async (ms) => {
    const system = await service(BY_PATH, {}, { start: `await sleep(${ms});`, faults: ['clock'] });

    const [plain, early] = await inOwnTask(() => [
      system.storm(SEEDS.plain),
      system.storm(SEEDS.earlyFaults),
    ]);

    expect(firstFaultOf(plain as Drawn)).toBeGreaterThan(ms);
    expect(firstFaultOf(early as Drawn)).toBeLessThan(ms);
    expect((await run(system)).requests?.['get']?.underFaults).toEqual({ sent: 12, succeeded: 12 });
  });

  const throwsUntil = (starts: number): string =>
    `fs.appendFileSync('starts', 'x'); if (fs.readFileSync('starts').length < ${starts}) throw new Error('not yet');`;

  it('may throw, if a later start answers', async () => {
    expect(await run(await service(BY_PATH, {}, { start: throwsUntil(3) }))).toMatchObject({
      verdict: 'valid',
      warnings: [expect.stringMatching(/^server ended before its first answer.*not yet/)],
    });
  });

  it('fails with its exception after a bounded number of starts', async () => {
    let starts = 0;
    const watch = () => ({ ended: () => void (starts += 1) });

    const { failure } = await run(await service(BY_PATH, {}, { start: throwsUntil(100), watch }));

    expect([failure?.property, starts]).toEqual(['no program throws', 6]);
  });

  it('is over with the first answer', async () => {
    const handler = `if (count++ === 2 && !fs.existsSync('once')) { fs.writeFileSync('once', ''); throw new Error('late'); } response.end();`;

    const { failure } = await run(await service(handler, { clients: 1 }, { faults: ['clock'] }));

    expect(failure?.detail).toContain('late');
  });
});

describe('several open requests of one client', () => {
  const POOL_OF_5 = `if (++count > 5) throw new Error('the pool is full'); await sleep(50); count -= 1; response.end();`;
  const shrunk = (system: ProcessSystem, seed: number) =>
    inOwnTask(() => shrinkRun(system, short(chooseProfile(system, 'calm').storm(seed), 8), { maxRuns: 40 }));

  it('come as a burst that fills a pool, and that shrinks', async () => {
    const system = await service(POOL_OF_5);

    expect((await run(system)).verdict).toBe('valid');
    expect((await shrunk(system, SEEDS.burst))?.size.operations).toBeLessThan(12);
  });

  it.each([
    [500, 'no server error without a fault'],
    [503, undefined],
  ])('may be refused with 503, but not fail: status %i', async (status, property) => {
    const handler = `response.writeHead(++count > 5 ? ${status} : 200); await sleep(50); count -= 1; response.end();`;
    const system = chooseProfile(await service(handler), 'calm');

    expect((await run(system, SEEDS.burst)).failure?.property).toBe(property);
  });

  it('let a slow request outlive the next one of its login, and that shrinks', async () => {
    const system = await service(
      `if (url === '/slow') { const was = sessions.has(cookie); await sleep(100); if (was) sessions.add(cookie); }
       else if (url === '/in') response.setHeader('set-cookie', 's=' + ++count), sessions.add('s=' + count);
       else if (url === '/out') sessions.delete(cookie);
       response.end(String(sessions.has(cookie)));`.replaceAll(
        /\(cookie\)/g,
        '(response.req.headers.cookie)',
      ),
      {
        setup: { login: { path: '/in' } },
        requests: { slow: { path: '/slow' }, leave: [{ path: '/out' }, { path: '/me' }, { path: '/in' }] },
      },
      {
        start: 'const sessions = new Set();',
        watch: () => ({
          exchanged: ({ request, body }) =>
            request.path === '/me' && body === 'true' ? 'a logout holds' : undefined,
        }),
      },
    );

    const small = await shrunk(system, SEEDS.tabs);

    expect(small?.failure.detail).toContain('had several open requests');
    expect(small?.size.operations).toBeLessThanOrEqual(4);
  });

  it('fail a watcher that assumes one at a time, and name the option', async () => {
    const watch: Extras['watch'] = () => {
      const ends: number[] = [];
      return {
        exchanged: ({ client, sentAtMs, atMs }) =>
          sentAtMs < (ends[client] ?? 0) ? 'one at a time' : void (ends[client] = atMs),
      };
    };

    const { failure } = await run(await service(BY_PATH, {}, { watch }), SEEDS.burst);

    expect(failure).toMatchObject({
      property: 'one at a time',
      detail: expect.stringContaining('`overlap: false`') as string,
    });
  });

  it('fail a watcher if they meet a rate limit', async () => {
    const limited = `response.writeHead(++count > 5 ? 429 : 200); await sleep(50); count -= 1; response.end();`;
    const watch: Extras['watch'] = () => ({
      exchanged: ({ status }) => (status === 429 ? 'nobody is refused: 429' : undefined),
    });

    const { failure } = await run(await service(limited, {}, { watch }), SEEDS.burst);

    expect(failure).toMatchObject({
      property: 'nobody is refused',
      detail: expect.stringContaining('`overlap: false`') as string,
    });
  });

  it.each([{ overlap: false }, { clients: 1 }])('do not occur with %j', async (options) => {
    const system = await service(BY_PATH, options);

    const drawn = await inOwnTask(() =>
      [SEEDS.burst, SEEDS.tabs].map((seed) => system.storm(seed).workload.logins),
    );

    expect(drawn).toEqual([undefined, undefined]);
  });

  it('are at most two for a checker of histories', async () => {
    const system = await service(BY_PATH, {}, { judge: () => ({ verdict: 'valid', failure: undefined }) });

    const drawn = await inOwnTask(() =>
      [SEEDS.burst, SEEDS.tabs].map((seed) => system.storm(seed).workload.clients),
    );

    expect(drawn).toEqual([3, 4]);
  });
});
