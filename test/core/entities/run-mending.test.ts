/** What an operator can do about a failed child, a failed run that is to be undone, and a clean-up that waits for a child. */

import { describe, expect, it } from 'vitest';
import { defineWorkflow, type Flow, type FlowStep, type Result } from '../../../core/index.js';
import { entityKey, plainEnvelope } from '../../../core/operations/entity-command.js';
import { LONG_JOURNAL_ROWS } from '../../../core/workflows/failed-children.js';
import { HELD_UNTIL_STUCK_MS } from '../../../core/workflows/held-clean-up.js';
import { NOT_UNDONE } from '../../../core/workflows/warnings.js';
import { a, b, started, undo, workflow, type TestRun } from './run-driver.js';
import { ERASE, family, NO_ADDRESS } from './run-family.js';

type AnyFlow = Flow<unknown, unknown>;

describe('a parent whose child has failed', () => {
  const shipment = (isFixed: boolean) =>
    defineWorkflow({
      name: 'shipment',
      *run(flow: Flow, _input: null) {
        yield* flow.call(a, flow.id);
        if (!isFixed) throw new Error(NO_ADDRESS);
        return `${flow.id} shipped`;
      },
    });
  const ship = (flow: AnyFlow, id: string) => flow.child(shipment(false).of(id), null);
  function needed(result: Result<unknown>): unknown {
    if (!result.ok) throw new Error(NO_ADDRESS);
    return result.value;
  }
  function* shipped(flow: AnyFlow, id: string): FlowStep<unknown> {
    return needed(yield* ship(flow, id));
  }

  function failed(code: (flow: AnyFlow) => FlowStep<unknown>, ids = ['1']) {
    const { add, tell, settle } = family();
    const children = ids.map((id) => add(shipment(false), id));
    const parent = tell(add(workflow(code), 'p'), { start: null });
    for (const child of children) child.answer('a', 0);
    settle();
    function mend(child: TestRun): void {
      child.code = shipment(true) as never;
      tell(child, { resume: true });
    }
    return { parent, children, mend, tell, settle };
  }

  it.each<[string, (flow: AnyFlow) => FlowStep<unknown>]>([
    ['in a branch', (flow) => flow.all(['1', '2'].map((id) => shipped(flow, id)))],
    [
      'after all have ended',
      function* (flow) {
        return (yield* flow.all(['1', '2'].map((id) => ship(flow, id)))).map(needed);
      },
    ],
    [
      'in its journal',
      function* (flow) {
        const results = yield* flow.all<unknown>([
          ...['1', '2'].map((id) => ship(flow, id)),
          ...Array.from({ length: 9 }, (_, i) => flow.publish(i)),
          flow.all(Array.from({ length: 9 }, (_, i) => flow.publish(i))),
        ]);
        return results.slice(0, 2).map((result) => needed(result as Result<unknown>));
      },
    ],
  ])('gets the results of its resumed children, one after the other: %s', (_, code) => {
    const { parent, children, mend, tell } = failed(code, ['1', '2']);
    const statuses = [parent.state().status];

    for (const child of children) {
      mend(child);
      statuses.push(tell(parent, { resume: true }).state().status);
    }

    expect(statuses).toEqual(['failed', 'failed', 'done']);
    expect(parent.state()).toMatchObject({ output: ['1 shipped', '2 shipped'] });
    expect(parent.state().askedAgain).toBeUndefined();
  });

  it('does not replay a long journal twice for one message', () => {
    let replays = 0;
    const { parent, children, mend, settle } = failed(function* (flow) {
      replays += 1;
      for (let i = 0; i < (LONG_JOURNAL_ROWS + 1) * 128; i += 1) yield* flow.publish(i);
      return yield* shipped(flow, '1');
    });
    children.forEach(mend);
    replays = 0;

    expect([parent.ask({ resume: true }), replays]).toEqual(['', 1]);

    settle();
    expect(parent.state().output).toBe('1 shipped');
  });

  it('stays failed if it has undone something for that failure', () => {
    const { parent, children, mend } = failed(function* (flow) {
      try {
        return yield* shipped(flow, '1');
      } finally {
        yield* flow.call(undo, 0);
      }
    });
    parent.answer('undo', 0);
    children.forEach(mend);

    expect([parent.ask({ resume: true }), parent.state().status]).toEqual([NO_ADDRESS, 'failed']);
  });

  it('does not start a child again that is removed', () => {
    const { parent, children, mend, tell } = failed((flow) => shipped(flow, '1'));
    children.forEach(mend);
    children[0]?.ask(null, ERASE);

    tell(parent, { resume: true });

    expect([parent.state().status, children[0]?.record.state]).toEqual(['failed', null]);
  });
});

