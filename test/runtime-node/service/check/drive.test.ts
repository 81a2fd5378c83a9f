import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { driveTest } from '../../../../runtime-node/service/check/drive.js';
import type { DriverOf } from '../../../../runtime-node/test/index.js';
import { drive as driveWithFiles } from '../../../../runtime-node/tools/systems/drive.js';
import { SWEEP_WORKER } from '../../../../runtime-node/tools/systems/workers.js';
import { createMachine, defineSystem, workloads, type Actor } from '../../../../runtime-node/wavetank.js';
import type { Assumptions, Scenario } from '../../../../sim/index.js';
import { shrinkRun } from '../../../../sim/shrink/run.js';
import { AHEAD, proxied } from '../../../sim/system/role-systems.js';

/** The search for the file of a system reads all imports of this test, which is slow. */
const drive: typeof driveWithFiles = (system, steps, options = {}) =>
  driveTest(system, steps as never, options, { callers: [], worker: SWEEP_WORKER });

type Message = { to: 'copy'; type: 'Copy' | 'Beat'; value: number | null };
type Own = { value: number | null; beats: number; heard: number };

/** A register that answers at once, and copies each write to the others. */
const copy: Actor<Own, Message, number | 'read', number | null, 'beat' | 'rare'> = {
  initial: { value: null, beats: 0, heard: 0 },
  durableFields: ['value', 'beats'],
  start(_own, { setTimer }) {
    setTimer('beat', 100);
    setTimer('rare', 350);
  },
  timeout(own, name, { peers, sendToNode, setTimer }) {
    if (name === 'rare') return;
    own.beats += 1;
    for (const to of peers) sendToNode(to, { to: 'copy', type: 'Beat', value: null });
    setTimer('beat', 100);
  },
  request(own, request, token, { peers, sendToNode, reply }) {
    if (request !== 'read') own.value = request;
    if (request !== 'read')
      for (const to of peers) sendToNode(to, { to: 'copy', type: 'Copy', value: request });
    reply(token, own.value, 'now');
  },
  receive(own, { type, value }) {
    own.heard += 1;
    if (type === 'Copy') own.value = value;
  },
};

const register = (assumes: Assumptions = {}) =>
  defineSystem({
    name: 'copies',
    nodes: [2, 3],
    settings: () => ({}),
    paceMs: () => 100,
    assumes,
    machine: (member) => createMachine({ ...member, actors: { copy } }),
    workload: workloads.register<number | 'read', number | null>({
      requests: { read: () => 'read', write: ({ value }) => value },
      results: { read: (value) => value },
    }),
    properties: ({ atEnd }) => [
      atEnd('only the test writes', (_cluster, history) =>
        history.every(({ input }) => input.type === 'read' || input.value < 1_000),
      ),
    ],
  });
type Run = DriverOf<ReturnType<typeof register>>;
const own = (run: Run, node: number): Own => run.state(node).actors.copy;
const write = (run: Run, value = 7) => run.ask(1, { type: 'write', value });

beforeEach(() => {
  const before = process.cwd();
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-drive-'));
  process.chdir(folder);
  return () => {
    process.chdir(before);
    rmSync(folder, { recursive: true });
  };
});

