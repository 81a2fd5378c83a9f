import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defineEffect, defineEntity, defineWorkflow } from '../../../core/index.js';
import { defineProcesses, httpClients } from '../../../runtime-node/processes/index.js';
import type { AnySystem, Makers, Scenario } from '../../../sim/index.js';
import { summaryOf } from '../../../sim/page/details.js';
import type { PageRow, Selection } from '../../../sim/page/protocol.js';
import { isStep, positionOf, selectedRows } from '../../../sim/page/row-position.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { entitySystem } from '../../../sim/store/entities/system.js';
import { keyValueSystem } from '../../../sim/store/system.js';
import { allRowsOf } from '../../../sim/story/all-rows.js';
import { watchRun } from '../../../sim/story/watch.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { formOf } from '../../../sim/system/form-of.js';
import { subjectOf } from '../../../sim/system/plain-subject.js';
import { runSystem } from '../../../sim/system/run.js';
import { buildTimeline, stateAt } from '../../../sim/trace/timeline.js';
import { useFolder } from '../../runtime-node/tester/programs/support.js';
import { runs } from '../../support/tiers.js';
import { quiet, systemOf } from '../story/systems.js';
import { anyOf, proxied } from '../system/role-systems.js';
import { fileOf, view } from './viewing.js';

const folder = useFolder();

/** Node 1 passes each request on, and a node throws at its sixth message. */
const relay = systemOf<{ count: number }>({
  initial: { count: 0 },
  request(_own, value, token, { reply, sendToNode }) {
    for (const node of [2, 3]) sendToNode(node, { to: 'one', type: 'Note', value });
    reply(token, 0);
  },
  receive(own) {
    if ((own.count += 1) === 6) throw new Error('too many');
  },
});

/** All commands are equal, so only `count` tells their states apart. */
const counter = defineReplicated({
  name: 'counter',
  initial: { count: 0 },
  apply: (state, _command: 'add') => void (state.count += 1),
  commands: fc.constant('add' as const),
  always: { 'is small': ({ count }) => count < 8 },
});

const charge = defineEffect({
  name: 'charge',
  timeoutMs: 100,
  idempotencyKey: 'perCall',
  run: (_cents: number) => Promise.resolve(true),
  fake: { initial: { count: 0 }, receive: (fake) => (fake.count += 1) > 0 },
});
const tally = defineEntity({
  name: 'tally',
  initial: { count: 0 },
  receive: (state, _message: 'add') => void (state.count += 1),
  messages: fc.constant('add' as const),
});
const order = defineWorkflow({
  name: 'order',
  *run({ call }, cents: number) {
    for (let part = 0; part < 3; part += 1) yield* call(charge, cents);
  },
  messages: fc.constant({ start: 1 }),
});
const shop = entitySystem([tally, order, charge], {
  always: { 'few charges': ({ fake }) => fake(charge).count < 3 },
});

const SERVER = `import { createServer } from 'node:http';
  let count = 0;
  setInterval(() => console.log('tick'), 50).unref();
  createServer((_, response) => { console.log('asked'); response.end(String((count += 1))); }).listen(80);`;

async function programs(): Promise<unknown> {
  return defineProcesses({
    name: 'service',
    processes: {
      server: await folder.program(SERVER),
      clients: httpClients({ url: 'http://server', requests: { get: { path: '/' } }, clients: 3 }),
    },
    watch: () => ({ exchanged: ({ body }) => (body === '5' ? 'the count is small' : undefined) }),
  });
}

/** A lease read gives an old value, in a run of a drawn length. */
function staleRead(seed: number): Scenario {
  const { session, act, scenario } = view({ type: 'Lesson', id: 'leases' });
  session.handle({ type: 'Solve' });
  act(6_000_000 + 997 * seed, { type: 'Finish' });
  return scenario();
}

/** The first failing storm from a seed on. */
function failingStorm(system: AnySystem, from: number): Scenario {
  for (let seed = from; seed < from + 200; seed += 1) {
    const storm = system.storm(seed);
    const { failure, events } = runSystem(system, storm);
    if (failure !== undefined && events < 3_000) return storm;
  }
  return expect.fail(`no seed from ${from} on fails`);
}

