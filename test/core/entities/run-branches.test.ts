/** Errors in branches, cancellations of failed and of cancelled runs, and steps that are used twice. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Outgoing } from '../../../core/entities/record.js';
import type { Flow, FlowStep } from '../../../core/index.js';
import { MAX_CANCELS } from '../../../core/workflows/control.js';
import { beginLingering, MAX_LINGERING } from '../../../core/workflows/lingering.js';
import type { Run } from '../../../core/workflows/run-state.js';
import { a, b, decode, runOf, started, startedByFirstRules, undo, workflow } from './run-driver.js';

type AnyFlow = Flow<unknown, unknown>;

function* undone(flow: AnyFlow, name: string, step: FlowStep<unknown>) {
  let isDone = false;
  try {
    yield* step;
    isDone = true;
  } finally {
    if (!isDone) yield* flow.uncancellable(flow.call(undo, name));
  }
}

function* throwing({ sleep }: AnyFlow, isFixed: boolean = false) {
  yield* sleep(1);
  if (!isFixed) throw new Error('no address');
}

describe('an error in a branch', () => {
  const saga = workflow((flow, kind: 'all' | 'race') =>
    undone(
      flow,
      'owner',
      (flow[kind] as AnyFlow['all'])([undone(flow, 'sibling', flow.call(a, 1)), throwing(flow)]),
    ),
  );

  it.each(['all', 'race'])(
    'of `%s` waits for the sibling and its clean-up, and is thrown in the owner',
    (kind) => {
      const run = started(saga, kind);
      run.fire();
      expect(run.open()).toMatchObject([{ to: 'a', deadline: 1 }]);
      run.answer('a', 0);
      expect(run.calls()).toEqual(['undo "sibling"']);
      run.answer('undo', 0);
      expect(run.calls()).toEqual(['undo "owner"']);

      expect(run.answer('undo', 0)).toBe('no address');
      expect([run.ask({ cancel: '' }), run.state().status, run.calls()]).toEqual(['', 'cancelled', []]);
    },
  );

  it('can be caught around `uncancellable` and nested groups', () => {
    const run = started(
      workflow(function* (flow) {
        try {
          return yield* flow.uncancellable(flow.all([flow.race([throwing(flow), flow.receive(99)])]));
        } catch (error) {
          return String(error);
        }
      }),
    );
    run.fire();

    expect([run.state().output, run.record.timers]).toEqual(['Error: no address', []]);
  });

  it.each([false, true])('has only stopped its siblings if a fix removes it (replayed: %s)', (isCold) => {
    const code = (isFixed: boolean) =>
      workflow((flow) =>
        flow.all<unknown>([throwing(flow, isFixed), flow.call(a, 1), flow.call(b, 2), flow.sleep(1_000)]),
      ) as never;
    const run = Object.assign(started(code(false)), { isCold });
    const [first] = run.open() as [Outgoing];
    run.fire();
    run.giveUp(first);
    expect(run.answer('b', 'x'.repeat(isCold ? 600 : 1))).toBe('no address');
    run.code = code(true);

    run.ask({ resume: true }, { wallMs: 401 });

    expect(run.open().map(({ key, deadline }) => [key, deadline])).toEqual([[first.key, undefined]]);
    expect(run.record.timers).toMatchObject([{ dueAt: 1_001 }]);
    expect(run.steps().filter(({ endedAt }) => endedAt === undefined)).toHaveLength(2);
    run.answer('a', 5);
    run.fire();
    expect(run.state().output).toMatchObject([undefined, { value: 5 }, { ok: true }, undefined]);
  });

  it('stops its siblings also if only the resumed code throws it', () => {
    const code = (isFixed: boolean) =>
      workflow((flow) => {
        function* branch() {
          yield* throwing(flow, !isFixed);
          yield* flow.sleep(-5);
        }
        return flow.all<unknown>([branch(), flow.call(a, 1)]);
      }) as never;
    const run = started(code(false));
    run.fire();
    run.code = code(true);

    run.ask({ resume: true });

    expect(run.open()).toMatchObject([{ to: 'a', deadline: 1 }]);
  });

  it('by the first rules fails the run at once, and a cancel then runs all clean-ups', () => {
    const run = startedByFirstRules(saga, 'all');
    expect(run.fire()).toBe('no address');

    run.ask({ cancel: 'give up' });

    const seen = [1, 2, 3].map(() => [run.calls(), run.answer(run.open()[0] as Outgoing, 0)].flat().join(''));
    expect(seen).toEqual(['a 1', 'undo "sibling"', 'undo "owner"']);
    expect(run.state()).toMatchObject({ status: 'cancelled', error: 'give up' });
  });
});

describe('a failed run that is cancelled', () => {
  it('runs the clean-up around a step that was not valid', () => {
    const run = started(
      workflow(function* (flow) {
        yield* flow.sleep(1);
        yield* undone(flow, 'seat', flow.sleep(-5));
      }),
    );
    run.fire();

    run.ask({ cancel: '' });

    expect(run.calls()).toEqual(['undo "seat"']);
  });

  it.each(['a cancel', 'an error'])('runs the clean-up after %s that has thrown before its fix', (cause) => {
    const code = (isFixed: boolean) =>
      workflow(function* (flow) {
        function* release() {
          if (!isFixed) throw new Error('no seat');
          yield* flow.call(undo, 1);
        }
        try {
          yield* throwing(flow);
        } finally {
          yield* flow.uncancellable(release());
        }
      }) as never;
    const run = started(code(false));
    expect(cause === 'a cancel' ? run.ask({ cancel: '' }) : run.fire()).toBe('no seat');
    if (cause === 'a cancel') expect(run.ask({ cancel: '' })).toContain('its code still throws: no seat');
    run.code = code(true);

    run.ask({ cancel: '' });

    expect([run.calls(), run.answer('undo', 0), run.state().status]).toEqual([['undo 1'], '', 'cancelled']);
  });
});

describe('a second cancel', () => {
  const polling = (rounds: number) =>
    workflow(function* (flow) {
      for (let round = 0; round < rounds; round += 1)
        try {
          yield* flow.sleep(9);
        } catch {
          continue;
        }
      yield* undone(flow, 'job', flow.receive(9));
    });

  it('gives a warning once the code has got the first, and `again` throws it once more', () => {
    const run = started(polling(1));
    run.ask({ cancel: 'first' });
    expect(run.ask({ cancel: 'second' })).toBe('');
    expect(run.record.warning).toMatch(/is now at step 1, "receive".*--again/);

    run.ask({ cancel: 'third', again: true });
    run.ask({ cancel: 'fourth', again: true });

    expect(run.open()).toMatchObject([{ to: 'undo' }]);
    expect(run.open()[0]?.deadline).toBeUndefined();
    run.answer('undo', 0);
    expect(run.state().status).toBe('cancelled');
  });

  it('is taken while the first waits for a call', () => {
    const run = started(workflow(({ call }) => call(a, 1)));

    expect([run.ask({ cancel: '' }), run.ask({ cancel: '' })]).toEqual(['', '']);
  });

  it('gives a warning while one with `again` waits for a clean-up', () => {
    const run = started(polling(1));
    run.ask({ cancel: 'first' });
    run.ask({ cancel: 'second', again: true });
    run.ask({ cancel: 'third', again: true });

    run.ask({ cancel: 'fourth' });

    expect(run.record.warning).toMatch(/was cancelled before, and is now at step 2/);
  });

  it('has a limit', () => {
    const run = started(polling(Infinity));
    for (let count = 0; count < MAX_CANCELS; count += 1)
      expect(run.ask({ cancel: '', again: true })).toBe('');

    expect(run.ask({ cancel: '', again: true })).toContain('terminate it');
  });
});

describe('a call that has lost a race', () => {
  const code = workflow(function* ({ race, call, sleep, uncancellable }) {
    yield* race([call(a, 1), sleep(1)]);
    yield* call(b, 1);
    yield* uncancellable(call(undo, 1));
  });

  it('delays a later clean-up, and no other step', () => {
    const run = started(code);
    run.fire();
    run.answer('b', 0);
    expect(run.calls()).toEqual(['a 1']);

    run.answer('a', 0);

    expect([run.calls(), run.state().lingering]).toEqual([['undo 1'], undefined]);
  });

  it('is waited for up to a limit', () => {
    const run: Run = { rules: 2 };
    const step = { place: '0', wanted: { to: a } } as never;
    const waits = Array.from({ length: MAX_LINGERING + 1 }, () => beginLingering(run, step));

    expect([waits.indexOf(false), run.lingering?.length]).toEqual([MAX_LINGERING, MAX_LINGERING]);
  });
});

describe('a step that is used twice', () => {
  const uses: Record<string, (flow: AnyFlow, step: FlowStep<unknown>) => FlowStep<unknown>> = {
    alone: (_, step) => step,
    'in a race': (flow, step) => flow.race([flow.sleep(1), step]),
  };
  const twice = (
    first: string,
    second: string,
    make = (flow: AnyFlow): FlowStep<unknown> => flow.sleep(50),
  ) =>
    workflow(function* (flow) {
      const step = make(flow);
      for (const use of [first, second]) yield* uses[use]?.(flow, step) ?? [];
    });

  it.each(Object.keys(uses).flatMap((first) => Object.keys(uses).map((second) => [first, second])))(
    'fails the run: %s, then %s',
    (first, second) => expect(started(twice(first, second)).fire()).toContain('a step is used twice'),
  );

  it('fails it also for a generator of the user in a race', () => {
    const run = started(twice('in a race', 'in a race', (flow) => throwing(flow, true)));

    expect(run.fire()).toContain('a step is used twice');
  });

  it.each<[string, (flow: AnyFlow) => FlowStep<unknown>]>([
    ['a call', (flow) => flow.call(a, 1)],
    ['a call in `uncancellable`', (flow) => flow.uncancellable(flow.call(a, 1))],
    ['a generator of the user', (flow) => undone(flow, 'it', flow.call(a, 1))],
  ])('does nothing and warns if it is %s that has finished, but never wins a race', (_, make) => {
    const run = started(
      workflow(function* (flow) {
        const step = make(flow);
        yield* flow.uncancellable(step);
        yield* flow.publish([yield* step, yield* flow.uncancellable(step)]);
        yield* flow.race([step, flow.sleep(1)]);
      }),
    );

    expect(run.answer('a', 0)).toContain('a step is used twice');
    expect([run.calls(), decode(run.record.events?.[0]?.bytes)]).toEqual([[], [undefined, undefined]]);
    expect(run.state().warnings).toHaveProperty('usedAgain');
  });

  it('ends at once by the first rules', () => {
    const run = startedByFirstRules(twice('alone', 'alone'));

    expect([run.fire(), run.state().status]).toEqual(['', 'done']);
  });
});

type Program = string | { readonly kind: string; readonly parts: readonly Program[] };

const program = fc.letrec<{ step: Program }>((tie) => ({
  step: fc.oneof(
    { maxDepth: 3, depthSize: 'max' },
    fc.constantFrom('call', 'call', 'call', 'sleep', 'throw'),
    {
      weight: 3,
      arbitrary: fc.record({
        kind: fc.constantFrom('all', 'all', 'race', 'saga', 'saga', 'catch', 'uncancellable'),
        parts: fc.array(tie('step'), { minLength: 1, maxLength: 3 }),
      }),
    },
  ),
})).step;

/** Each call has its path as its input. A saga calls `b` when it begins, and `undo` however it ends. */
function* perform(flow: AnyFlow, step: Program, path: string): FlowStep<unknown> {
  if (step === 'call') return yield* flow.call(a, path);
  if (typeof step === 'string') return yield* throwing(flow, step === 'sleep');
  const { kind, parts } = step;
  const steps = parts.map((part, i) => perform(flow, part, `${path}${i}/`));
  if (kind === 'all' || kind === 'race') return yield* (flow[kind] as AnyFlow['all'])(steps);
  if (kind === 'uncancellable') return yield* flow.uncancellable(flow.all(steps));
  try {
    if (kind === 'saga') yield* flow.call(b, path);
    for (const each of steps) yield* each;
  } catch (error) {
    if (kind === 'saga' || (error as Error).name === 'Cancelled') throw error;
  } finally {
    if (kind === 'saga') yield* flow.uncancellable(flow.call(undo, path));
  }
  return undefined;
}