describe('a test that is written step by step', () => {
  it('passes if the checks of the system hold', () =>
    driveWithFiles(register(), (run) => {
      expect(write(run).answer).toBe(7);
      expect(run.waiting()).toMatchObject([{ from: 1, to: 2, type: 'Copy' }]);
      run.deliver({ type: 'Copy' });
      expect(run.ask(2, { type: 'read' }).answer).toBe(7);
    }));

  it.each([2, 3, 4, 5])('writes nothing after its last step, with seed %i', (seed) =>
    expect(drive(register(), (run) => run.runFor(1), { seed })).resolves.toBeUndefined(),
  );

  it('fails by the final reads, which no write precedes, and leaves a scenario that shrinks', async () => {
    const system = register();
    const lost = (run: Run) => (run.fireTimer(2), write(run), run.lose());
    for (const seed of [3, 2, 1])
      await expect(drive(system, lost, { seed })).rejects.toThrow(
        /the test of "copies" breaks "linearizability".*look +npx wavetank view/s,
      );

    const scenario = 'wavetank-failure-files/1.json';
    const small = shrinkRun(system, JSON.parse(readFileSync(scenario, 'utf8')) as Scenario<object>);
    expect(small?.scenario.schedule?.steps.map(({ type }) => type)).not.toContain('Timer');
  });

  it('ends at the step that breaks an invariant, even if the test catches that', async () => {
    const taken: string[] = [];
    const steps = (run: DriverOf<ReturnType<typeof proxied>>): void => {
      run.ask('proxy', 'id');
      run.deliverAll({ from: ['proxy', 'server'] });
      taken.push(`${run.cluster.roles.proxy[0]?.state.actors.proxy.seen}`);
      expect(() => run.restart('server', { disk: 'empty' })).toThrow(AHEAD);
    };

    await expect(drive(proxied({ disks: 'empty' }), steps)).rejects.toThrow(
      /breaks "no proxy is ahead".*server 2 +restarts/s,
    );
    expect(taken).toEqual(['1']);
  });

  it('gives its own failure a trace', async () => {
    await expect(drive(register(), (run) => expect(write(run).answer).toBe(8))).rejects.toThrow(
      /expected 7.*npx wavetank view wavetank-failure-files.steps\.jsonl/s,
    );

    expect(readdirSync('wavetank-failure-files')).toContain('steps.jsonl');
  });

  it('loses held writes in a crash, also after an overdue timer', async () => {
    const after = (sync: boolean) => (run: Run) => {
      run.holdWrites(1);
      write(run);
      run.fireTimer(2, 'rare');
      run.deliver({ to: 1 });
      if (sync) run.sync(1);
      run.restart(1);
      expect(own(run, 1).value).toBe(sync ? 7 : null);
      run.deliverAll();
    };

    await drive(register(), after(true));
    await expect(drive(register(), after(false))).rejects.toThrow('breaks "linearizability"');
  });

  it.each<Assumptions>([{}, { linksKeepOrder: true, linksLose: false }, { linkMs: 7 }])(
    'runs for a time with %j',
    (assumes) =>
      drive(register(assumes), (run) => {
        run.runFor(450);
        expect([run.cluster.nowMs, own(run, 1)]).toEqual([450, { value: null, beats: 4, heard: 4 }]);
        run.runFor(1_000, { until: () => own(run, 2).heard === 6 });
        expect(run.cluster.nowMs).toBeLessThan(610);
      }),
  );

  it('keeps the messages that `only` leaves out, and repeats one', () =>
    drive(register(), (run) => {
      run.runFor(250, { only: { to: 1 } });
      expect([own(run, 1).heard, own(run, 2).heard, run.waiting().length]).toEqual([2, 0, 2]);
      run.repeat({ to: 1 });
      expect(own(run, 1).heard).toBe(3);
    }));

  it('gives a run that has the same states when it is repeated', () =>
    fc.assert(
      fc.asyncProperty(
        fc.array(fc.tuple(fc.nat(5), fc.integer({ min: 1, max: 3 })), { maxLength: 12 }),
        async (actions) => {
          let wanted = '';
          const states = new Set<string>();
          const base = register();
          const system = {
            ...base,
            listenerOf: () => ({
              stepped: (...[, , , { state }]: [never, never, never, { state: unknown }]) =>
                void states.add(JSON.stringify(state)),
            }),
          };
          await drive(
            system,
            (run) => {
              for (const [kind, node] of [...actions, [0, 1] as const])
                [
                  () => run.fireTimer(node),
                  () => run.restart(node),
                  () => run.deliverAll({ to: node }),
                  () => run.runFor(60 * node),
                  () => run.jumpClock(node, 5),
                  () => run.holdWrites(node),
                ][kind]?.();
              wanted = JSON.stringify(run.state(1));
              states.clear();
            },
            { nodes: 3 },
          );
          expect(states).toContain(wanted);
        },
      ),
      { numRuns: 10, seed: 1 },
    ));
});

it.each<[string, (run: Run) => unknown, Assumptions?]>([
  [
    'no message matches {"type":"Beat"}. Under way: Copy from 1 to 2',
    (run) => (write(run), run.deliver({ type: 'Beat' })),
  ],
  ['no message matches', (run) => run.lose()],
  ['Did you mean "Copy"?', (run) => (write(run), run.deliverAll({ type: 'Cpoy' }), run.deliverAll())],
  ['Did you mean "from"?', (run) => run.deliverAll({ form: 1 } as never)],
  ['there is no node 3', (run) => run.crash(3)],
  ['node 2 is down', (run) => (run.crash(2), run.fireTimer(2))],
  ['has no timer "bat"', (run) => run.fireTimer(1, 'bat')],
  ['`until` has not become true', (run) => run.runFor(10, { until: () => false })],
  ['runFor takes 0 or more', (run) => run.runFor(NaN)],
  ['has no write that waits', (run) => run.sync(1)],
  ['that lacks `value`', (run) => run.ask(1, { type: 'write' })],
  ['the workload has no "wirte"', (run) => run.ask(1, { type: 'wirte', value: 1 })],
  ['the keys are k1', (run) => run.ask(1, { type: 'read', key: 'a' })],
  ['needs each value to be unique', (run) => (write(run), write(run))],
  ['`assumes.disks` does not let', (run) => run.restart(1, { disk: 'empty' })],
  ['assumes.maxDown', (run) => (run.crash(1), run.crash(2)), { maxDown: 1 }],
  ['lets no wall clock jump', (run) => run.jumpClock(1, 5), { clockJumps: 'none' }],
  ['`linksLose: false`', (run) => (write(run), run.lose()), { linksLose: false }],
  [
    'must arrive first',
    (run) => (write(run), run.fireTimer(1), run.deliver({ type: 'Beat' })),
    { linksLose: false, linksKeepOrder: true },
  ],
  ['do not let so much time pass', (run) => (write(run), run.fireTimer(1)), { linkMs: 5, linksLose: false }],
])('refuses a mistake: %s', async (words, steps, assumes) => {
  await expect(drive(register(assumes), (run) => void steps(run))).rejects.toThrow(words);
});

it('refuses wrong options, and a step after the end', async () => {
  let kept: Run | undefined;
  await drive(register(), (run) => void (kept = run));

  expect(() => kept?.fireTimer(1)).toThrow('the test has ended');
  await expect(drive(register(), () => undefined, { nodes: 5 })).rejects.toThrow('has 2 or 3 nodes');
  await expect(drive(register(), () => undefined, { varaint: 'a' } as never)).rejects.toThrow(
    'Did you mean "variant"?',
  );
  await expect(drive(proxied(), (run) => void run.ask('server', 'id'))).rejects.toThrow('takes no requests');
});
