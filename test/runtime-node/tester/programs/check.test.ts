import { describe, expect, it } from 'vitest';
import { check, defineProcesses } from '../../../../runtime-node/processes/index.js';
import { linearizable } from '../../../../sim/system/linearizable.js';
import { long, runs } from '../../../support/tiers.js';
import { useFolder } from './support.js';
import { system as journal } from './systems/journal.js';
import { system as payments } from './systems/payments.js';

const folder = useFolder();

describe('check', () => {
  long.it('finds an answer before fsync within 10 seeds, and tells the power cut', async () => {
    await expect(check(journal, { seeds: 10, variant: 'early-answer' })).rejects.toThrow(
      /breaks "no confirmed entry is lost".*(=>|gets) 200.*server loses power.*loses .*new data of journal/s,
    );
  });

  it('finds a retry without an idempotency key within 10 seeds, and tells the exchanges and the log', async () => {
    await expect(check(payments, { seeds: 10, variant: 'no-key' })).rejects.toThrow(
      /breaks "no order is charged twice".*\nshrunk +to [^\n]* 1 fault, from.*sends POST \/orders\/\d+ to bank.*logs: order \d+ is tried again: TimeoutError/s,
    );
  });

  it.each([journal, payments])('passes the correct $name', async (system) => {
    await expect(check(system, { seeds: runs(200, 4) })).resolves.toBeUndefined();
  });

  it('gives the recorded calls to a checker of histories', async () => {
    const server = await folder.program(`import { createServer } from 'node:http';
      let count = 0;
      createServer((_, response) => response.end(String((count += 1)))).listen(80);`);
    const client = await folder.program(
      `for (;; await sleep(500)) await record('next', async () => (await fetch('http://server')).json()).catch(() => {});`,
    );
    const judge = linearizable(0, (count: number, _: string) => [count + 1, count + 1]);
    const counter = (faults: ('pause' | 'kill')[]): Promise<void> =>
      check(
        defineProcesses({
          name: 'counter',
          processes: { server: server.with({ faults }), client: client.with({ faults }) },
          judge,
        }),
        {
          seeds: 4,
          shrinkRuns: 10,
        },
      );

    await expect(counter(['pause'])).resolves.toBeUndefined();
    await expect(counter(['kill'])).rejects.toThrow('breaks "linearizability"');
  });

  it('tells the open call of a program that hangs, and only once what it repeats', async () => {
    const a = await folder.program(`setInterval(() => console.log('beat', Date.now()), 5_000);
      await record('save', () => new Promise(() => {}));`);
    const watch = (): { unfinished(): string } => ({ unfinished: () => 'nothing is saved' });

    const told = await check(defineProcesses({ name: 'hang', processes: { a }, watch }), {
      seeds: 1,
      profile: 'calm',
      shrinkRuns: 1,
    }).catch(String);

    expect(told).toMatch(/^waits +a has no result of "save" \(since \d+ ms\)\n +a repeats: logs: beat/m);
    expect(String(told).match(/beat/g)).toHaveLength(1);
  });

  it('tells WebSocket frames, and folds their heartbeats', async () => {
    const server =
      await folder.program(`import { WebSocketServer } from 'ws'; new WebSocketServer({ port: 80 })
      .on('connection', (socket) => socket.on('message', () => note({})));`);
    const client =
      await folder.program(`import WebSocket from 'ws'; const socket = new WebSocket('ws://server');
      for (let n = 0; n < 12; n += 1) { await sleep(200); socket.ping(); } socket.send('save');`);
    const system = defineProcesses({
      name: 'frames',
      processes: { server, client },
      watch: () => ({ note: () => 'wrong' }),
    });

    const told = String(await check(system, { seeds: 1, profile: 'calm', shrinkRuns: 1 }).catch(String));

    expect(told).toMatch(
      /sends WebSocket ping to server; again about every 200 ms.*gets WebSocket .*text save/s,
    );
    expect(told.match(/sends WebSocket ping/g)?.length).toBeLessThanOrEqual(3);
  });

  it('fails when the programs do not finish, note nothing, miss a goal or run differently twice', async () => {
    const processes = { a: await folder.program(`reach('start');`) };
    const sweep = (more: object): Promise<void> =>
      check(defineProcesses({ name: 'idle', processes, ...more }), { seeds: 1, shrinkRuns: 5 });
    let starts = 0;
    Object.assign(Math.max, { runs: () => (starts += 1) });
    const changing = await folder.program(`note({ runs: Math.max.runs() });`);

    await expect(sweep({ watch: () => ({ unfinished: () => 'the job is not done' }) })).rejects.toThrow(
      /have not finished.*the job is not done/,
    );
    await expect(sweep({ watch: () => ({ note: () => undefined }) })).rejects.toThrow('nothing was checked');
    await expect(
      sweep({ sometimes: ['start', 'end'], watch: () => ({ atEnd: () => undefined }) }),
    ).rejects.toThrow(/reached: end$/);
    await expect(sweep({ processes: { changing } })).rejects.toThrow(
      'A second run of the seed went another way',
    );
    Reflect.deleteProperty(Math.max, 'runs');
  });

  it('gives each host only the faults that it allows', async () => {
    const steady = await folder.program(`note({}); setInterval(() => note({ type: 'tick' }), 100);`, {
      faults: ['clock'],
    });
    const system = defineProcesses({
      name: 'spared',
      processes: { steady, other: steady.with({ faults: ['kill', 'power cut'] }) },
      watch: () => ({
        ended: (process) => (process === 'steady' ? 'steady lives: it has ended' : undefined),
      }),
    });

    await expect(check(system, { seeds: 16 })).resolves.toBeUndefined();
  });
});
