import { describe, expect, it } from 'vitest';
import {
  explore,
  parseScenario,
  runSystem,
  systemModel,
  type AnySystem,
  type Scenario,
} from '../../../sim/index.js';
import { systemsOf } from '../../../sim/system/rules.js';
import type { ScheduledStep } from '../../../sim/scenario/schedule.js';
import { formOf } from '../../../sim/system/form-of.js';
import { findSuspects } from '../../../sim/why/suspects.js';
import { defined } from '../../support/defined.js';
import {
  ECHO,
  observing,
  PINGS,
  quiet,
  systemOf,
  TELLER,
  type AnyActor,
  type Rest,
} from '../search/small-systems.js';

const CALM_MS = 1_000;
type Row = readonly [ms: number, node: number, type: ScheduledStep['type'], fields?: object];

const DEFAULTS: Partial<Record<ScheduledStep['type'], object>> = {
  Ask: { client: 1, number: 1, entropy: 1 },
  Deliver: { from: 1, message: 'Note', place: 0, entropy: 2 },
  Sync: { left: 0, entropy: 3 },
  Timer: { entropy: 4 },
  Start: { entropy: 5 },
  Crash: { lost: 0 },
};

function scheduled(system: AnySystem, rows: readonly Row[]): Scenario {
  const { linger: _, ...base } = quiet(system);
  const steps = rows.map(([ms, node, type, fields], i) => ({
    id: i + 1,
    atUs: ms * 1_000,
    node,
    type,
    ...DEFAULTS[type],
    ...fields,
  }));
  return {
    ...base,
    clocks: { maxDriftPpm: 0, maxWallOffsetMs: 0 },
    calm: { ...base.calm, atMs: CALM_MS },
    minimumMs: CALM_MS,
    schedule: { steps: steps as ScheduledStep[] },
  };
}

/** The events between the first starts and the end of the schedule, without the completions of writes. */
function happened(system: AnySystem, rows: readonly Row[]): string[] {
  const seen: string[] = [];
  const options = observing((nowUs) => {
    const note = (text: string) =>
      void (nowUs() > 0 && nowUs() < (CALM_MS - 1) * 1_000 && seen.push(`${nowUs() / 1_000}: ${text}`));
    return {
      started: (node, { stored }) => note(`${node} starts with ${stored.length}`),
      crashed: (node) => note(`${node} crashes`),
      stepped(node, _before, { events }) {
        for (const event of events) {
          if (event.type === 'MessageReceived') note(`${node} gets ${event.message.number}`);
          else if (event.type === 'RequestReceived') note(`${node} is asked ${event.request}`);
          else if (event.type !== 'WriteCompleted') note(`${node} ${event.type}`);
        }
      },
    };
  });
  runSystem(system, scheduled(system, rows), options);
  return seen;
}

const teller = (rest: Rest = {}) => systemOf({ ...TELLER, receive: () => undefined }, { ...PINGS, ...rest });

