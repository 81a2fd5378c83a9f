/** Parents and children: their inputs, their keys, and what each learns of the other's end. */

import { describe, expect, it } from 'vitest';
import { defineWorkflow, type Flow, type FlowStep } from '../../../core/index.js';
import { entityKey, plainEnvelope } from '../../../core/operations/entity-command.js';
import { LONGEST_CYCLE, MAX_SEARCHES } from '../../../core/workflows/cycles.js';
import { MAX_KNOWN_CHILDREN } from '../../../core/workflows/steps.js';
import { dataCodec } from '../../../core/data/codec.js';
import { runOf, started, startedByFirstRules, workflow, type TestRun } from './run-driver.js';
import { child, ERASE, family, NO_ADDRESS, parent } from './run-family.js';

describe('a child whose id has a run', () => {
  it.each([0, 2])('with another input is an error, also after it has continued %i times', (rounds) => {
    const { parentOf, inner, settle } = family();
    const first = parentOf('1', { month: 1, rounds });
    const [same, other] = [parentOf('2', { rounds, month: 1 }), parentOf('3', { month: 2, rounds })];
    inner.answer('a', 0);
    settle();

    expect([first, same, other, parentOf('4', { month: 2 })].map((run) => run.state().output)).toEqual([
      ...Array<unknown>(2).fill({ ok: true, value: 1 }),
      ...Array<unknown>(2).fill({
        ok: false,
        error: expect.stringContaining('another input'),
        isOutcomeUnknown: false,
      }),
    ]);
  });

  it('is not cancelled by a parent with another input', () => {
    const { parentOf, add, tell, inner } = family();
    parentOf('1', { month: 1 });
    const other = add(parent, '2');
    other.ask({ start: { month: 2 } });

    expect([tell(other, { cancel: '' }).state().status, inner.state().isCancelling]).toEqual([
      'cancelled',
      undefined,
    ]);
  });
});

it.each(['cancel', 'terminate', 'erase'])(
  'a child with two parents is cancelled by the last, after a %s of the first',
  (how) => {
    const { parentOf, inner, tell, settle } = family();
    const [first, second] = [parentOf('1', { month: 1 }), parentOf('2', { month: 1 })];
    if (how === 'erase') first.ask(null, ERASE);
    else first.ask({ [how]: '' });
    settle();
    expect([first.state()?.status, inner.state().isCancelling]).toEqual([
      how === 'erase' ? undefined : 'cancelled',
      undefined,
    ]);

    tell(second, { cancel: '' });

    expect([second.state().status, inner.state().isCancelling]).toEqual(['running', true]);
  },
);

describe('a parent learns', () => {
  it.each(['terminated', 'erased'])('that its child is %s', (fate) => {
    const { parentOf, inner, settle } = family();
    const outer = parentOf('1', { month: 1 });
    // The erasure repeats its message until the outbox is empty.
    for (let count = 0; count < 2; count += 1) inner.ask({ terminate: 'no' }, fate === 'erased' ? ERASE : {});
    settle();

    expect(outer.state().output).toMatchObject({
      ok: false,
      error: expect.stringContaining(`the child is ${fate}`),
    });
  });

  it('the result of a child that is erased before it has delivered it', () => {
    const { parentOf, inner, settle } = family();
    const outer = parentOf('1', { month: 1 });
    inner.answer('a', 0);
    inner.ask(null, ERASE);
    settle();

    expect(outer.state().output).toEqual({ ok: true, value: 1 });
  });

  it('at its cancellation that its child has gone without a word', () => {
    const { parentOf, add, tell } = family();
    const outer = parentOf('1', { month: 1 });
    const nobody = add(child, 'c');

    expect([tell(outer, { cancel: '' }).state().status, nobody.record.state]).toEqual(['cancelled', null]);
  });

  it('the result also while its code does not fit', () => {
    const { parentOf, inner, settle } = family();
    const outer = parentOf('1', { month: 1 });
    outer.code = workflow((flow) => flow.child(child.of('c'), { month: 2 })) as never;
    inner.answer('a', 0);
    settle();
    expect(outer.fire()).toContain('accept w/1 0');

    outer.code = parent as never;
    outer.fire();

    expect(outer.state().output).toEqual({ ok: true, value: 1 });
  });
});

