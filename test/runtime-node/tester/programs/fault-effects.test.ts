import { expect, it } from 'vitest';
import { defineProcesses, postgres } from '../../../../runtime-node/processes/index.js';
import { SessionFaults } from '../../../../runtime-node/tester/databases/session.js';
import { parseScenario } from '../../../../sim/scenario/schema.js';
import { systemsOf } from '../../../../sim/system/rules.js';
import { runWith, useFolder } from './support.js';

const folder = useFolder();
const window = { atMs: 500, untilMs: 3_000, target: { node: 1 } };

it.each([
  [{ type: 'KillAtFileChange', nth: 1 }, `fs.writeFileSync('a', 'b')`],
  [{ type: 'FullDisk', freeBytes: 0 }, `fs.writeFile('a', 'bc', () => {})`],
  [{ type: 'FailLookups', how: 'fail' }, `dns.lookup('peer', () => {})`],
  [{ type: 'FailLookups', how: 'stall' }, `dns.lookup('peer', () => {})`],
  [
    { type: 'BreakConnection', how: 'reset', atByte: 0 },
    `net.connect(80, 'peer').on('error', () => {}).write('a')`,
  ],
  [{ type: 'SlowReader' }, `net.connect(80, 'peer').write('a')`],
] as const)('%j counts as an effect only where it meets a call', async (fault, call) => {
  const peer = await folder.program(`import net from 'node:net';
    net.createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(80);`);
  const effectsWith = async (text: string): Promise<readonly unknown[]> => {
    const app =
      await folder.program(`import dns from 'node:dns'; import fs from 'node:fs'; import net from 'node:net';
      await sleep(1000); ${text}; await sleep(9000);`);
    const { felt } = await runWith({ app, peer }, [{ ...fault, ...window }]);
    return [felt[`${fault.type} struck`], felt[fault.type]];
  };

  expect([await effectsWith(''), await effectsWith(call)]).toEqual([
    [1, undefined],
    [1, 1],
  ]);
});

it('a fault of a session counts under its kind when its moment comes', () => {
  const faults = new SessionFaults();
  faults.begin({ type: 'SessionFault', kind: 'late commit', skip: 1 });

  const counts = (['late statement', 'late commit', 'late commit'] as const).map(
    (kind) => (faults.take([kind]), [...faults.faultEffects]),
  );

  expect(counts).toEqual([[], [], ['SessionFault: late commit']]);
});

it('a scenario may aim a fault only at a host on which it can act', async () => {
  const system = defineProcesses({
    name: 'both',
    processes: { app: await folder.program(''), db: await postgres() },
  });
  const problemsWith = (seed: number, faults = system.storm(seed).faults): unknown => {
    const parsed = parseScenario({ ...system.storm(seed), faults }, systemsOf(system));
    return parsed.ok ? [] : parsed.problems.map(({ expected }) => expected);
  };

  expect(
    problemsWith(1, [
      { type: 'Failover', lostMs: 1, ...window },
      { type: 'Deploy', atMs: 1, target: { node: 2 } },
    ]),
  ).toEqual(['2', '1']);
  for (let seed = 1; seed <= 28; seed += 1) expect(problemsWith(seed)).toEqual([]);
});