describe('a message', () => {
  const BACKWARDS: Row[] = [
    [1, 1, 'Ask'],
    [2, 1, 'Ask', { number: 2 }],
    [3, 2, 'Deliver', { sentBy: 2 }],
    [4, 2, 'Deliver', { sentBy: 1 }],
    [5, 2, 'Deliver', { sentBy: 2 }],
  ];

  it('may overtake and be repeated, unless links keep the order', () => {
    expect(happened(teller(), BACKWARDS).slice(2)).toEqual(['3: 2 gets 2', '4: 2 gets 1', '5: 2 gets 2']);
    expect(happened(teller({ assumes: { linksKeepOrder: true } }), BACKWARDS).slice(2)).toEqual([
      '3: 2 gets 2',
    ]);
  });

  it('that nobody sent does not arrive, and the report says so', () => {
    const rows: Row[] = [[1, 2, 'Deliver', { sentBy: 0 }]];

    expect(happened(teller(), rows)).toEqual([]);
    expect(runSystem(teller(), scheduled(teller(), rows))).toMatchObject({
      verdict: 'valid',
      excuse: expect.stringContaining("1 of the schedule's 1 steps"),
    });
  });

  const checked = systemOf(ECHO, {
    ...PINGS,
    nodes: [2],
    machine: ({ node }) => ({
      start: () => ({ state: { writes: 0, hasHeard: false }, effects: [] }),
      step(state, { events: [event] }) {
        if (event?.type !== 'RequestReceived')
          return {
            state: { ...state, hasHeard: state.hasHeard || event?.type === 'MessageReceived' },
            effects: [],
          };
        const write = state.writes + 1;
        const effects = [
          { type: 'Persist', write, changes: [{ type: 'Put', key: 'told', value: write }] },
          { type: 'Send', to: 3 - node, messages: [{ type: 'Note', number: write }], after: write },
          { type: 'Reply', token: event.token, answer: 'ok' },
        ];
        return { state: { ...state, writes: write }, effects: effects as never };
      },
    }),
    properties: ({ always, sometimes }) => [
      always('only what is stored is heard', ({ up }) =>
        up.every(({ state }, i) => !state.hasHeard || up[1 - i]?.stored().length !== 0),
      ),
      sometimes('a node hears', ({ up }) => up.some(({ state }) => state.hasHeard)),
    ],
  });

  // The checks of a user's machine refuse `after`. The store's models use it.
  const held = { ...checked, machineOf: defined(formOf(checked).shrinking.uncheckedMachineOf) };

  it('waits for the write that it names', () => {
    const rows: Row[] = [
      [1, 1, 'Ask', { syncsLater: true }],
      [2, 2, 'Deliver', { sentBy: 1 }],
      [3, 1, 'Sync'],
      [4, 2, 'Deliver', { sentBy: 3 }],
    ];

    expect(happened(held, rows).slice(1)).toEqual(['4: 2 gets 1']);
  });

  it('waits for it in the explorer too', () => {
    const bounds = { timers: {}, crashes: 0, losses: 0, duplicates: 0, inFlight: 4 };
    const model = systemModel(held, { seed: 1, nodes: 2, disk: 'slow', bounds, requests: 2 });

    expect(explore(model, { order: 'breadth', maxStates: 10_000, maxDepth: 100 })).toMatchObject({
      breach: undefined,
      limit: undefined,
      reached: ['a node hears'],
    });
  });
});

describe('a timer', () => {
  const LEASE: AnyActor = {
    ...ECHO,
    start: (_own, { after }) => after(50, { to: 'one' }),
    receive: () => undefined,
  };

  it('that is overdue fires before the node handles anything else', () => {
    expect(
      happened(systemOf(LEASE, PINGS), [
        [49, 1, 'Ask'],
        [80, 1, 'Ask', { number: 2 }],
      ]),
    ).toEqual(['49: 1 is asked ping', '80: 1 TimerFired', '80: 1 is asked ping']);
  });

  it('never fires early, and later steps wait with it', () => {
    expect(
      happened(systemOf(LEASE, PINGS), [
        [10, 1, 'Timer'],
        [11, 1, 'Ask'],
        [12, 1, 'Timer'],
      ]),
    ).toEqual(['50: 1 TimerFired', '51: 1 is asked ping']);
  });

  it.each([
    ['any', '2: 1 TimerFired'],
    ['wall', '50: 1 TimerFired'],
  ] as const)('follows a jump of its clock only if that is assumed: %s', (clockJumps, fired) => {
    const system = systemOf(LEASE, { assumes: { clockJumps } });

    expect(
      happened(system, [
        [1, 1, 'Clock', { addMonotonicMs: 60 }],
        [2, 1, 'Timer'],
      ]),
    ).toEqual([fired]);
  });
});

describe('a crash', () => {
  it.each([
    [true, 0],
    [false, 1],
  ])('loses only a pending write (pending: %s)', (syncsLater, records) => {
    const system = systemOf({ ...TELLER, receive: () => undefined }, PINGS);

    expect(
      happened(system, [
        [1, 1, 'Ask', { syncsLater }],
        [2, 1, 'Crash', { lost: 9 }],
        [3, 1, 'Start'],
      ]).at(-1),
    ).toBe(`3: 1 starts with ${records}`);
  });

  it('keeps to maxDown', () => {
    const rows: Row[] = [
      [1, 1, 'Crash'],
      [2, 2, 'Crash'],
      [3, 1, 'Start'],
      [4, 2, 'Crash'],
      [200, 2, 'Crash'],
    ];

    expect(happened(teller({ assumes: { maxDown: 1 } }), rows)).toEqual([
      '1: 1 crashes',
      '3: 1 starts with 0',
      '200: 2 crashes',
    ]);
  });

  it.each([
    ['kept', [1, 1]],
    ['older', [1, 1]],
    ['empty', [0, 1]],
  ] as const)('empties only the disks of a minority, if that is assumed: %s', (disks, records) => {
    const rows = [1, 2].flatMap((node): Row[] => [
      [node, node, 'Ask', { client: node }],
      [node, node, 'Crash'],
      [node, node, 'SwapDisk'],
      [node, node, 'Start'],
    ]);

    const starts = happened(teller({ assumes: { disks } }), rows).filter((line) => line.includes('starts'));

    expect(starts.map((line) => Number(line.at(-1)))).toEqual(records);
  });

  it('is a suspect of `why`', () => {
    const system = teller({
      properties: ({ always }) => [
        always('2 runs once', ({ up }) => up.every(({ state }) => state.incarnation !== '2.2')),
      ],
    });

    const { tried } = findSuspects(
      system,
      scheduled(system, [
        [1, 1, 'Crash'],
        [2, 2, 'Crash'],
        [3, 2, 'Start'],
      ]),
      3_000,
    );

    expect(tried.map(({ text, without }) => [text, without])).toEqual([
      ['node 1 crashes', '2 runs once'],
      ['node 2 crashes', null],
    ]);
  });
});

