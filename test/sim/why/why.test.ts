import { expect, it } from 'vitest';
import { recordSystem, type Fault } from '../../../sim/index.js';
import { describeProbability, describeSuspects } from '../../../sim/why/describe.js';
import { failureProbability } from '../../../sim/why/probability.js';
import { findSuspects } from '../../../sim/why/suspects.js';
import { quiet, systemOf } from '../story/systems.js';

/** Node 1 keeps the first value at node 2, and fetches it for the next request. A value that is gone makes the answer wrong. */
const system = systemOf<{ kept: number; token: number }>({
  initial: { kept: -1, token: 0 },
  request(own, value, token, { sendToNode, nodes, reply }) {
    const type = own.token === 0 ? 'Keep' : 'Fetch';
    own.token = token;
    nodes.slice(1, 2).forEach((to) => sendToNode(to, { to: 'one', type, value }));
    if (type === 'Keep') reply(token, value);
  },
  receive(own, { type, value = 0 }, { sendToNode, from, reply }) {
    if (type === 'Keep') own.kept = value;
    else if (type === 'Fetch') sendToNode(from, { to: 'one', type: 'Fetched', value: own.kept });
    else reply(own.token, value);
  },
});
const atStep = { node: 2, kind: 'gets Keep', nth: 1 };
const crash: Fault = { type: 'Crash', atMs: 0, untilMs: 10, target: { node: 2 }, atStep };
const pause: Fault = { type: 'Pause', atMs: 500, untilMs: 510, target: { node: 3 } };
const plain = quiet(system, [100, 2_000]);
const crashed = { ...plain, faults: [crash, pause] };
const list = [{ from: 1, to: 2, kind: 'message', nth: 1, arriveUs: [] }];
const lossy = { ...plain, network: { ...plain.network, decisions: { delayUs: 1_000, list } } };

function explain(scenario: typeof plain) {
  const found = failureProbability(system, scenario, { runs: 16 }) ?? expect.unreachable();
  const text = describeProbability(found, scenario, recordSystem(system, scenario).lines, system);
  return { ...found, cause: text.slice(text.indexOf('cause  ')) };
}

it('the probability jumps when the fault is injected, long before the failure shows', () => {
  const { jump, cause } = explain(crashed);

  expect(jump?.[0].atUs).toBe(102_000);
  expect(cause).toContain('kept: -1 → 1001');
  expect(cause).toContain('node 2 crashes and is down for 10 ms, when node 2 gets Keep');
});

it('continuations change no later run of the same seed', () => {
  const scenario = { ...crashed, network: { ...crashed.network, minDelayUs: 500, maxDelayUs: 5_000 } };
  const before = recordSystem(system, scenario).lines;

  explain(scenario);

  expect(recordSystem(system, scenario).lines).toEqual(before);
});

it('the probability jumps at the message that is lost', () => {
  expect(explain(lossy).cause).toMatch(/from 0 % to 100 %[^]*sends Keep \{.*\} to 2 \(never arrives\)/);
});

it('a jump without a fault or an unusual message is told as such', () => {
  const lines = recordSystem(system, crashed).lines;
  const found = explain(crashed);
  const jump = [
    { atUs: 0, failed: 0 },
    { atUs: 101_000, failed: 16 },
  ] as const;

  expect(found.cause).not.toContain('No fault begins then');
  expect(describeProbability({ ...found, jump }, crashed, lines, system)).toContain('No fault begins then');
});

it('continuations have the same requests', () => {
  const rare = systemOf(
    { initial: {}, request: (_own, value, token, { reply }) => reply(token, value) },
    {
      clients: {
        ask: (_client: number, _number: number, below: (n: number, salt: number) => number) =>
          below(1_000_000, 0),
        judge(history: readonly { input: number }[]) {
          first ??= history[0]?.input;
          const failure = { property: 'another request', detail: '', atUs: 200_000 };
          return history[0]?.input === first ? { verdict: 'invalid', failure } : { verdict: 'valid' };
        },
      },
    },
  );
  let first: number | undefined;

  const found = failureProbability(rare, quiet(rare, [100]), { runs: 5 });

  expect(found?.points[0]).toEqual({ atUs: 0, failed: 5 });
});

it('each fault and named message is tried by its removal', () => {
  const told = [crashed, lossy].map((scenario) =>
    describeSuspects(findSuspects(system, scenario, 3_000_000), 'right answers'),
  );

  expect(told[0]).toMatch(
    /\n {2}needed +102.000 ms {2}node 2 crashes.*\n {2}not needed +500.000 ms {2}node 3 is paused/,
  );
  expect(told[1]).toMatch(/\n {2}needed +the 1st message from node 1 to node 2 is lost/);
});

it('a scenario that holds has no explanation', () => {
  expect(failureProbability(system, plain)).toBeUndefined();
});
