import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { decodeText } from '../../../runtime-node/adapter/support/decode-text.js';
import { run } from '../../../sim/index.js';
import type { Intent } from '../../../sim/page/actions.js';
import { openSession } from '../../../sim/page/open-session.js';
import { STORE_VIEWS } from '../../../sim/page/store-views.js';
import { describeBytes } from '../../../sim/store/trace/words.js';
import { paxos } from '../../machines/paxos.js';
import { runs } from '../../support/tiers.js';
import { anyOf } from '../system/role-systems.js';
import { view } from './viewing.js';

const playground = () => view({ type: 'Playground', nodes: 3 });
const write = (id: number, node: number, key: string, value: string): Intent => ({
  type: 'Ask',
  id,
  node,
  request: { type: 'write', key, value },
});
const read = (id: number, node: number, key: string): Intent => ({
  type: 'Ask',
  id,
  node,
  request: { type: 'read', key },
});

/** The leader is cut off, and both sides get a write. */
function healedSplit() {
  const opened = playground();
  const { at, act } = opened;
  const leader = at({ atUs: 3_000_000 }).cluster.nodes.find(({ role }) => role === 'leader')?.node ?? 0;
  act(3_000_000, { type: 'Isolate', node: leader });
  act(3_001_000, write(1, leader, 'colour', 'red'));
  act(7_000_000, write(2, 1 + (leader % 3), 'colour', 'grün'));
  act(at({ atUs: 8_000_000 }).atUs, { type: 'Finish' });
  return { ...opened, leader };
}

describe('after "Heal and check"', () => {
  it('the page says what was checked, and what became of each write', () => {
    const { run: frame, cluster } = healedSplit().at({});

    expect(frame.checks).toMatchObject({
      checked: ['invariants', 'linearizability and watches'],
      asks: [{ tookEffect: false }, { tookEffect: true, answer: 'set, revision 0' }],
    });
    expect(cluster.flights.filter(({ isWaiting }) => isWaiting)).not.toEqual([]);
    expect(cluster.flights.filter(({ arrives, isWaiting }) => !arrives && isWaiting !== true)).toEqual([]);
  });

  it('the effect of a retry is not said of the first attempt', () => {
    const { at, act, leader } = healedSplit();

    const { checks } = at(act(at({}).atUs, write(1, leader, 'colour', 'red')) ?? expect.fail()).run;

    expect(checks?.asks.map(({ tookEffect }) => tookEffect)).toEqual([undefined, true, true]);
  });

  it('a read is answered and checked, and the past stays', () => {
    const { at, act, leader } = healedSplit();
    const before = at({});

    const after = at(act(before.atUs, read(3, leader, 'colour')) ?? expect.fail());

    expect(after.run).toMatchObject({ verdict: 'valid', branches: ['A'] });
    expect(after.run.checks?.asks.at(-1)?.answer).toBe('got "grün", revision 0');
    expect(at({ n: before.n }).run.step).toEqual(before.run.step);
  });

  it('the run goes on from the healing, and takes new faults', () => {
    const { session, at, act, leader } = healedSplit();
    expect(at({}).run.controls?.canResume).toBe(true);

    const { atUs, run: frame } = at(session.handle({ type: 'Resume' }) ?? expect.fail());
    act(atUs, { type: 'Crash', node: leader });

    expect(frame).toMatchObject({ verdict: undefined, controls: { faults: [], canFinish: true } });
    expect(at({ atUs: 9_000_000 }).run.controls?.faults).toMatchObject([{ type: 'Crash' }]);
  });

  it("a user's system names its properties, and takes no request after its final reads", () => {
    const system = anyOf(paxos());
    const { at, act } = view({ type: 'Playground' }, system);
    act(1_000_000, { type: 'Finish' });

    const { checks, controls } = at({}).run;

    const names = system.properties?.flatMap(({ type, name }) => (type === 'always' ? name : [])) ?? [];
    expect(names).not.toEqual([]);
    expect(checks?.checked).toEqual(expect.arrayContaining(names));
    expect(controls).toMatchObject({ canAsk: false, canResume: true });
  });

  it('a write took effect exactly if a later read finds it', () => {
    const node = fc.integer({ min: 1, max: 3 });
    const fault = fc.record({ type: fc.constantFrom('Crash', 'Isolate', 'SlowDisk'), node });
    fc.assert(
      fc.property(
        fc.array(fc.tuple(node, fc.integer({ min: 1, max: 300 }), fault), { minLength: 2, maxLength: 3 }),
        (steps) => {
          const { at, act } = playground();
          let atUs = 2_500_000;
          steps.forEach(([asked, waitMs, intent], i) => {
            act(atUs, write(i + 1, asked, `k${i}`, 'x'));
            act((atUs += 1_000 * waitMs), intent);
            atUs += 1_000;
          });
          act(atUs, { type: 'Finish' });
          const effects = at({}).run.checks?.asks.map(({ tookEffect }) => tookEffect);

          steps.forEach((_, i) => act(at({}).atUs, read(10 + i, 1, `k${i}`)));
          act(at({}).atUs, write(20, 1, 'key-0', 'late'));

          const { verdict, checks } = at({}).run;
          expect(verdict).toBe('valid');
          const reads = checks?.asks.filter(({ request }) => request?.type === 'read');
          expect(reads?.map(({ answer }) => answer?.startsWith('got "x"'))).toEqual(effects);
        },
      ),
      { numRuns: runs(15, 1) },
    );
  });
});