describe('a client', () => {
  const asking = (clients: object) => systemOf(ECHO, { clients: { ask: () => 'ping', ...clients } });
  const LOST: Row = [1, 1, 'Ask', { answerLost: true }];

  it.each([
    [false, 1],
    [true, 2],
  ])('repeats a request only with mayAskAgain: %s', (mayAskAgain, requests) => {
    expect(happened(asking({ mayAskAgain }), [LOST, [2, 2, 'Ask']])).toHaveLength(requests);
  });

  it.each([
    [false, 2],
    [true, 1],
  ])('leaves an operation open only without mayAskAgain: %s', (mayAskAgain, requests) => {
    expect(happened(asking({ mayAskAgain }), [LOST, [2, 2, 'Ask', { number: 2 }]])).toHaveLength(requests);
  });

  it('asks only the node that its workload or a redirect names', () => {
    const system = asking({ node: () => 2, redirect: () => 3 });

    expect(
      happened(system, [
        [1, 1, 'Ask'],
        [2, 2, 'Ask'],
        [3, 1, 'Ask'],
        [4, 3, 'Ask'],
      ]),
    ).toEqual(['2: 2 is asked ping', '4: 3 is asked ping']);
  });

  it('goes on with its open operation in the calm', () => {
    const system = asking({ mayAskAgain: true });

    const { operations, answered } = runSystem(system, scheduled(system, [LOST]));

    expect([operations > 1, answered]).toEqual([true, operations]);
  });
});

describe('a schedule from a file', () => {
  const problems = (scenario: unknown, system = teller()) => {
    const parsed = parseScenario(scenario, systemsOf(system));
    return parsed.ok ? [] : parsed.problems.map(({ path }) => path);
  };

  it.each<[string, Row]>([
    ['node', [2, 9, 'Timer']],
    ['atUs', [CALM_MS, 1, 'Timer']],
    ['id', [2, 1, 'Timer', { id: 1 }]],
    ['client', [2, 1, 'Ask', { client: 99 }]],
    ['from', [2, 1, 'Deliver', { from: 9, sentBy: 1 }]],
    ['version', [2, 1, 'Start', { version: 1 }]],
  ])('is refused for a wrong %s', (field, row) => {
    expect(problems(scheduled(teller(), [[1, 1, 'Ask'], row]))).toEqual([`schedule.steps[1].${field}`]);
  });

  it('is refused beside faults, and for a system that would ignore it', () => {
    const { rules: _, ...other } = teller();
    const scenario = scheduled(teller(), []);

    expect(problems({ ...scenario, faults: [{ type: 'Blackout', atMs: 1, untilMs: 2 }] })).toEqual([
      'faults',
    ]);
    expect(problems(scenario, other)).toEqual(['schedule']);
  });
});

it('a schedule is unknown if no run sends one of its types of message, but not if only this run does not', () => {
  const system = teller();
  const delivering = (message: string) => {
    const scenario = scheduled(system, [[10, 2, 'Deliver', { message }]]);
    return runSystem(system, { ...scenario, workload: { ...scenario.workload, clients: 0 } });
  };

  expect(delivering('Note')).toMatchObject({ verdict: 'valid', excuse: expect.stringContaining('left out') });
  expect(delivering('Memo')).toMatchObject({ verdict: 'unknown', excuse: expect.stringContaining('"Memo"') });
});