describe('the error of a branch', () => {
  const code = (
    isFixed: boolean,
    first = (flow: Flow<unknown, unknown>): FlowStep<unknown> => flow.receive(9),
  ) =>
    workflow((flow) => {
      function* throwing() {
        yield* first(flow);
        if (!isFixed) throw new Error(NO_ADDRESS);
      }
      return flow.all<unknown>([flow.child(child.of('c'), { month: 1 }), throwing()]);
    });

  /** A run that a parent waits for. */
  function awaited(run: TestRun, { add, tell }: Pick<ReturnType<typeof family>, 'add' | 'tell'>): TestRun {
    tell(
      add(
        workflow((flow) => flow.child(code(false).of('w'), 0)),
        'top',
      ),
      { start: 0 },
    );
    return run;
  }

  it.each([{ resume: true }, { cancel: '' }])('that nothing handles leaves the child to %o', (command) => {
    const { add, tell, inner, settle } = family();
    const outer = tell(tell(add(code(false), 'w'), { start: 0 }), { signal: 0 });
    expect([outer.state().status, inner.state().isCancelling]).toEqual(['failed', undefined]);
    outer.code = code('resume' in command) as never;

    tell(outer, command);
    inner.answer('a', 0);
    settle();

    const status = 'resume' in command ? 'done' : 'cancelled';
    expect([outer.state().status, inner.state().status]).toEqual([status, status]);
  });

  it('has cancelled a grandchild for good: a resume warns, and does not start it with the keys of what it has undone', () => {
    const { add, tell, inner, settle } = family();
    const outer = tell(awaited(add(code(false), 'w'), { add, tell }), { signal: 0 });
    inner.answer('a', 0);
    settle();
    inner.ask({ type: 'Expire' });
    outer.code = code(true) as never;

    tell(outer, { resume: true });

    expect([inner.calls(), outer.state().output]).toMatchObject([[], [{ ok: false }, undefined]]);
    expect(outer.state().warnings?.cancelledChild).toContain('step 0.0.0');
  });

  it('leaves a shared child alone, and a resume waits for it again', () => {
    const { add, tell, inner, settle, parentOf } = family();
    parentOf('1', { month: 1 });
    const outer = tell(tell(add(code(false), 'w'), { start: 0 }), { signal: 0 });
    outer.code = code(true) as never;

    tell(outer, { resume: true });
    inner.answer('a', 0);
    settle();

    expect(outer.state().output).toEqual([{ ok: true, value: 1 }, undefined]);
  });

  it('cancels the siblings also if it follows from a result that came while the run was stuck', () => {
    const { add, tell, inner, settle } = family();
    const other = add(child, 'd');
    const withMonth = (month: number) => code(false, (flow) => flow.child(child.of('d'), { month }));
    const outer = awaited(add(withMonth(1), 'w'), { add, tell });
    outer.code = withMonth(2) as never;
    other.answer('a', 0);
    settle();

    tell(outer, { accept: 'child' }).fire();
    settle();

    expect([inner.state().isCancelling, outer.state().hasUnseenEnds]).toEqual([true, undefined]);
  });
});

describe('a second cancel says why it does nothing', () => {
  const stubborn = defineWorkflow({
    name: 'stubborn',
    *run(flow: Flow, _input: null) {
      try {
        yield* flow.sleep(9);
      } catch {
        yield* flow.sleep(9);
      }
    },
  });

  it('while the run waits for a child that has caught the first, and `again` reaches that child', () => {
    const { add, tell } = family();
    const inner = add(stubborn, 's');
    const outer = add(
      workflow((flow) => flow.child(stubborn.of('s'), null)),
      'w',
    );
    tell(tell(outer, { start: 0 }), { cancel: '' });

    expect(outer.ask({ cancel: '' })).toBe('');
    expect(outer.record.warning).toMatch(/is now at step 0, "child stubborn s".*--again/);
    tell(outer, { cancel: '', again: true });
    expect([outer.state().status, inner.state().status]).toEqual(['cancelled', 'cancelled']);
  });

  it.each([false, true])('while the run waits only for the loser of a race (again: %s)', (again) => {
    const { add, tell } = family();
    add(stubborn, 's');
    const outer = add(
      workflow(function* (flow) {
        yield* flow.race([flow.child(stubborn.of('s'), null), flow.receive(9)]);
        yield* flow.sleep(9);
      }),
      'w',
    );
    for (const message of [{ start: 0 }, { signal: 0 }, { cancel: '' }]) tell(outer, message);

    outer.ask({ cancel: '', again });

    expect(outer.record[again ? 'error' : 'warning']).toContain(
      'waits for step 0.0.0, which has lost a race',
    );
  });
});

it.each([false, true])(
  'a parent does not cancel a run that a client has started (under release 0.4.0: %s)',
  (isOld) => {
    const { parentOf, inner, tell } = family();
    const input = { month: 1, rounds: isOld ? 0 : 1 };
    inner.ask({ start: input });
    const { isIndependent: _, ...state } = inner.state();
    if (isOld) inner.record = { ...inner.record, state: dataCodec().encode({ ...state, rules: 2 }) };

    const outer = tell(parentOf('1', input), { cancel: '' });

    expect([outer.state().status, inner.state().isCancelling]).toEqual(['cancelled', undefined]);
  },
);

it('an erased entity still answers its callers', () => {
  const run = runOf(child);
  run.ask(
    { start: { month: 1 } },
    { envelope: { ...plainEnvelope('call', '1'), from: entityKey('w', '1') } },
  );

  run.ask(null, ERASE);

  expect(run.record).toMatchObject({ state: null, outbox: [{ kind: 'result' }] });
});