const FORMS: readonly (readonly [string, () => unknown])[] = [
  ['a machine', () => relay],
  ['machines with roles', () => proxied({ disks: 'empty' })],
  ['a replicated service', () => counter],
  ['entities and workflows on a cluster', () => chooseProfile(shop, 'cluster')],
  ['entities and workflows without one', () => chooseProfile(shop, 'no-cluster')],
  ['programs', programs],
  ['the store', keyValueSystem],
];

function open(system: unknown, scenario: Scenario) {
  const opened = view(fileOf(JSON.stringify(scenario)), anyOf(system));
  return { ...opened, report: opened.at({}).run.report ?? expect.fail('the run has no report') };
}

describe.each(FORMS)('in a failure of %s', (_form, make) => {
  it('each row selects its own step, with the state that a replay gives there', async () => {
    const system = anyOf(await make());
    fc.assert(
      fc.property(fc.noShrink(fc.integer({ min: 1, max: 1_000 })), (seed) => {
        const scenario = make === keyValueSystem ? staleRead(seed) : failingStorm(system, seed);
        const { at, report } = open(system, scenario);
        const { timeline, facts } = watchRun(system, scenario, { isRecorded: true });
        const subject = subjectOf(system, scenario);
        const replay = formOf(system).surround(() => buildTimeline(timeline.trace, subject));
        const calls = facts.narration?.steps.filter(({ step }) => step !== undefined) ?? [];

        for (const rows of new Set<readonly PageRow[]>([report.rows, allRowsOf(report)])) {
          expect(rows.filter(isStep)).not.toEqual([]);
          for (const row of rows.filter(isStep)) {
            const line = row.line ?? row.step ?? 0;
            const node = timeline.trace.lines[line - 1]?.node ?? 1;
            const { n, run } = at(positionOf(row), node);

            const isAlike = ({ step, taken, request }: PageRow) =>
              step === row.step && taken === row.taken && request === row.request;
            expect(selectedRows(rows, n, run.choice)).toEqual(rows.filter(isAlike));
            expect(run.selected?.title).toContain(row.step === undefined ? 'fails' : `Step ${row.step},`);
            if (row.request !== undefined) expect(run.request?.label).toBe(row.request);
            if (row.taken !== undefined) expect(rows.filter(isAlike)).toHaveLength(1);
            const state = stateAt(replay, node, line);
            if (state !== undefined) expect(run.state.summary[0]).toBe(summaryOf(subject, node, state)[0]);
            // Each call of an entity, a fake or a service counts itself.
            const count = run.selected?.fields.find(({ name }) => name === 'count')?.text;
            const told = /count: \d+ → (\d+)/.exec(row.parts.join())?.[1];
            if (calls.length > 0 && told !== undefined) expect(count).toBe(told);
          }
        }
      }),
      { numRuns: runs(12, 1) },
    );
  });
});

it('of two equal commands in one line, each row has its own state', () => {
  const system = anyOf(counter);
  const { at, report } = open(system, failingStorm(system, 1));
  const rows = (allRowsOf(report) as readonly PageRow[]).filter(isStep);

  expect(new Set(rows.map(({ line }) => line)).size).toBeLessThan(rows.length);
  expect(rows.map((row) => at(positionOf(row)).run.selected?.fields[0]?.text)).toEqual(
    rows.map((_, i) => String(i + 1)),
  );
});

it.each([
  ['entities and their fakes', () => chooseProfile(shop, 'no-cluster')],
  ['a replicated service', () => counter],
  ['a machine that throws', () => relay],
])('steps forward and back pass every row and every line of %s', (_form, make) => {
  const system = anyOf(make());
  const { at, report } = open(system, failingStorm(system, 1));
  const walk = (from: Selection, by: number): readonly string[] => {
    const seen: string[] = [];
    for (let frame = at(from); ; frame = at({ ...frame, ...frame.run.choice, by })) {
      const id = `${frame.n} ${frame.run.choice?.taken}`;
      if (id === seen.at(-1)) return seen;
      seen.push(id);
    }
  };

  const forward = walk({ n: 0, by: -1_000 }, 1);

  const rows = (allRowsOf(report) as readonly PageRow[]).filter(isStep).map(positionOf);
  const ids = rows.map(({ n, taken }) => `${n} ${taken}`);
  expect(forward.filter((id) => ids.includes(id))).toEqual(ids);
  expect(new Set(forward.map((id) => id.split(' ')[0])).size).toBe(at({}).count + 1);
  expect(walk({}, -1)).toEqual(forward.toReversed());
});