describe('the cancellation of a failed run', () => {
  const order = (isFixed: boolean) =>
    workflow(function* (flow) {
      try {
        yield* flow.call(a, 0);
        if (!isFixed) throw new TypeError('no street');
        yield* flow.sleep(5);
      } catch (error) {
        if (!(error instanceof TypeError)) yield* flow.uncancellable(flow.call(undo, 0));
        throw error;
      }
    });

  it('says that it has undone nothing', () => {
    const logged: string[] = [];
    const run = started(order(false));
    run.answer('a', 0);

    run.ask({ cancel: '' }, { onWarning: (text) => logged.push(text) });

    expect(run.state()).toMatchObject({ status: 'cancelled', warnings: { notUndone: NOT_UNDONE } });
    expect([run.calls(), run.record.warning, logged]).toEqual([[], NOT_UNDONE, [NOT_UNDONE]]);
  });

  it('undoes its steps with code that no longer throws', () => {
    const run = started(order(false));
    run.answer('a', 0);
    run.code = order(true) as never;

    run.ask({ cancel: '' });

    expect([run.calls(), run.state().warnings]).toEqual([['undo 0'], undefined]);
  });
});

describe('a clean-up after a child has lost a race', () => {
  const room = defineWorkflow({ name: 'room', run: ({ receive }: Flow<string>, _: null) => receive(9) });
  const sentTo = (run: TestRun) =>
    run.record.outbox?.filter(({ kind }) => kind === 'call').map(({ to }) => to);
  const stuck = (run: TestRun) => run.record.timers.flatMap(({ error }) => error ?? []);
  function afterRace(
    losers: (flow: AnyFlow) => FlowStep<unknown>[],
    cleanUp: (flow: AnyFlow) => FlowStep<unknown>,
  ) {
    const run = started(
      workflow(function* (flow) {
        yield* flow.race([...losers(flow), flow.receive(9)]);
        yield* flow.uncancellable(cleanUp(flow));
      }),
    );
    run.ask({ signal: 0 });
    return run;
  }
  const rooms = (flow: AnyFlow) => ['1', '2'].map((id) => flow.child(room.of(id), null));

  it('signals that child, also beside another one', () => {
    const run = afterRace(rooms, (flow) => flow.call(room.of('1'), { signal: 'refund' }));

    expect([sentTo(run), run.record.timers]).toEqual([[entityKey('room', '1')], []]);
  });

  it('waits with that signal for a call that has lost', () => {
    const run = afterRace(
      (flow) => [...rooms(flow), flow.call(b, 0)],
      (flow) => flow.call(room.of('1'), { signal: 'refund' }),
    );
    expect(sentTo(run)).toEqual([]);

    run.answer('b', 0);

    expect(sentTo(run)).toHaveLength(1);
  });

  it('waits with any other step, and is listed as stuck meanwhile', () => {
    const run = afterRace(
      (flow) => rooms(flow).slice(0, 1),
      (flow) => flow.call(room.of('other'), { signal: 'refund' }),
    );
    expect([sentTo(run), stuck(run), run.record.timers[0]?.delayMs]).toEqual([[], [], HELD_UNTIL_STUCK_MS]);

    run.fire();
    expect(stuck(run)).toEqual([expect.stringContaining('waits for the child of step 0.0.0')]);

    const { startedAt, serial = 0 } = run.state();
    const ended = { type: 'ChildEnded', run: `${startedAt}.${serial}`, step: '0.0.0', result: { ok: true } };
    run.ask(ended, { envelope: { ...plainEnvelope('send', '1000'), from: entityKey('room', '1') } });
    expect([sentTo(run), run.record.timers]).toEqual([[entityKey('room', 'other')], []]);
  });
});
