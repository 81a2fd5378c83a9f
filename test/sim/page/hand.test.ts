import { describe, expect, it } from 'vitest';
import type { Actor } from '../../../core/index.js';
import {
  recordSystem,
  runSystem,
  type AnySystem,
  type Assumptions,
  type Scenario,
} from '../../../sim/index.js';
import { MAX_LISTED } from '../../../sim/page/hand-menu.js';
import { MAX_LAST_CHANGES } from '../../../sim/page/last-changes.js';
import type { HandButton, HandMenu, Source } from '../../../sim/page/protocol.js';
import { MAX_TIMERS } from '../../../sim/page/running-timers.js';
import { MAX_HAND_STEPS, withSteps } from '../../../sim/page/take-over.js';
import { LEFT_OUT } from '../../../sim/schedule/follow.js';
import type { Makers } from '../../../sim/system/properties.js';
import { drawBelow, streamOf } from '../../../sim/world/chance.js';
import { quiet, systemOf, type Note } from '../story/systems.js';
import { fileOf, view } from './viewing.js';

interface Own {
  got: number[];
  beats: number;
}
type State = { readonly actors: { readonly one: Own } };

/** Sends each request, and each beat, to the others. */
const teller: Actor<Own, Note, number, number, 'beat'> = {
  initial: { got: [], beats: 0 },
  durableFields: ['got'],
  start: (_own, { setTimer, random }) => setTimer('beat', 50 + random(50)),
  timeout(own, _name, { setTimer, sendToNode, peers }) {
    own.beats += 1;
    for (const peer of peers) sendToNode(peer, { to: 'one', type: 'Beat' });
    setTimer('beat', 100);
  },
  request(_own, value, token, { reply, sendToNode, peers }) {
    for (const peer of peers) sendToNode(peer, { to: 'one', type: 'Copy', value });
    reply(token, value);
  },
  receive: (own, { value }) => void (value === undefined || own.got.push(value)),
};

const inOrder = {
  properties: ({ always }: Makers<State, never>) => [
    always('in order', ({ up }) => up.every(({ state }) => state.actors.one.got.join() !== '1002,1001')),
  ],
};

const buttonsOf = ({ nodes, requests, wait }: HandMenu): readonly HandButton[] =>
  [
    ...nodes.flatMap(({ buttons, messages, copies }) => [
      ...buttons,
      ...[...messages, ...copies].flatMap(({ deliver, lose }) => [deliver, lose]),
    ]),
    ...requests.slice(0, 1).flatMap(({ targets }) => targets),
    wait,
  ].filter((button) => button !== undefined);

function byHand(rest: object = {}, source: Source = { type: 'Playground' }) {
  const system = systemOf(teller, rest) as unknown as AnySystem;
  const { session, at, act } = view(source, system);
  const menu = (): HandMenu => at({}).run.hand?.menu ?? expect.fail('the run does not wait');
  const node = (id: number) => menu().nodes[id - 1] ?? expect.fail('no such node');
  const press = (button: HandButton | undefined) => session.handle({ type: 'Press', key: button?.key ?? '' });
  const own = (id: number, text: string) => node(id).buttons.find((button) => button.text.startsWith(text));
  const ask = (id: number) => press(menu().requests[0]?.targets[id - 1]);
  const takeOver = (n: number) => act(at({ n }).atUs, { type: 'ByHand', n });
  if (source.type === 'Playground') takeOver(0);
  const scenario = () => session.scenario() as Scenario;
  return { system, session, at, act, menu, node, press, own, ask, takeOver, scenario };
}

