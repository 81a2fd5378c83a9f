import { describe, expect, it } from 'vitest';
import { createMachine, type Actor } from '../../../core/index.js';
import {
  defineSystem,
  explore,
  linearizable,
  parseTrace,
  systemModel,
  workloads,
  type AnySystem,
  type ExploreResult,
  type SystemBound,
} from '../../../sim/index.js';
import { DEFAULT_SYSTEM_BOUND, recordWay } from '../../../sim/explore/system-model.js';
import { buildTimeline } from '../store/trace/store-timeline.js';
import { subjectOf } from '../../../sim/system/plain-subject.js';
import { formatTrace } from '../../../sim/trace/record.js';
import { serverOf } from '../workload/server.js';

type Message = { readonly to: 'one'; readonly type: string };
type One<Request, Answer> = Actor<{ value: number }, Message, Request, Answer>;

function systemOf<Request, Answer>(one: Omit<One<Request, Answer>, 'initial'>, more: object): AnySystem {
  return defineSystem({
    name: 'small',
    nodes: [2],
    settings: () => ({}),
    paceMs: () => 100,
    machine: ({ node, nodes }) =>
      createMachine({ node, nodes, actors: { one: { initial: { value: 0 }, ...one } } }),
    properties: () => [],
    ...more,
  }) as unknown as AnySystem;
}

const BOUND: SystemBound = {
  ...DEFAULT_SYSTEM_BOUND,
  nodes: 2,
  bounds: { timers: { timer: 2 }, inFlight: 4 },
};
const explored = (system: AnySystem, bound: Partial<SystemBound> = {}): ExploreResult<unknown> =>
  explore(systemModel(system, { ...BOUND, ...bound }), { order: 'breadth' });

const counting = { ask: () => 'add', judge: linearizable(0, (count: number) => [count + 1, count + 1]) };
/** Every node counts alone. */
const alone: Omit<One<string, number>, 'initial'> = {
  request: (own, _, token, { reply }) => reply(token, (own.value += 1)),
};

describe('the judge of the clients', () => {
  it('finds wrong answers, and says how many histories it judged', () => {
    const { verdict, breach, counterexample, checks } = explored(systemOf(alone, { clients: counting }));

    expect([verdict, breach?.property, counterexample?.length]).toEqual(['broken', 'linearizability', 2]);
    expect(checks?.judge).toEqual({ name: 'clients.judge', histories: 3 });
  });

  it.each([true, false])('tells apart schedules that differ only in their order (%s)', (isBefore) => {
    // The first answer waits for a timer. It is wrong on only one side of the second request.
    const late = systemOf<number, number>(
      {
        request: (_, client, token, { reply, after }) =>
          client === 1 ? after(10, { to: 'one', type: `${token}` }) : reply(token, 1),
        receive: (_, { type }, { reply }) => reply(Number(type), 1),
      },
      {
        clients: {
          ask: (client: number) => client,
          judge: ([first, second]: readonly { invokedAt: number; answeredAt?: number }[]) => ({
            verdict:
              second !== undefined &&
              first?.answeredAt !== undefined &&
              first.answeredAt < second.invokedAt === isBefore
                ? 'invalid'
                : 'valid',
          }),
        },
      },
    );

    expect(explored(late).verdict).toBe('broken');
  });

  it('sends a request only to the node that the client chooses', () => {
    expect(explored(systemOf(alone, { clients: { ...counting, node: () => 2 } })).verdict).toBe('holds');
  });

  it('does not see an answer that does not settle', () => {
    const system = systemOf<string, number>(
      { request: (own, _, token, { node, reply }) => reply(token, node === 1 ? (own.value += 1) : -1) },
      { clients: { ...counting, settles: (answer: number) => answer > 0 } },
    );

    expect(explored(system)).toMatchObject({ verdict: 'holds', checks: { checked: ['clients.judge'] } });
  });

  it.each([
    [1, 'holds'],
    [2, 'broken'],
  ])('follows a redirect to a node that adds %i', (step, verdict) => {
    const system = systemOf<string, number>(
      { request: (own, _, token, { node, reply }) => reply(token, node === 1 ? (own.value += step) : -1) },
      { clients: { ...counting, node: () => 2, redirect: (answer: number) => (answer < 0 ? 1 : undefined) } },
    );

    expect(explored(system).verdict).toBe(verdict);
  });

  it('lets a request depend on an earlier answer', () => {
    // Only a client that has heard node 2 asks for 2, which only node 1 gets wrong.
    const system = systemOf<number, number>(
      {
        request: (_, request, token, { node, reply }) => reply(token, request === 2 && node === 1 ? 0 : node),
      },
      {
        clients: {
          ask: () => 0,
          next: ({ earlier }: { earlier: { output?: number }[] }) => earlier[0]?.output,
          judge: (history: { output?: number }[]) => ({
            verdict: history.some(({ output }) => output === 0) ? 'invalid' : 'valid',
          }),
        },
      },
    );

    expect([2, 1].map((clients) => explored(system, { clients }).verdict)).toEqual(['holds', 'broken']);
  });

  it('is not applied where it fails a history without any answer too', () => {
    const judge = (history: readonly unknown[]): object => ({
      verdict: history.length < 30 ? 'invalid' : 'valid',
    });

    const { verdict, checks } = explored(systemOf(alone, { clients: { ...counting, judge } }));

    expect(verdict).toBe('unknown');
    expect(checks?.notChecked[0]?.why).toContain('without their answers too');
  });

  it('may be that of a ready workload', () => {
    const bound = { nodes: 1, bounds: { crashes: 1 } };

    const [right, wrong] = [true, false].map((durable) => explored(serverOf('uniqueIds', durable), bound));

    expect(right).toMatchObject({ verdict: 'holds', checks: { checked: ['unique ids'] } });
    expect(wrong?.breach?.property).toBe('ids are unique');
  });
});