describe('the step that throws', () => {
  const scenario = quiet(relay, [10, 20, 30, 40, 50, 60]);

  it('has got its message, however late that was', () => {
    const faults = [{ type: 'Pause', atMs: 59, untilMs: 300, target: { node: 2 } }] as const;
    const once = systemOf<{ ticks: number }>({
      initial: { ticks: 0 },
      request(_own, _value, token, { after, reply, sendToNode }) {
        sendToNode(2, { to: 'one', type: 'Note' });
        after(100, { to: 'one', type: 'Tick' });
        reply(token, 0);
      },
      receive(own, { type }) {
        if (type === 'Note') throw new Error('no notes');
        own.ticks += 1;
      },
    });

    const { rows } = open(once, quiet(once, [60], { faults })).report;

    expect(rows.at(-1)).toMatchObject({ who: 'node 2', atMs: 300 });
    expect(JSON.stringify(rows)).not.toContain('never arrives');
  });

  it('is where the page opens, also in an export', () => {
    const { session } = open(relay, scenario);
    const exported = view({ type: 'Exported', text: session.exported?.() ?? '' });

    for (const { at, session: each } of [open(relay, scenario), exported])
      expect(at(each.start).run.selected).toMatchObject({
        title: 'The step that fails, on node 2',
        input: 'gets Note {to: "one", value: 1006} from 1',
      });
  });
});

it('the last row of a long story cites only steps that have rows', () => {
  // Node 1 answers its first request much later, and wrongly.
  const late = systemOf<{ ticks: number; token: number }>(
    {
      initial: { ticks: 0, token: -1 },
      request(own, _value, token, { after }) {
        own.token = token;
        after(1, { to: 'one', type: 'Tick' });
      },
      receive(own, { type, value = 0 }, { after, sendToNode }) {
        if (type === 'Note') own.ticks = -value;
        else if ((own.ticks += 1) < 400) after(1, { to: 'one', type: 'Tick' });
        if (type === 'Tick') sendToNode(2, { to: 'one', type: 'Note', value: own.ticks });
      },
    },
    {
      properties: ({ always }: Makers<{ actors: { one: { ticks: number } } }, never>) => [
        always('few notes', ({ up }) => up.every(({ state }) => state.actors.one.ticks > -20)),
      ],
    },
  );
  const scenario = quiet(late, [10]);
  const slow = { ...scenario, network: { ...scenario.network, minDelayUs: 300_000, maxDelayUs: 300_000 } };

  const { rows } = open(late, slow).report;

  const [cited] = rows.at(-1)?.sentIn ?? [];
  expect(rows.at(-1)?.parts[0]).toContain(`(step ${cited})`);
  expect(rows.map(({ step }) => step)).toContain(cited);
});

it('of the rows of one step of a program, each selects those of its request', () => {
  const row = { step: 7, atMs: 0, who: 'server', parts: [] };
  const rows: readonly PageRow[] = [{ ...row, request: 'r1' }, row, { ...row, request: 'r2' }];

  expect(rows.map((each) => selectedRows(rows, 7, positionOf(each)))).toEqual(rows.map((each) => [each]));
});

it('a machine with many fields shows the changed one first, and counts those that it leaves out', () => {
  const others = Object.fromEntries(Array.from({ length: 27 }, (_, i) => [`f${i}`, i]));
  const wide = systemOf<{ last: number }>({
    initial: { ...others, last: 0 },
    request(own, value, token, { reply }) {
      own.last = value;
      reply(token, -1);
    },
  });
  const { at, session } = open(wide, quiet(wide, [10]));

  const { run, cluster } = at(session.start);

  expect(run.selected?.fields[0]).toEqual({ name: 'last', text: '1001', isChanged: true });
  expect(run.selected?.fields.at(-1)?.text).toBe('4 more');
  expect(Object.values(cluster.nodes[0]?.facts ?? {}).at(-1)).toBe('4 more');
});
