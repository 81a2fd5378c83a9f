/** Code that is easy to write and hard to see through: shared inputs, large ones, and forgotten keywords. */

import { describe, expect, it } from 'vitest';
import { dataCodec, defineEntity, type Flow } from '../../../core/index.js';
import { failureOf } from '../../../core/machine/retries.js';
import { a, decode, started, startedByFirstRules, workflow } from './run-driver.js';

type AnyFlow = Flow<unknown, unknown>;

/** The run fails in a later message than its start. */
function afterSleep(code: (flow: AnyFlow) => Generator, more = {}) {
  const run = started(
    workflow(function* (flow) {
      yield* flow.sleep(1);
      return yield* code(flow);
    }, more),
  );
  run.fire();
  return run;
}

describe('a step keeps the input that it was given', () => {
  const collecting = workflow(function* ({ all, call }) {
    const letter = { to: [''] };
    const steps = ['ada', 'bob'].map((to) => ((letter.to[0] = to), call(a, letter)));
    yield* all(steps);
  });

  it('in a loop, and in a replay', () => {
    const run = Object.assign(started(collecting), { isCold: true });

    expect(run.calls()).toEqual(['a {"to":["ada"]}', 'a {"to":["bob"]}']);
    expect([run.answer('a', 0), run.answer('a', 0), run.state().status]).toEqual(['', '', 'done']);
  });

  it.each([
    [undefined, 'a []', 1],
    ['whenMade', 'a []', 0],
    ['whenBegun', 'a ["seat"]', 0],
  ])(
    'with readInputs %s, a step that was made early calls %s, with %i warnings',
    (readInputs, call, count) => {
      const logged: string[] = [];
      const code = workflow(
        function* (flow) {
          const booked: string[] = [];
          const undo = flow.call(a, booked);
          yield* flow.sleep(1);
          booked.push('seat');
          yield* undo;
        },
        { readInputs },
      );
      const run = started(code, 0, { onWarning: (text) => logged.push(text) });
      run.fire();

      expect([run.calls(), run.answer('a', 0), logged.length]).toEqual([[call], '', count]);
      expect(Object.values(run.state().warnings ?? {})).toEqual(logged);
    },
  );

  it('and refuses an unknown readInputs', () => {
    expect(() => workflow(({ sleep }) => sleep(1), { readInputs: 'late' })).toThrow(
      'Known are whenMade, whenBegun',
    );
  });

  it('but not by the first rules', () => {
    expect(startedByFirstRules(collecting).calls()).toEqual(['a {"to":["bob"]}', 'a {"to":["bob"]}']);
  });

  it.each(['child', 'publish', 'continueAsNew'] as const)('for %s, with each kind of data', (method) => {
    const data = () => [new Map([[1, [1]]]), new Set([1]), new Date(1), Uint8Array.of(1)] as const;
    const other = workflow(({ sleep }) => sleep(1));
    const run = afterSleep((flow) => {
      const input = data();
      const step = method === 'child' ? flow.child(other.of('other'), input) : flow[method](input);
      input[0].get(1)?.push(2);
      input[1].add(2);
      input[2].setTime(2);
      input[3].fill(2);
      return step;
    });

    const { outbox, events } = run.record;
    const sent = { child: decode(outbox?.[0]?.message), publish: { input: decode(events?.[0]?.bytes) } };
    expect(method === 'continueAsNew' ? run.state() : sent[method]).toMatchObject({ input: data() });
  });

  it('for an instance that the codec of an entity takes', () => {
    class Cents {
      count = 0;
    }
    const codec = {
      ...dataCodec(),
      encode: (value: unknown) => dataCodec().encode({ ...(value as object) }),
    };
    const till = defineEntity<object, Cents>({ name: 'till', initial: {}, codec, receive: () => undefined });
    const cents = new Cents();
    const run = afterSleep(({ all, call }) =>
      all([1, 2].map((count) => call(till.of('1'), Object.assign(cents, { count })))),
    );

    expect(run.record.outbox?.map(({ message }) => decode(message))).toEqual([{ count: 1 }, { count: 2 }]);
  });
});

describe('large inputs', () => {
  it('begin in several messages', () => {
    const text = 'x'.repeat(100_000);
    const run = afterSleep(({ all, call }) => all(Array.from({ length: 7 }, () => call(a, text))));
    const begun = [run.open().length];
    while (run.record.timers.length > 0) begun.push(run.fire().length + run.open().length);

    expect(begun).toEqual([3, 6, 7]);
  });

  const huge = { text: 'x'.repeat(5_000_000) };
  it.each<[string, (flow: AnyFlow) => Generator]>([
    ['the input of step 1', ({ call }) => call(a, huge)],
    ['the input of step 1', ({ child }) => child(workflow(({ sleep }) => sleep(1)).of('other'), huge)],
    ['the input of step 1', ({ publish }) => publish(huge)],
    ['the input of the new run', ({ continueAsNew }) => continueAsNew(huge)],
  ])('fail the run without being encoded: %s', (what, code) => {
    expect(afterSleep(code).state().error).toMatch(
      new RegExp(`^${what} has at least 50000\\d\\d bytes, and the limit is 262144`),
    );
  });

  it('above the default limit count to their last character, in any order of fields', () => {
    const text = 'x'.repeat(300_000);
    const code = (input: object) =>
      workflow(({ all, call, sleep }) => all<unknown>([call(a, input), sleep(1)]), { maxBytes: 1 << 20 });
    const run = started(code({ x: `${text}1`, y: [1, 2] }));

    for (const input of [
      { x: `${text}2`, y: [1, 2] },
      { x: `${text}1`, y: [2, 1] },
      { y: `${text}1`, x: [1, 2] },
    ]) {
      run.code = code(input) as never;
      expect(run.fire()).toMatch(/^step 0.0.0 was "call a" with at least 3000\d\d bytes \(digest/);
    }
    run.code = code({ y: [1, 2], x: `${text}1` }) as never;
    expect(run.fire()).toBe('');
  });
});

it.each([async () => false, () => Promise.resolve(false)])('a filter that waits is an error', (filter) => {
  const run = afterSleep(({ receive }) => receive(9, filter as never));
  run.ask({ signal: 'no' });

  expect(run.state()).toMatchObject({ error: expect.stringContaining('remove `async`'), signals: ['no'] });
});

it('a step that is returned without `yield*` is named as such', () => {
  const run = afterSleep(function* ({ sleep, continueAsNew }) {
    yield* sleep(1);
    return continueAsNew(1);
  });
  run.fire();

  expect(run.state().error).toContain('value is a generator: a step of a workflow needs `yield*`');
});

it('a thrown object is shown with its fields', () => {
  const thrown: unknown = { code: 402 };
  const run = afterSleep(() => {
    throw thrown;
  });

  expect([run.state().error, failureOf(thrown).reason]).toEqual(['{"code":402}', '{"code":402}']);
  expect(failureOf({ message: 'declined', retry: () => 0 }).reason).toBe('{"message":"declined"}');
});