describe('a lock with a lease of 100 ms', () => {
  /** Node 1 grants at once and never after 10 ms. Node 2 waits `waitMs` from its start, and then grants once. */
  const handover = (waitMs: number): AnySystem =>
    systemOf<string, boolean>(
      {
        start: (_, { node, after }) => (node === 2 ? after(waitMs, { to: 'one', type: 'Tick' }) : undefined),
        receive: (own) => void (own.value = 1),
        request(own, _, token, { node, now, reply }) {
          const isFree = node === 1 ? own.value === 0 && now.monotonic < 10 : own.value === 1;
          if (isFree) own.value = 2;
          reply(token, isFree);
        },
      },
      {
        workload: workloads.lock({
          leaseMs: 100,
          requests: { acquire: () => 'acquire', release: () => 'release' },
          results: { acquire: (isGranted: boolean) => isGranted },
        }),
      },
    );

  it('holds when the next grant waits for its end', () => {
    expect(explored(handover(110)).verdict).toBe('holds');
  });

  it('is broken when it does not, by a schedule that replays', () => {
    const system = handover(50);

    const { breach, counterexample = [] } = explore(systemModel(system, BOUND), { order: 'breadth' });

    expect(breach?.property).toBe('mutual exclusion');
    const { scenario, lines } = recordWay(system, BOUND, counterexample);
    const trace = parseTrace(
      formatTrace({ version: 'test', about: 'a way', scenario, failure: null }, lines),
    );
    expect(buildTimeline(trace, subjectOf(system)).parted).toBeUndefined();
  });
});

describe('an exploration that checked nothing is unknown', () => {
  it('without a judge and an `always`', () => {
    const properties = (): unknown => [{ type: 'eventually', name: 'all agree', holds: () => true }];

    const { verdict, checks } = explored(systemOf(alone, { clients: { ask: () => 'add' }, properties }));

    expect(verdict).toBe('unknown');
    expect(checks).toMatchObject({ checked: [], notChecked: [{ name: 'all agree' }] });
    expect(checks?.remedy).toContain('`always` property');
  });

  it('without an answer', () => {
    const { verdict, checks } = explored(systemOf({ request: () => undefined }, { clients: counting }));

    expect(verdict).toBe('unknown');
    expect(checks?.remedy).toContain('--requests');
  });
});
