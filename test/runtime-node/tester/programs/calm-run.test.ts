import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { check, defineProcesses } from '../../../../runtime-node/processes/index.js';
import { runSweep } from '../../../../runtime-node/service/sweep/sweep.js';
import { evidenceLines, gapsInEvidence } from '../../../../sim/sweep/evidence.js';
import { mergeSweeps } from '../../../../sim/sweep/report.js';
import { verdictOf } from '../../../../sim/sweep/verdict.js';
import { addOutcomes, MAX_WARNINGS } from '../../../../sim/system/outcome.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { programIn } from './projects.js';
import { runWith, useFolder } from './support.js';

const folder = useFolder();
const NEEDS_PEER = `import { connect } from 'node:net'; connect(80, 'peer').on('error', () => process.exit(1));`;

/** Two seeds, in two shards. */
async function sweep(texts: Record<string, string>, more: object = {}) {
  const entries = Object.entries(texts).map(
    async ([name, text]) => [name, await folder.program(text, { faults: ['clock'] })] as const,
  );
  const processes = Object.fromEntries(await Promise.all(entries));
  const system = defineProcesses({ name: 'first', processes, ...more }) as unknown as AnySystem;
  const shard = (index: number) =>
    runSweep(system, { from: 1, seeds: 2, quiet: true, shard: { index, of: 2 } });
  return mergeSweeps([await shard(1), await shard(2)]);
}

describe('the calm run', () => {
  it('ends the sweep of a process that keeps exiting, with a bounded part of its log', async () => {
    const report = await sweep({
      a: `for (let n = 1; n <= 30; n += 1) console.log('line', n); process.exit(2);`,
    });

    expect([verdictOf(report), report.done]).toEqual(['invalid', []]);
    expect(report.failures).toMatchObject([{ property: 'no program keeps exiting', profile: 'calm' }]);
    expect(report.failures[0]?.detail).toMatch(
      /20 starts \(exit code 2\). Its last log lines:\n {2}line 23\n.*line 30$/s,
    );
  });

  it('reports another failure if no seed has one', async () => {
    let runs = 0;
    const watch = () => ({ atEnd: () => ((runs += 1) === 1 ? 'only calm' : undefined) });

    expect((await sweep({ a: '' }, { watch })).failures[0]).toMatchObject({
      property: 'only calm',
      profile: 'calm',
    });
  });

  it('fails the sweep also if the user has chosen a profile', async () => {
    let runs = 0;
    const watch = () => ({ atEnd: () => ((runs += 1) === 1 ? 'only calm' : undefined) });
    const system = defineProcesses({ name: 'first', processes: { a: await folder.program('') }, watch });

    const report = await runSweep(system as unknown as AnySystem, {
      from: 1,
      seeds: 1,
      quiet: true,
      profile: 'crashes',
    });

    expect([verdictOf(report), report.failures[0]?.profile]).toEqual(['invalid', 'calm']);
  });

  it('lets a process exit until its peer is up, but not for ever', async () => {
    const run = async (peer: string) =>
      (await runWith({ a: await folder.program(NEEDS_PEER), peer: await folder.program(peer) })).failure;

    expect(
      await run(`import { createServer } from 'node:net'; await sleep(9_000); createServer().listen(80);`),
    ).toBeUndefined();
    expect((await run(''))?.detail).toContain('peer listens on no port');
  });

  it('fails a server that does some work, but exits before it listens', async () => {
    const a = await folder.program(NEEDS_PEER.replace('exit(1)', 'exit(0)'));
    const peer = await folder.program(
      `note({}); await sleep(1_500); console.log('no key'); process.exit(1);`,
    );

    expect((await runWith({ a, peer })).failure?.detail).toMatch(/^peer has ended \d+ times.*\n {2}no key/);
  });

  it('only warns of exits before any work, because a peer may be late', async () => {
    expect(await runWith({ a: await folder.program('await sleep(2_000); process.exit(1);') })).toMatchObject({
      verdict: 'valid',
      warnings: ['a ends again and again without any fault (exit code 1)'],
    });
  });

  it('gives no verdict on a program that works, and then exits with an error again and again', async () => {
    const a = await folder.program('await sleep(300); note({}); process.exit(1);');

    expect(await runWith({ a })).toMatchObject({
      verdict: 'unknown',
      excuse: expect.stringContaining('accept: { "a program exits often: a"') as string,
    });
  });
});

describe('the report of programs', () => {
  const server = `import { createServer } from 'node:http'; createServer(({ url }, response) => response.writeHead(Number(url.slice(1))).end()).listen(80);`;
  const sweepOf = (...urls: string[]) =>
    sweep({
      server,
      client: `import { get } from 'node:http'; for (const url of ${JSON.stringify(urls)}) get(url).on('error', () => {});`,
    });

  it('counts the requests of own clients, and has no verdict if none succeeded', async () => {
    const [some, redirected, refused] = [
      await sweepOf('http://server/200', 'http://server/404'),
      await sweepOf('http://server/302'),
      await sweepOf('http://server:81/200'),
    ];

    expect(gapsInEvidence(some)).toEqual([]);
    expect(evidenceLines(some)[0]).toBe('2 of 4 requests succeeded while the faults lasted');
    expect(gapsInEvidence(redirected).join()).toMatch(/A redirect is no success.*HTTP 302/s);
    expect(refused.warnings?.join()).toMatch(/no request succeeded.*port 80, not on 81/);
  });

  it('prints a warning once in a test that passes', async () => {
    const a = await programIn(
      {
        'main.js': `require('fs').readFileSync('config/.env'); if (process.env.A + process.env.B !== '13') throw 0;`,
        'config/.env': 'C=4',
        '.env': Buffer.from('\ufeffA=1\r\nB=2', 'utf16le'),
      },
      () => ({ envFiles: ['.env'], env: { B: '3' } }),
    );
    const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    onTestFinished(() => write.mockRestore());

    await check(
      defineProcesses({
        name: 'secret',
        processes: { a, b: a },
        atEnd: { ends: ({ exits }) => exits.length > 0 },
      }),
      { seeds: 3 },
    );

    expect(write.mock.calls.join().match(/warning: .*\.env/g)).toHaveLength(1);
  });

  it('keeps a bounded number of warnings, the same in any order', () => {
    const all = Array.from({ length: 50 }, (_, n) => addOutcomes({ warnings: [String(n)] }));

    const sum = all.reduce((a, b) => addOutcomes(a, b));

    expect(sum.warnings).toHaveLength(MAX_WARNINGS);
    expect(all.reduceRight((a, b) => addOutcomes(a, b))).toEqual(sum);
  });
});
