import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { KEY_REQUESTS } from '../../../sim/scenario/intervention.js';
import { parseScenario, run, type AnySystem } from '../../../sim/index.js';
import { recordRun } from '../store/trace/record-run.js';
import type { Intent } from '../../../sim/page/actions.js';
import { MAX_BRANCHES } from '../../../sim/page/branches.js';
import { withoutNode } from '../../../sim/shrink/cluster.js';
import { paxos } from '../../machines/paxos.js';
import { staleRead, view } from './viewing.js';
import { runs } from '../../support/tiers.js';

const playground = () => view({ type: 'Playground', nodes: 3 });
const write = (id: number, node = 1): Intent => ({
  type: 'Ask',
  node,
  id,
  request: { type: 'write', key: 'k', value: 'ü' },
});

const node = fc.integer({ min: 1, max: 3 });
const key = fc.constantFrom('key-0', 'a/', '<b>ü😀');
const intent: fc.Arbitrary<Intent> = fc.oneof(
  fc.record({
    type: fc.constantFrom('Crash', 'Isolate', 'SlowDisk', 'SlowClock', 'FastClock', 'JumpClock'),
    node,
  }),
  fc.record({ type: fc.constant('End'), fault: fc.nat(3) }),
  node.map((one) => ({ type: 'Cut', node: one, other: 1 + (one % 3) }) as const),
  fc.record({
    type: fc.constant('Ask'),
    node,
    id: fc.integer({ min: 1, max: 5 }),
    // With a wrong clock, a lease read may rightly fail.
    request: fc.record(
      {
        type: fc.constantFrom(...KEY_REQUESTS.filter((type) => type !== 'lease read')),
        key,
        value: key,
        otherKey: key,
      },
      { requiredKeys: ['type', 'key'] },
    ),
  }),
);

describe('actions', () => {
  it('keep the past and every guarantee, and the simulator alone makes the same run', () => {
    fc.assert(
      fc.property(
        fc.array(fc.tuple(fc.integer({ min: 1_000, max: 900_000 }), intent), { minLength: 3, maxLength: 9 }),
        (steps) => {
          const { at, act, scenario } = playground();
          let atUs = 0;
          for (const [waitUs, next] of [...steps, [500_000, { type: 'Finish' }] as const]) {
            atUs += waitUs;
            const before = at({ atUs });
            act(atUs, next);
            expect(at({ atUs })).toMatchObject({
              n: before.n,
              cluster: { nodes: before.cluster.nodes },
              run: { step: before.run.step },
            });
          }

          const { report, lines } = recordRun(scenario());

          expect(report.failure).toBeUndefined();
          expect(at({})).toMatchObject({ count: lines.length, run: { verdict: 'valid' } });
        },
      ),
      { numRuns: runs(12, 2) },
    );
  });

  it('in the past make a branch without the later ones, and leave the first as it was', () => {
    const { session, at, act } = playground();
    act(at({ atUs: 2_000_000 }).atUs, { type: 'Crash', node: 1 });
    expect(at({ atUs: 3_000_000 }).run.branches).toEqual(['A']);

    act(1_000_000, { type: 'Crash', node: 2 });

    const down = () => at({ atUs: 3_000_000 }).cluster.nodes.map(({ role }) => role === 'down');
    expect(down()).toEqual([false, true, false]);
    session.handle({ type: 'Remove', branch: 'B' });
    expect(down()).toEqual([true, false, false]);
  });

  it('that are impossible change nothing', () => {
    const { at, act, session } = playground();

    expect(() => act(5, { type: 'Crash', node: 4 })).toThrow('a node from 1 to 3');
    expect(() => act(5, write(1, 4))).toThrow('for a node up to 3');
    expect(() => view({ type: 'Playground' }, undefined, [{ type: 'Crush' }])).toThrow('actions[0].type');
    expect(at({ atUs: 9 }).run.actions).toEqual([]);
    for (let i = 1; i < MAX_BRANCHES; i += 1) session.handle({ type: 'Branch', atUs: 0 });
    expect(() => session.handle({ type: 'Branch', atUs: 0 })).toThrow('Remove one first');
  });
});

describe('a lost message', () => {
  it('is the only one that does not arrive, also among several of one link and moment', () => {
    const { session, at, act } = view({ type: 'Lesson', id: 'two-phase-commit' });
    const moments = Array.from({ length: at(session.start).n }, (_, n) => ({ n }));
    const moment =
      moments.find((one) => at(one).cluster.flights.some(({ from, nth }) => from > 0 && nth === 2)) ?? {};
    const { flights } = at(moment).cluster;
    const lost = flights.findIndex(({ from, nth }) => from > 0 && nth === 2);
    const { from, to, nth, sentUs } = flights[lost] ?? expect.fail('no link carries two messages at once');

    act(sentUs, { type: 'Lose', from, to, nth });

    expect(at(moment).cluster.flights.map(({ arrives }) => arrives)).toEqual(
      flights.map((_, i) => i !== lost),
    );
    expect(at(moment).run.comparison?.firstDifference).toBeGreaterThan(at(moment).n);
  });

  it('to a client leaves it without an answer, and its retry takes no second effect', () => {
    const { at, act } = view({ type: 'Lesson', id: 'replication' });
    act(2_000_000, write(1));
    act(2_001_000, { type: 'Lose', from: 1, to: 0, nth: 1 });
    act(3_000_000, write(1, 2));
    act(4_000_000, write(2));

    expect(at({ atUs: 5_000_000 }).run.controls?.asks.map(({ answer }) => answer)).toEqual([
      undefined,
      'set, revision 0',
      'set, revision 1',
    ]);
  });
});

describe('requests of the user', () => {
  it('are checked for linearizability', () => {
    expect(run(staleRead()).failure?.operations?.map(({ text }) => text)).toEqual([
      expect.stringMatching(/^request 2 .*set "green"/),
      expect.stringContaining('got "red"'),
    ]);
  });

  it('may read what a transaction wrote', () => {
    const { at, act } = view({ type: 'Lesson', id: 'two-phase-commit' });
    act(4_000_000, { type: 'Ask', node: 1, id: 9, request: { type: 'read', key: 'colour' } });
    act(5_000_000, { type: 'Finish' });

    expect(at({}).run).toMatchObject({
      verdict: 'valid',
      controls: { asks: [{}, { answer: 'got "new", revision 0' }] },
    });
  });

  it('follow their node when shrinking takes another one out', () => {
    const { act, scenario } = playground();
    [1, 2, 3].forEach((one) => act(one * 1_000, write(one, one)));

    expect(parseScenario(withoutNode(scenario(), 2))).toMatchObject({
      scenario: {
        interventions: [
          { id: 1, node: 1 },
          { id: 3, node: 2 },
        ],
      },
    });
  });

  it('are drawn for a system of the user', () => {
    const { at, act } = view({ type: 'Playground' }, paxos() as unknown as AnySystem);

    act(1_000_000, { type: 'Ask', node: 1, id: 1 });

    expect(at({ atUs: 20_000_000 }).run.controls).toMatchObject({
      requests: 'drawn',
      asks: [{ answer: expect.any(String) }],
    });
  });
});
