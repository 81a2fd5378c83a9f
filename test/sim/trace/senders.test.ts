import fc from 'fast-check';
import { expect, it } from 'vitest';
import { monotonicMs, nodeId, type Machine } from '../../../core/index.js';
import { defineSystem, parseTrace, recordSystem } from '../../../sim/index.js';
import { subjectOf } from '../../../sim/system/plain-subject.js';
import { findCauses } from '../../../sim/trace/causes.js';
import { formatTrace, type TraceHeader, type TraceLine } from '../../../sim/trace/record.js';
import { buildTimeline } from '../../../sim/trace/timeline.js';
import { runs } from '../../support/tiers.js';
import { quiet } from '../story/systems.js';

const CONSTANT = Object.freeze({ type: 'Ping' });

/** Node 1 sends node 2 a message every 50 ms. */
function pinger(messageOf: (count: number) => unknown) {
  const machine = (node: number): Machine<number, unknown, never, never, never> => ({
    start: ({ now }) => ({ state: 0, effects: node === 1 ? [{ type: 'SetTimer', at: now.monotonic }] : [] }),
    step: (count, { now }) => ({
      state: count + 1,
      effects:
        node === 1
          ? [
              { type: 'Send', to: nodeId(2), messages: [messageOf(count)] },
              { type: 'SetTimer', at: monotonicMs(now.monotonic + 50) },
            ]
          : [],
    }),
  });
  return defineSystem({
    name: 'pinger',
    nodes: [2],
    settings: () => ({}),
    paceMs: () => 50,
    machine: ({ node }) => machine(node),
    properties: () => [],
  });
}

function causesOf(system: ReturnType<typeof pinger>, seed: number, maxDelayUs: number) {
  const calm = quiet(system, []);
  const scenario = { ...calm, seed, network: { ...calm.network, lossChance: 0.2, maxDelayUs } };
  const { lines } = recordSystem(system, scenario);
  const found = (own: readonly TraceLine[], origin?: TraceHeader['origin']) => {
    const about = { version: '', about: '', scenario, failure: null, ...(origin && { origin }) };
    return findCauses(buildTimeline(parseTrace(formatTrace(about, own)), subjectOf(system)));
  };
  const bare = JSON.parse(JSON.stringify(lines).replaceAll(/,"sent":\d+/g, '')) as TraceLine[];
  return { known: found(lines), old: found(bare), recorded: found(bare, 'recording') };
}

it.each([
  ['a text', () => 'ping'],
  ['one object', () => CONSTANT],
])('a simulated run tells equal messages apart, if each is %s', (_, messageOf) => {
  const receiptsOf = (each: (count: number) => unknown) =>
    causesOf(pinger(each), 3, 200_000).known.sent.map(({ receipts }) => receipts);

  const [equal, numbered] = [receiptsOf(messageOf), receiptsOf(String)];

  expect(equal).toEqual(numbered);
  expect(equal.flat().length).toBeGreaterThan(5);
});

it('without the numbers of senders, each cause and each loss is right or not known', () => {
  const seen = new Set<string>();

  fc.assert(
    fc.property(
      fc.nat(),
      fc.constantFrom(1, 3, 100),
      fc.constantFrom(1_000, 200_000),
      (seed, kinds, delayUs) => {
        const { known, old, recorded } = causesOf(
          pinger((count) => count % kinds),
          seed,
          delayUs,
        );
        for (const [name, causes] of Object.entries({ old, recorded })) {
          causes.ofEvents.flat().forEach((cause, i) => {
            seen.add(`${name} ${cause.type}`);
            if (cause.type !== 'Unproved') expect(cause).toEqual(known.ofEvents.flat()[i]);
          });
          causes.sent.forEach(({ receipts, isUncertain }, i) => {
            if (!isUncertain) expect(receipts).toEqual(known.sent[i]?.receipts);
          });
        }
      },
    ),
    {
      numRuns: runs(60),
      examples: [
        [1, 1, 1_000],
        [1, 100, 1_000],
      ],
    },
  );

  expect([...seen]).toEqual(
    expect.arrayContaining(['old Sent', 'old Unproved', 'recorded Sent', 'recorded Unproved']),
  );
});