describe('a run by hand', () => {
  it('takes messages in the chosen order, fails as its saved scenario does, and can be undone', () => {
    const { system, session, at, node, press, ask, scenario } = byHand(inOrder);
    ask(1);
    ask(1);
    expect(node(2).messages.map(({ deliver }) => deliver.text)).toEqual([
      'Copy {value: 1002}',
      'Copy {value: 1001}',
    ]);

    press(node(2).messages[0]?.deliver);
    expect(at({}).run.hand?.rows.at(-1)?.parts[0]).toBe('gets Copy {value: 1002} from 1 (step 5)');
    press(node(2).messages[0]?.deliver);

    expect(at({}).run.report?.property).toBe('in order');
    expect(runSystem(system, JSON.parse(JSON.stringify(scenario()))).failure).toEqual(at({}).run.failure);
    session.handle({ type: 'Undo' });
    expect(node(2).messages).toHaveLength(1);
  });

  it('goes on from the middle of a schedule, where a lost message prevents the failure', () => {
    const first = byHand(inOrder);
    first.ask(1);
    first.ask(1);
    first.press(first.node(2).messages[0]?.deliver);
    first.press(first.node(2).messages[0]?.deliver);
    const { at, act, node, press, takeOver } = byHand(inOrder, fileOf(JSON.stringify(first.scenario())));
    expect(at({}).run.verdict).toBe('invalid');

    takeOver(4);
    expect(node(2).messages).toHaveLength(1);
    const { lose } = node(2).messages[0] ?? {};
    press(lose);

    expect(node(2).messages).toEqual([]);
    expect(() => press(lose)).toThrow('no longer possible');
    act(0, { type: 'Finish' });
    expect(at({}).run.verdict).toBe('valid');
  });

  it('goes on from a run of the simulator with the same states, also from its link', () => {
    const crash = { type: 'Crash', atMs: 120, untilMs: 400, target: { node: 2 } } as const;
    const scenario = quiet(systemOf(teller), [10, 150], {
      faults: [crash],
      calm: { atMs: 400, heal: 'all', limitMs: 2_000 },
      minimumMs: 400,
    });
    const source = fileOf(JSON.stringify(scenario));
    const { system, at, takeOver, own, press } = byHand({}, source);
    const { n, cluster } = at({ atUs: 300_000 });

    takeOver(n);

    expect(at({}).cluster.nodes).toMatchObject(cluster.nodes.map(({ timers: _timers, ...rest }) => rest));
    press(own(2, 'Restart'));
    const linked = view(source, system, JSON.parse(JSON.stringify(at({}).run.actions)));
    expect(linked.at({}).run.hand).toEqual(at({}).run.hand);
  });

  it('is refused after a request that no step can make', () => {
    const interventions = [{ type: 'Ask', atUs: 5_000, node: 1, id: 1 }] as const;
    const { at, takeOver } = byHand(
      {},
      fileOf(JSON.stringify(quiet(systemOf(teller), [], { interventions }))),
    );

    expect(() => takeOver(at({ atUs: 30_000 }).n)).toThrow('Choose an earlier step');
  });

  it('lists a bounded number of messages, and has a bounded number of steps', () => {
    const { node, own, press, scenario } = byHand();
    for (let i = 0; i < MAX_LISTED.messages + 2; i += 1) press(own(1, 'Fire timer "beat"'));
    const [step] = scenario().schedule?.steps ?? [];

    expect(node(2)).toMatchObject({ messages: { length: MAX_LISTED.messages }, more: 2, isOverdue: true });
    expect(() => withSteps(scenario(), Array(MAX_HAND_STEPS + 1).fill(step))).toThrow('up to 5000 steps');
  });
});

describe('what the assumptions rule out', () => {
  it('a second crash', () => {
    const { own, press, menu } = byHand({ assumes: { maxDown: 1 } });
    expect([1, 2, 3].map((id) => own(id, 'Crash')?.obstacle)).toEqual([undefined, undefined, undefined]);

    press(own(1, 'Crash'));
    press(own(1, 'Restart'));

    expect(own(2, 'Crash')?.obstacle).toContain('maxDown');
    press(menu().wait);
    expect(own(2, 'Crash')?.obstacle).toBeUndefined();
  });

  it('a message that is lost, repeated or overtaken', () => {
    const { node, ask, press } = byHand({ assumes: { linksLose: false, linksKeepOrder: true } });
    ask(1);
    ask(1);

    expect(node(2).messages.map(({ deliver, lose }) => [deliver.obstacle, lose])).toEqual([
      [undefined, undefined],
      [expect.stringContaining('earlier message'), undefined],
    ]);
    press(node(2).messages[0]?.deliver);
    expect(node(2).copies).toEqual([]);
  });

  it('a timer before a message that is due, with a fixed delay', () => {
    const { at, node, ask, own, press } = byHand({ assumes: { linksLose: false, linkMs: 10 } });
    ask(1);

    expect(own(1, 'Fire')?.obstacle).toContain('time');
    press(node(3).messages[0]?.deliver);
    expect(at({}).atUs).toBe(10_000);
    expect(node(2).messages).toHaveLength(1);
  });

  it.each<Assumptions>([
    { disks: 'empty or older' },
    { linksKeepOrder: true, maxDown: 'minority', clockJumps: 'none' },
    { linksLose: false, linksKeepOrder: true },
    { linkMs: 30 },
    { linkMs: 30, linksLose: false, maxClockErrorMs: 4 },
  ])('is never offered: the saved scenario takes every step, with %j', (assumes) => {
    const { system, at, menu, press, scenario } = byHand({ assumes });
    const stream = streamOf(1, 'client', 1);
    for (let i = 0; i < 16; i += 1) {
      const possible = buttonsOf(menu()).filter(({ obstacle }) => obstacle === undefined);
      const { count } = at({});
      const button = possible[drawBelow(stream, possible.length, i, 0)];
      press(button);
      if (!/^(Lose|Wait|Wall)/.test(button?.text ?? '')) expect(at({}).count).toBeGreaterThan(count);
    }

    const { report, lines } = recordSystem(system, scenario());

    expect(report.felt).not.toHaveProperty([LEFT_OUT]);
    expect(lines[at({}).count - 1]).toMatchObject({ node: at({}).run.step?.node });
  });
});

