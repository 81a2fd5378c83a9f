import { describe, expect, it, vi } from 'vitest';
import type { Declined } from '../../../../core/machine/supervision.js';
import {
  createNotedCalls,
  FIRST_NOTE_MS,
  LONGEST_NOTE_MS,
  MAX_NOTED_CALLS,
} from '../../../../runtime-node/adapter/host/noted-calls.js';
import { LONGEST_WAIT_MS, retireWhenUntrusted } from '../../../../runtime-node/adapter/host/retirement.js';
import {
  createSupervisor,
  createTrust,
  type BatchOptions,
  type CallNews,
} from '../../../../runtime-node/adapter/host/supervisor.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';

interface Call {
  readonly id?: string;
  readonly kind?: string;
  readonly cpuMs?: number;
  readonly pauseMs?: number;
}

/** Its clocks move only by the calls. */
function startNode(canRepeat = true, trust = createTrust()) {
  const clock = { ms: 0, cpuMs: 0 };
  const told: CallNews[] = [];
  const reports: unknown[] = [];
  const supervisor = createSupervisor({
    trust,
    now: () => clock.ms,
    cpuMs: () => clock.cpuMs,
    watchdog(work, limitMs, onSlow) {
      const before = clock.cpuMs;
      work();
      if (clock.cpuMs - before > 100) onSlow();
      return clock.cpuMs - before < limitMs;
    },
  });
  const peer = supervisor.connect({
    tell: (news) => void told.push(news),
    canRepeat,
    report: (...report) => void reports.push(report),
  });
  function run(calls: readonly Call[], options: Partial<BatchOptions> = {}) {
    const ends: (Declined | 'ran' | 'stopped')[] = [];
    const hasReturned = supervisor.supervise({ shareMs: 100, limitMs: 5_000, ...options })((admit) => {
      for (const { id = '', kind = 'apply', cpuMs = 0, pauseMs = 0 } of calls) {
        const declined = admit(kind, () => [id]);
        ends.push(declined ?? 'ran');
        if (declined !== undefined) return;
        clock.cpuMs += cpuMs;
        clock.ms += cpuMs + pauseMs;
      }
    });
    return hasReturned ? ends : ends.with(-1, 'stopped');
  }
  return { run, hear: peer.heard, connect: peer.connected, told, reports, clock, trust };
}

const LOOP = { id: 'loop', cpuMs: 5_000 };
const SLOW = { id: 'slow', cpuMs: 1_000 };

it('a batch ends between two calls when its share is used', () => {
  expect(startNode().run([{ cpuMs: 60 }, { cpuMs: 60 }, {}])).toEqual(['ran', 'ran', 'late']);
});

describe('after a stop', () => {
  it('no other call is admitted, and no node of the process starts', () => {
    const { run, trust } = startNode();
    const other = startNode(true, trust);

    expect(run([{}, LOOP])).toEqual(['ran', 'stopped']);

    expect([run([{}]), run([LOOP]), other.run([{ kind: 'read' }])]).toEqual([
      ['untrusted'],
      ['hung'],
      ['untrusted'],
    ]);
    expect(() => startNode(true, trust)).toThrow('only a new process');
  });

  it('a peer that connects soon afterwards is told too', () => {
    const { run, connect, told, clock } = startNode();
    run([LOOP]);
    told.length = 0;

    connect();
    clock.ms += 10_000;
    connect();

    expect(told).toMatchObject([{ hung: { kind: 'apply' } }]);
  });

  it('the peers refuse an equal call, and run all others', () => {
    const first = startNode();
    const second = startNode();
    first.run([LOOP]);

    for (const news of first.told) second.hear(1, news);

    expect([second.run([LOOP]), second.run([{}, { id: 'loop', kind: 'read' }])]).toEqual([
      ['hung'],
      ['ran', 'ran'],
    ]);
  });
});

