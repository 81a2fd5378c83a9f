/** How a run fails, is cancelled and ends, and the steps beside `call`, `sleep` and `all`. */

import { describe, expect, it } from 'vitest';
import { defineWorkflow, type Flow } from '../../../core/index.js';
import { plainEnvelope } from '../../../core/operations/entity-command.js';
import { a, b, decode, runOf, started, startedByFirstRules, undo, workflow } from './run-driver.js';

const sent = (id: string) => ({ envelope: plainEnvelope('send', id) });
const targets = (run: ReturnType<typeof runOf>) => run.open().map(({ to }) => to);

describe('a run whose code throws', () => {
  const code = (isFixed: boolean) =>
    workflow(function* ({ all, call, receive }) {
      function* first() {
        yield* call(a, 1);
        if (!isFixed) throw new Error('not eligible');
        return yield* receive(10);
      }
      return yield* all<unknown>([first(), call(b, 2)]);
    });

  it('by the first rules fails at once, takes results and signals, and goes on with them after a fix', () => {
    const run = startedByFirstRules(code(false));
    expect(run.answer('a', 10)).toBe('not eligible');
    expect(run.state()).toMatchObject({ status: 'failed', error: 'not eligible' });
    expect([run.answer('b', 20), run.ask({ signal: 'yes' }), run.ask({ resume: true })]).toEqual([
      '',
      '',
      'not eligible',
    ]);

    run.code = code(true) as never;
    run.ask({ resume: true });

    expect(run.state()).toMatchObject({ status: 'done', output: ['yes', { ok: true, value: 20 }] });
    expect(run.state().error).toBeUndefined();
    expect(run.record.outbox).toBeUndefined();
  });

  it('is not removed by `keepMs` before it is cancelled', () => {
    const run = started(
      workflow(
        function* ({ sleep }) {
          yield* sleep(1);
          throw new Error('no');
        },
        { keepMs: 5 },
      ),
    );
    run.fire();
    expect(run.record.timers).toEqual([]);

    run.ask({ cancel: 'give up' });
    run.fire();

    expect(run.record.state).toBeNull();
  });

  it('at its start gives a client the error, and fails for a sender that does not wait', () => {
    const code = workflow(function* ({ all }) {
      yield* all([]);
      throw new Error('bad input');
    });
    const told = runOf(code);
    told.ask({ start: 1 }, sent('1'));

    expect(started(code)).toMatchObject({ error: 'bad input', record: { state: null } });
    expect(told.state().status).toBe('failed');
  });
});

it('an output or a result that cannot be stored ends with the reason', () => {
  const run = started(
    workflow(
      function* ({ call }) {
        return [yield* call(a, 1), () => 0];
      },
      { maxBytes: 500 },
    ),
  );
  run.answer('a', 'x'.repeat(600));

  expect(run.steps()[0]?.value).toEqual({
    ok: false,
    error: expect.stringContaining('the limit is 500'),
    isOutcomeUnknown: true,
  });
  expect(run.state()).toMatchObject({
    status: 'failed',
    error: expect.stringContaining('the output cannot be stored'),
  });
});