describe('a fault', () => {
  it('that is asked for twice begins once', () => {
    const { at, act } = playground();

    for (const atUs of [1_000, 2_000]) act(at({ atUs }).atUs, { type: 'Crash', node: 1 });

    expect(at({ atUs: 3_000 }).run.actions).toHaveLength(1);
  });

  it('is not listed as a crash once another one has restarted the node', () => {
    const crash = (atUs: number) => ({ type: 'Crash', node: 1, atUs });
    const actions = [crash(1_000), crash(2_000), { type: 'End', fault: 0, atUs: 5_000 }];

    const { cluster, run: frame } = view({ type: 'Playground' }, undefined, actions).at({ atUs: 900_000 });

    expect([frame.controls?.faults, cluster.nodes[0]?.role]).toEqual([[], 'follower']);
  });

  it('of a node is not that of one of its links', () => {
    const { at, act } = playground();
    act(1_000, { type: 'Isolate', node: 1 });
    act(2_000, { type: 'Cut', node: 2, other: 3 });

    expect(at({ atUs: 9_000 }).cluster.cuts.map(({ isOfLink }) => isOfLink)).toEqual([false, false, true]);
  });
});

it.each([
  [{ shown: 'Z', others: [] }, 'branches.shown'],
  [
    { shown: 'A', others: [{ name: 'B', actions: [{ type: 'Crush' }] }] },
    'branches.others[0].actions[0].type',
  ],
  [null, 'branches'],
])('a link with the branches %j is refused', (branches, place) => {
  const command = { type: 'Open', source: { type: 'Playground' }, branches } as const;

  expect(() => openSession(command, decodeText, () => STORE_VIEWS)).toThrow(place);
});

describe('a value', () => {
  it.each([
    [Buffer.from('grün'), '"grün"'],
    [Buffer.from(`${'a'.repeat(38)}😀`), `"${'a'.repeat(38)}"… (42 bytes)`],
    [Buffer.from('a\u202eb'), '0x61e280ae62'],
    [Buffer.from([0x67, 0xfc]), '0x67fc'],
  ])('is shown as text if it is printable UTF-8: %s', (bytes, text) => {
    expect(describeBytes(bytes)).toBe(text);
  });

  it('is shown in a broken history as it was typed', () => {
    const { session, act, at, scenario } = view({ type: 'Lesson', id: 'leases' });
    session.handle({ type: 'Solve' });
    act(at({ atUs: 6_000_000 }).atUs, { type: 'Finish' });

    const { failure } = run(JSON.parse(JSON.stringify(scenario()).replaceAll('"green"', '"grün"')));

    expect(failure?.detail).toContain('set "grün"');
  });
});