describe('a call that runs long on a peer', () => {
  /** The news while the call ran, and those after it. */
  function newsOf(call: Call, options?: Partial<BatchOptions>) {
    const { run, told } = startNode();
    run([call], options);
    const [during = {}, ...after] = told;
    return { during, after };
  }

  it('does not begin here until it has ended, but others do', () => {
    const { during, after } = newsOf({ ...SLOW, cpuMs: 150 });
    const { run, hear } = startNode();

    hear(1, during);
    expect([run([{ id: 'slow' }]), run([{}, { id: 'slow', kind: 'read' }])]).toEqual([
      ['elsewhere'],
      ['ran', 'ran'],
    ]);
    for (const news of after) hear(1, news);

    expect(run([{ id: 'slow' }])).toEqual(['ran']);
  });

  it('does not begin between its stop and the news of that', () => {
    const { during, after } = newsOf(LOOP);
    const { run, hear } = startNode();

    const ends = [during, ...after].flatMap((news) => (hear(1, news), run([{ id: 'loop' }])));

    expect(ends).toEqual(['elsewhere', 'elsewhere', 'hung']);
  });

  it('is refused for a while if the peer falls silent, and for twice as long the next time', () => {
    const { during } = newsOf(SLOW);
    const { run, hear, clock } = startNode();
    const after = (ms: number) => ((clock.ms += ms), run([{ id: 'slow' }])[0]);

    hear(1, during);
    expect([after(2_000), after(FIRST_NOTE_MS - 1), after(1)]).toEqual(['fatal', 'fatal', 'ran']);
    hear(2, during);

    expect([after(2_000), after(2 * FIRST_NOTE_MS - 1), after(1)]).toEqual(['fatal', 'fatal', 'ran']);
  });

  it('is not refused if only the connection was lost', () => {
    const first = startNode();
    const second = startNode();
    first.run([SLOW]);
    second.hear(1, first.told.splice(0)[0] ?? {});
    second.clock.ms += 3_000;

    first.connect();
    for (const news of first.told) second.hear(1, news);

    expect(second.run([{ id: 'slow' }])).toEqual(['ran']);
  });

  it('runs here too if it has returned before, until it takes far longer', () => {
    const { during, after } = newsOf({ ...SLOW, cpuMs: 150 });
    const { run, hear, clock } = startNode();
    for (const news of [during, ...after, during]) hear(1, news);

    expect(run([{ id: 'slow' }])).toEqual(['ran']);
    clock.ms += 500;
    expect(run([{ id: 'slow' }])).toEqual(['elsewhere']);
  });

  it('is held back again after a stop, when its note has expired', () => {
    const { during, after } = newsOf(LOOP);
    const { run, hear, clock } = startNode(true, {
      ...createTrust(),
      hung: createNotedCalls((): number => clock.ms),
    });
    for (const news of [during, ...after]) hear(1, news);
    clock.ms += FIRST_NOTE_MS;

    hear(2, during);

    expect(run([{ id: 'loop' }])).toEqual(['elsewhere']);
  });

  it('is not named if it is a migration, or only the last of many quick ones', () => {
    const { run, told } = startNode();

    run([{ cpuMs: 99 }, { cpuMs: 2 }]);

    expect([told[0], newsOf(SLOW, { isUnnamed: true }).during]).toEqual([
      { busyMs: 2_000 },
      { busyMs: 2_000 },
    ]);
  });
});

describe('a slow call', () => {
  it.each([
    [true, 2_000],
    [false, 7_000],
  ])('is announced while it runs; with canRepeat %s, for %i ms', (canRepeat, busyMs) => {
    const { run, told, reports } = startNode(canRepeat);

    run([SLOW]);

    expect(told).toMatchObject([{ busyMs }, { busyMs: 2_000 }, { slow: { kind: 'apply' } }]);
    expect(reports).toEqual([[2_000]]);
  });

  it('is declined or announced ahead the next time, also by a peer', () => {
    const first = startNode();
    const second = startNode();
    first.run([SLOW]);
    for (const news of first.told) second.hear(1, news);

    expect(second.run([SLOW], { declinesSlow: true })).toEqual(['slow']);
    expect([second.run([{ id: 'slow' }]), second.told[0]]).toEqual([['ran'], { busyMs: 7_000 }]);
    expect(second.reports[0]).toEqual([2_000, 1]);
  });

  it('lets only its own kind rest, for as long', () => {
    const { run, clock } = startNode();
    run([SLOW], { rests: true });
    clock.ms += 999;

    expect([run([{}]), run([{ kind: 'other' }])]).toEqual([['late'], ['ran']]);
    clock.ms += 1;
    expect(run([{}])).toEqual(['ran']);
  });

  it('is no call during which the process has paused', () => {
    const { run } = startNode();
    const options = { rests: true, declinesSlow: true };

    expect([run([{ pauseMs: 60_000 }], options), run([{}], options)]).toEqual([['ran'], ['ran']]);
  });
});