describe('a cancelled run', () => {
  function* inner({ call, sleep }: Flow<unknown, unknown>, first: 'call' | 'sleep') {
    try {
      yield* first === 'call' ? call(a, 1) : sleep(100);
    } finally {
      yield* call(undo, 'inner');
    }
  }
  const code = workflow(function* (flow, first: 'call' | 'sleep') {
    try {
      yield* inner(flow, first);
      yield* flow.call(b, 'not reached');
    } finally {
      yield* flow.call(undo, 'outer');
    }
  });

  it('runs its `finally` blocks from the inside out, and nothing else', () => {
    const run = started(code, 'sleep');
    run.ask({ cancel: 'changed my mind' });
    expect(run.record.timers).toEqual([]);
    for (const block of ['inner', 'outer']) {
      expect(run.ask({ cancel: 'again' })).toBe('');
      expect(run.record.warning).toContain('If that is its clean-up, wait');
      expect(run.open().map(({ message, deadline }) => [decode(message), deadline])).toEqual([
        [block, undefined],
      ]);
      run.answer('undo', 0);
    }

    expect(run.state()).toMatchObject({ status: 'cancelled', error: 'changed my mind' });
    expect(
      run
        .steps()
        .map(({ what, isCancelled }) => (isCancelled ? `no ${what}` : what))
        .sort(),
    ).toEqual(['call undo', 'call undo', 'cancel', 'no sleep']);
  });

  it('waits for its open call, of which no further attempt begins', () => {
    const run = started(code, 'call');
    run.ask({ cancel: '' });
    expect(run.open()).toMatchObject([{ to: 'a', deadline: 1 }]);

    run.answer('a', 1);

    expect(targets(run)).toEqual(['undo']);
  });

  it('ends `uncancellable` steps and gets their value first', () => {
    const run = started(
      workflow(function* ({ call, uncancellable }) {
        const got = yield* uncancellable(call(a, 1));
        try {
          yield* call(b, 1);
        } finally {
          yield* call(undo, got);
        }
      }),
    );
    run.ask({ cancel: '' });
    expect(run.open()[0]?.deadline).toBeUndefined();
    run.answer('a', 7);

    expect(run.open().map(({ to, message }) => [to, decode(message)])).toEqual([
      ['undo', { ok: true, value: 7 }],
    ]);
  });

  it('can be terminated, whatever its code has become', () => {
    const run = started(code, 'call');
    run.code = workflow(
      () => {
        throw new Error('broken');
      },
      { version: 2 },
    ) as never;
    expect(run.ask({ cancel: '' })).toContain('began with version 1');

    expect(run.ask({ terminate: 'hopeless' })).toBe('');

    expect(run.state()).toMatchObject({ status: 'cancelled', isTerminated: true, error: 'hopeless' });
    expect(run.open()).toMatchObject([{ deadline: 1, next: null }]);
  });
});

it('a run takes a signal while its code does not fit, and gets it after a fix', () => {
  const good = workflow(function* ({ receive }) {
    return yield* receive(1_000);
  });
  const run = started(good);
  run.code = workflow(function* ({ sleep }) {
    yield* sleep(1);
  }) as never;
  expect(run.ask({ signal: 'kept' })).toBe('');

  run.code = good as never;
  run.fire(1);

  expect(run.state().output).toBe('kept');
});

it('waiting signals have a limit, which does not keep the run from ending', () => {
  const run = started(
    workflow(
      function* ({ sleep }) {
        yield* sleep(1);
        return 'y'.repeat(900);
      },
      { maxBytes: 1_000 },
    ),
    'i'.repeat(900),
  );
  const errors = [1, 2, 3].map(() => run.ask({ signal: 's'.repeat(400) }));
  run.fire();

  expect(errors).toEqual(['', '', expect.stringContaining('the list of waiting signals')]);
  expect(run.state().status).toBe('done');
});

it('with `keepMs` a signal without a run is refused, and without it the signal waits for the start', () => {
  function* body({ receive }: Flow<unknown, unknown>) {
    return yield* receive(5);
  }
  const [removed, kept] = [runOf(workflow(body, { keepMs: 1 })), runOf(workflow(body))];

  expect(removed.ask({ signal: 'late' })).toContain('there is no run');
  expect(removed.ask({ signal: 'late' }, sent('1'))).toBe('');
  expect(removed.record.state).toBeNull();
  kept.ask({ signal: 'early' });
  kept.ask({ start: 1 });
  expect(kept.state().output).toBe('early');
});

it('a message of an entity that a run does not know changes nothing', () => {
  const run = started(workflow(({ sleep }) => sleep(1)));
  run.ask({ stop: true }, sent('1'));

  expect([run.state().status, run.record.timers.length]).toEqual(['running', 1]);
});

it('a second start with another input gets a warning', () => {
  const run = started(
    workflow(({ sleep }) => sleep(1)),
    { x: 1, y: 2 },
  );

  expect([{ y: 2, x: 1 }, { x: 2 }].map((start) => run.ask({ start }) + (run.record.warning ?? ''))).toEqual([
    '',
    expect.stringContaining('another input'),
  ]);
});

it('`race` gives the first value, after the `finally` blocks of the losers', () => {
  const run = started(
    workflow(function* ({ race, call, sleep }) {
      function* slow() {
        try {
          yield* call(a, 1);
        } finally {
          yield* call(undo, 1);
        }
      }
      return (yield* race([slow(), sleep(500), sleep(5)])) ?? 'too late';
    }),
  );
  run.fire(1);
  expect(run.record.timers).toEqual([]);
  expect(run.open()).toMatchObject([{ to: 'a', deadline: 2 }]);
  run.answer('a', 'ignored');
  run.answer('undo', 0);

  expect(run.state().output).toBe('too late');
});