it('the table of nodes has a column for each field that is not hidden, and marks what the step changed', () => {
  const { at, own, press } = byHand({ describe: { hide: ['got'] } });

  press(own(2, 'Fire'));

  expect(at({}).cluster.nodes.map(({ facts, changed }) => [facts, changed])).toEqual([
    [{ beats: '0' }, []],
    [{ beats: '1' }, ['beats']],
    [{ beats: '0' }, []],
  ]);
});

describe('the picture and the story', () => {
  it('a message waits until it is lost, and a timer runs down', () => {
    const { at, ask, node, press, menu } = byHand();
    const waiting = () => at({}).cluster.flights.flatMap(({ to, isWaiting }) => (isWaiting ? to : []));
    expect(at({}).cluster.nodes[1]?.timers?.[0]?.leftMs).toBeGreaterThan(40);

    ask(1);
    const all = waiting();
    press(node(2).messages[0]?.lose);
    press(menu().wait);

    expect(all).toEqual([2, ...waiting()]);
    expect(at({}).cluster.nodes[1]?.timers).toEqual([{ name: 'beat', leftMs: 0 }]);
  });

  it('repeated timers fold, and only the last change of what the property reads is marked', () => {
    const { at, ask, node, press, own } = byHand(inOrder);

    for (let i = 0; i < 4; i += 1) press(own(2, 'Fire timer'));
    for (let i = 0; i < 2; i += 1) ask(1);
    for (let i = 0; i < 2; i += 1) press(node(2).messages[0]?.deliver);

    const {
      n,
      run: { report, selected },
    } = at({});
    expect(report?.rows.flatMap(({ folded }) => folded?.length ?? [])).toEqual([2]);
    expect(report?.rows.filter(({ lastChange }) => lastChange)).toMatchObject([
      { step: n, lastChange: 'got' },
    ]);
    expect(selected?.fields).toEqual([
      { name: 'beats', text: '4', isChanged: false },
      { name: 'got', text: '[1002, 1001]', isChanged: true },
    ]);
  });

  it('marks and timers are bounded, and a role is found under any name', () => {
    const growing: Actor<Record<string, string>, Note, number, number, string> = {
      initial: { phase: 'Candidate' },
      start: (_own, { setTimer }) => Array.from({ length: 30 }, (_, i) => setTimer(`t${i}`, 10 * i + 10)),
      timeout: (own, name) => void (own[name] = 'fired'),
      request: (_own, value, token, { reply }) => reply(token, value),
    };
    const properties = ({ always }: Makers<State, never>) => [
      always('small', ({ up }) => up.every(({ state }) => Object.values(state.actors.one).length < 20)),
    ];
    const system = systemOf(growing, { properties } as object) as unknown as AnySystem;

    const { run, cluster } = view(fileOf(JSON.stringify(quiet(system, []))), system).at({});

    expect(run.report?.rows.filter(({ lastChange }) => lastChange)).toHaveLength(MAX_LAST_CHANGES);
    expect(cluster.nodes[0]?.timers).toHaveLength(MAX_TIMERS);
    expect(cluster.nodes[0]?.role).toBe('candidate');
  });
});