it('any program undoes each saga once, after all its calls, and the same whether it is kept or replayed', () => {
  const code = workflow((flow, parts: Program[]) => perform(flow, { kind: 'saga', parts }, '/'));
  const endings = new Set<string | undefined>();
  fc.assert(
    fc.property(
      fc.array(program, { minLength: 1, maxLength: 3 }),
      fc.infiniteStream(fc.nat(99)),
      (parts, choices) => {
        const [run, cold] = [runOf(code), Object.assign(runOf(code), { isCold: true })];
        const begun = new Map<string, string>();
        for (const each of [run, cold]) each.ask({ start: parts });
        while (run.state().status === 'running') {
          const open = run.open().map(({ id, to, message }) => ({ id, to, path: String(decode(message)) }));
          for (const { id, to, path } of open) {
            begun.set(id, `${to} ${path}`);
            if (to === 'undo')
              expect(open.filter((other) => other.id !== id && other.path.startsWith(path))).toEqual([]);
          }
          const choice = choices.next().value as number;
          const waits = open.length + run.record.timers.length;
          expect(waits).toBeGreaterThan(0);
          for (const each of [run, cold]) {
            const call = each.open()[choice % waits];
            if (choice > 93) each.ask({ cancel: '', again: choice > 97 });
            else if (call === undefined) each.fire((choice % waits) - open.length);
            else if (call.deadline !== undefined && choice > 50) each.giveUp(call);
            else each.answer(call, choice);
            expect(each.record.error).toMatch(/^$|was cancelled before/);
          }
          expect([cold.state(), cold.record.outbox]).toEqual([run.state(), run.record.outbox]);
        }
        const calls = [...begun.values()];
        endings.add(run.state().status);
        expect(new Set(calls).size).toBe(calls.length);
        expect(calls).toEqual(expect.arrayContaining(calls.map((call) => call.replace(/^b/, 'undo'))));
        expect([run.record.timers, run.open(), run.steps().filter(({ endedAt }) => !endedAt)]).toEqual([
          [],
          [],
          [],
        ]);
      },
    ),
    { numRuns: 60, seed: 64 },
  );
  expect(endings).toEqual(new Set(['done', 'failed', 'cancelled']));
});