it('`receive` leaves the signals that its filter refuses', () => {
  const run = started(
    workflow(function* ({ receive }) {
      return [yield* receive(9, (n) => Number(n) > 1), yield* receive(9)];
    }),
  );
  for (const signal of [1, 2]) run.ask({ signal });

  expect(run.state().output).toEqual([2, 1]);
});

it('`publish` gives each event once, and `sleepUntil` follows the wall clock', () => {
  const run = started(
    workflow(function* ({ publish, sleepUntil }) {
      yield* publish('begun');
      yield* sleepUntil(new Date(5_000));
    }),
  );
  expect(run.record).toMatchObject({ timers: [{ dueAt: 5_000, isDate: true }] });
  expect(run.record.events?.map(({ bytes }) => decode(bytes))).toEqual(['begun']);
  run.fire();

  expect(run.record.events?.map(({ bytes }) => decode(bytes))).toEqual([{ output: undefined }]);
});

describe('a child', () => {
  const child = defineWorkflow({
    name: 'child',
    *run({ sleep }: Flow, n: number) {
      yield* sleep(1);
      if (n < 0) throw new Error('negative');
      return 2 * n;
    },
  });
  const parent = workflow((flow, n: number) => flow.child(child.of('c'), n));
  let count = 0;
  const deliver = (from: ReturnType<typeof runOf>, to: ReturnType<typeof runOf>) =>
    to.handle(from.record.outbox?.at(-1)?.message as Uint8Array, sent(`${100 + (count += 1)}`));

  it.each([
    [4, { ok: true, value: 8 }],
    [-1, { ok: false, error: 'the child has failed: negative', isOutcomeUnknown: true }],
  ])('tells its parent of its end (%i)', (input, output) => {
    const [outer, inner] = [started(parent, input), runOf(child)];
    deliver(outer, inner);
    expect(inner.record.outbox).toBeUndefined();
    inner.fire();
    deliver(inner, outer);

    expect(outer.state().output).toEqual(output);
  });

  it('is cancelled with its parent, which waits for it', () => {
    const [outer, inner] = [started(parent, 1), runOf(child)];
    deliver(outer, inner);
    outer.ask({ cancel: '' });
    deliver(outer, inner);
    expect([outer.state().status, inner.state().status]).toEqual(['running', 'cancelled']);
    deliver(inner, outer);

    expect(outer.state().status).toBe('cancelled');
  });

  it('does not end a step of a later run of its parent', () => {
    const [outer, inner, later] = [started(parent, 1), runOf(child), started(parent, 1, { wallMs: 77 })];
    deliver(outer, inner);
    inner.fire();
    deliver(inner, later);

    expect(later.state().status).toBe('running');
  });
});

it('a new run has no steps, the newest version, the waiting signals and keys of its own', () => {
  function* turn(flow: Flow<unknown, unknown>, n: number) {
    for (let step = 0; step < 20; step += 1) yield* flow.call(a, step);
    return n > 0 ? yield* flow.receive(1) : yield* flow.continueAsNew(n + 1);
  }
  const run = started(workflow(turn), 0, { wallMs: 1 });
  run.code = workflow(turn, { version: 2, previous: { 1: turn } }) as never;
  run.ask({ signal: 'carried' });
  const keys = new Set<string | undefined>();
  for (const round of [0, 1]) {
    for (let step = 0; step < 20; step += 1) {
      keys.add(run.open()[0]?.key);
      run.answer('a', 0);
    }
    if (round === 1) break;
    expect([run.steps(), run.record.journal]).toEqual([[], undefined]);
    run.fire();
  }

  expect(run.state()).toMatchObject({ output: 'carried', version: 2, continued: 1 });
  expect(keys.size).toBe(40);
});

it('the key of an effect depends on the run and the step, and not on the leader', () => {
  const code = workflow(
    function* ({ sleep, call }) {
      yield* sleep(1);
      yield* call(a, 1);
    },
    { keepMs: 0 },
  );
  const run = started(code, 0, { wallMs: 1 });
  const restored = Object.assign(runOf(code, { ids: 'z', wallMs: 99 }), {});
  restored.record = run.record;
  for (const each of [run, restored]) each.fire();
  const key = run.open()[0]?.key;
  expect([key, restored.open()[0]?.key]).toEqual([expect.any(String), key]);

  // The next run of the id begins in the same millisecond.
  run.record = { ...run.record, now: 1 };
  run.answer('a', 0);
  run.fire();
  run.record = { ...run.record, now: 1 };
  run.ask({ start: 0 });
  run.fire();

  expect(run.open()[0]?.key).not.toBe(key);
});