it('a run keeps a limited list of its children', () => {
  const run = started(
    workflow((flow) =>
      flow.all(Array.from({ length: 300 }, (_, i) => flow.child(child.of(`${i}`), { month: 1 }))),
    ),
  );

  while (run.record.timers.length > 0) run.fire();

  expect(Object.keys(run.state().children ?? {})).toHaveLength(MAX_KNOWN_CHILDREN);
});

describe('the key of an effect', () => {
  const middle = defineWorkflow({
    name: 'middle',
    run: (flow: Flow) => flow.child(child.of('c'), { month: 1, rounds: 2 }),
  });
  const top = workflow(function* (flow) {
    yield* flow.receive(9);
    yield* flow.child(middle.of('m'), undefined);
  });

  it('of a continued grandchild comes from the step of the first parent, whenever it begins', () => {
    const keyAfter = ({ record }: TestRun, wallMs: number) => {
      const { add, tell, inner } = family(wallMs);
      add(middle, 'm');
      tell(Object.assign(add(top, 'w'), { record }), { signal: 0 });
      return inner.open()[0]?.key;
    };
    const [backup, later] = [startedByFirstRules(top), started(top, 0, { wallMs: 2 })];

    expect([keyAfter(backup, 10), keyAfter(backup, 20)]).toEqual([expect.any(String), keyAfter(backup, 30)]);
    expect(keyAfter(later, 10)).not.toBe(keyAfter(backup, 10));
  });

  it('of a run that an entity starts comes from that message', () => {
    const keyFor = (id: string, wallMs: number) =>
      started(
        child,
        { month: 1 },
        { wallMs, envelope: { ...plainEnvelope('send', id), from: 'e' } },
      ).open()[0]?.key;

    expect(keyFor('1', 20)).toBe(keyFor('1', 10));
    expect(keyFor('2', 10)).not.toBe(keyFor('1', 10));
  });

  it('of a run of release 0.3.0 stays as that release has made it', () => {
    expect(startedByFirstRules(child, { month: 1 }).open()[0]?.key).toBe(
      '0e6645ad65f473e0db56836ebdee647a325ccb57',
    );
  });
});

describe('runs that wait for each other', () => {
  const ring: ReturnType<typeof workflow<number>> = workflow((flow, size: number): Generator => {
    const next = String((Number(flow.id) + 1) % size);
    return flow.child(ring.of(next), size);
  });
  function ringOf(size: number) {
    const { add, tell, settle } = family();
    const runs = Array.from({ length: size }, (_, id) => add(ring, String(id)));
    return { runs, first: tell(runs[0] as TestRun, { start: size }), tell, settle };
  }

  it('a run is refused as its own child', () => {
    expect(ringOf(1).first.state().output).toEqual({
      ok: false,
      error: expect.stringContaining('cannot be its own child'),
      isOutcomeUnknown: false,
    });
  });

  it.each([2, 3])('a cancellation ends all %d, and keeps its reason', (size) => {
    const { runs, first, tell } = ringOf(size);

    tell(first, { cancel: 'why' });

    expect(runs.map((run) => run.state().status)).toEqual(runs.map(() => 'cancelled'));
    expect(first.state().error).toBe('why');
  });

  it.each([2, LONGEST_CYCLE])('%d are listed as stuck until the cycle has ended', (size) => {
    const { runs, first, settle } = ringOf(size);
    function errorsAfterTwoChecks() {
      for (let check = 0; check < 2; check += 1) {
        first.fire();
        settle();
      }
      return first.record.timers.map(({ error }) => error);
    }
    expect(errorsAfterTwoChecks()).toEqual([expect.stringContaining(`${size} runs wait for each other`)]);

    first.ask({ type: 'ParentGone', parent: first.state().parents?.[0] });

    expect([errorsAfterTwoChecks(), runs[1]?.state().status]).toEqual([[], 'running']);
  });

  it('a search has a limited length, and a run remembers a limited number of them', () => {
    const { runs, first, settle } = ringOf(2);
    for (let check = 0; check <= MAX_SEARCHES; check += 1) {
      first.fire();
      settle();
    }

    expect(runs[1]?.state().searches).toHaveLength(MAX_SEARCHES);
    expect(ringOf(LONGEST_CYCLE + 1).first.record.timers).toEqual([]);
  });

  it('`again` ends those that were cancelled at the same time', () => {
    const { add, tell, settle } = family();
    const runs = ['0', '1'].map((id) => add(ring, id));
    const first = runs[0] as TestRun;
    // No client has started a run of this cycle, so each passes its cancellation on.
    tell(tell(add(ring, '3'), { start: 2 }), { terminate: '' });
    for (const run of runs) run.ask({ cancel: 'first' });
    settle();

    tell(first, { cancel: 'why', again: true });

    expect(runs.map((run) => run.state().status)).toEqual(['cancelled', 'cancelled']);
    expect(first.state().error).toBe('why');
  });
});