describe('noted calls', () => {
  it('expire, later after each repetition, and within an hour', () => {
    let now = 0;
    const calls = createNotedCalls(() => now);
    const times = Array.from({ length: 8 }, () => calls.note('apply', ['a']).forMs);

    expect(times).toEqual([1, 2, 4, 8, 16, 32, 60, 60].map((minutes) => minutes * FIRST_NOTE_MS));
    now = LONGEST_NOTE_MS - 1;
    expect(calls.has('apply', () => ['a'])).toBe(true);
    now += 1;
    expect(calls.has('apply', () => ['a'])).toBe(false);
  });

  it('have a limit, and the oldest go', () => {
    const calls = createNotedCalls(() => 0);
    for (let id = 0; id <= MAX_NOTED_CALLS; id += 1) calls.note('apply', [String(id)]);

    expect([calls.all().length, calls.has('apply', () => ['0']), calls.has('apply', () => ['1'])]).toEqual([
      MAX_NOTED_CALLS,
      false,
      true,
    ]);
  });

  it('differ if their parts end at other places', () => {
    const calls = createNotedCalls(() => 0);
    calls.note('apply', ['a', 'bc']);

    expect(calls.has('apply', () => ['ab', 'c'])).toBe(false);
  });
});

describe('a node that has stopped a call', () => {
  function retire(voters: number, mustStopAtOnce = false) {
    vi.useFakeTimers();
    const trust = createTrust();
    const node = { durableWrite: 0, mayStop: false, handOvers: 0, stopped: [] as string[] };
    const cancel = retireWhenUntrusted(
      {
        mustStopAtOnce: () => mustStopAtOnce,
        writes: () => ({ lastWrite: 1, durableWrite: node.durableWrite }),
        voters: () => voters,
        handOver: () => Promise.resolve(void (node.handOvers += 1)),
        mayStop: () => Promise.resolve(node.mayStop),
        stopFor: (reason) => void node.stopped.push(reason),
      },
      SILENT_LOG,
      trust,
    );
    for (const listener of trust.listeners) listener('a loop');
    return { node, cancel };
  }

  it('stores the refusal, hands over, and stops when the cluster can spare it', async () => {
    const { node } = retire(3);

    await vi.advanceTimersByTimeAsync(2_000);
    expect(node.handOvers).toBe(0);
    node.durableWrite = 1;
    await vi.advanceTimersByTimeAsync(2_000);
    expect([node.handOvers > 0, node.stopped]).toEqual([true, []]);
    node.mayStop = true;
    await vi.advanceTimersByTimeAsync(200);
    expect(node.stopped).toEqual(['a loop']);
  });

  it.each([
    [2, 1_000],
    [3, LONGEST_WAIT_MS + 1_000],
  ])('with %i voters that all are needed, stops within %i ms', async (voters, ms) => {
    const { node } = retire(voters);
    node.durableWrite = 1;

    await vi.advanceTimersByTimeAsync(ms);

    expect(node.stopped).toEqual(['a loop']);
  });

  it('stops at once if its next turn could run the code', () => {
    expect(retire(3, true).node.stopped).toEqual(['a loop']);
  });

  it('is not stopped again if its owner has closed it meanwhile', async () => {
    const { node, cancel } = retire(3);

    cancel();
    await vi.advanceTimersByTimeAsync(2 * LONGEST_WAIT_MS);

    expect([node.stopped, node.handOvers]).toEqual([[], 0]);
  });
});
