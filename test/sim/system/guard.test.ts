import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { monotonicMs, nodeId, writeNumber, type HostEffect, type Machine } from '../../../core/index.js';
import { COLD_PREFIX } from '../../../core/machine/machine.js';
import { defineSystem, runSystem, type Definition, type Report } from '../../../sim/index.js';

type State = Readonly<Record<string, unknown>>;
type AnyMachine = Machine<State, unknown, unknown, unknown, unknown>;
type Step = AnyMachine['step'];
type AnyDefinition = Definition<object, State, unknown, unknown, unknown, unknown>;

/** The result of a run without faults, in which two nodes take a step every 50 ms. */
function runOf(step: Step, more: Partial<AnyDefinition> = {}, start: Partial<AnyMachine> = {}): Report {
  const wake = (now: { readonly monotonic: number }): HostEffect<never, never, never> => ({
    type: 'SetTimer',
    at: monotonicMs(now.monotonic + 50),
  });
  const machine: AnyMachine = {
    start: ({ now }) => ({ state: { count: 0 }, effects: [wake(now)] }),
    step: (state, turn) => {
      const taken = step(state, turn);
      return Array.isArray(taken?.effects)
        ? { ...taken, effects: [...taken.effects, wake(turn.now)] }
        : taken;
    },
    ...start,
  };
  const system = defineSystem<object, State, unknown, unknown, unknown, unknown>({
    name: 'tried',
    nodes: [2],
    settings: () => ({}),
    paceMs: () => 100,
    machine: () => machine,
    properties: () => [],
    ...more,
  });
  const storm = system.storm(1);
  const network = { ...storm.network, minDelayUs: 2_000, maxDelayUs: 20_000 };
  return runSystem(system, {
    ...storm,
    network,
    faults: [],
    minimumMs: 3_000,
    calm: { ...storm.calm, atMs: 2_000 },
  });
}

/** The same with one effect in every step. */
const withEffect = (effect: unknown): Step => {
  return (state) => ({ state, effects: [effect as HostEffect<unknown, unknown, unknown>] });
};
const count = (state: State): number => state['count'] as number;

describe('a wrong effect is reported with the node, the step and the effect', () => {
  it.each([
    ['Send without messages', { type: 'Send', to: 2, message: 'hello' }, 'Send has no list "messages"'],
    ['Send to nobody', { type: 'Send', to: 9, messages: [] }, 'the nodes are 1 to 2'],
    ['Persist without changes', { type: 'Persist', write: 1 }, 'Persist has no list "changes"'],
    ['Persist without a number', { type: 'Persist', changes: [] }, 'number of the write'],
    [
      'a change of no kind',
      { type: 'Persist', write: 1, changes: [{ type: 'Set' }] },
      'a change of type "Set"',
    ],
    [
      'a key that is no text',
      { type: 'Persist', write: 1, changes: [{ type: 'Put', key: 1 }] },
      'no text: 1',
    ],
    ['SetTimer without a time', { type: 'SetTimer' }, 'SetTimer has "at": undefined'],
    ['SetTimer at no time', { type: 'SetTimer', at: Number.NaN }, 'a time of the monotonic clock'],
    ['Read of a warm key', { type: 'Read', read: 1, key: 'a' }, COLD_PREFIX],
    ['Reply to nobody', { type: 'Reply', answer: 1 }, 'the token of the request'],
    ['Halt for no reason', { type: 'Halt' }, 'Halt has no "reason"'],
    ['an unknown type', { type: 'Sned', to: 2, messages: [] }, 'Did you mean "Send"?'],
    ['no object', 'Send', '"Send" is no effect'],
  ])('%s', (_name, effect, words) => {
    const { verdict, failure } = runOf(withEffect(effect));

    expect(verdict).toBe('invalid');
    expect(failure?.property).toBe('a step gives valid effects');
    expect(failure?.detail).toMatch(/^node [12] of "tried", step 1 since its start \(TimerFired\): /);
    expect(failure?.detail).toContain(words);
  });

  it.each([
    ['no effects', (state: State) => ({ state }), 'gives no list of "effects"'],
    ['no state', () => ({ effects: [] }), 'gives no "state"'],
    ['nothing', () => undefined, 'gives undefined'],
  ])('a step that gives %s', (_name, step, words) => {
    const { failure } = runOf(step as unknown as Step);

    expect(failure?.property).toBe('a step gives valid effects');
    expect(failure?.detail).toContain(words);
  });

  it('and so is an exception, with its place', () => {
    const { failure } = runOf((state) => ({
      state: (state['missing'] as State)['field'] as State,
      effects: [],
    }));

    expect(failure?.property).toBe('the machine throws nothing');
    expect(failure?.detail).toMatch(
      /^node [12] of "tried", step 1 .*: TypeError: .*'field'.*\n.*guard\.test/,
    );
  });
});

describe('an impure machine is found', () => {
  let outside = 0;
  const seen = new Set<string>();
  const impure: readonly (readonly [string, Step, string])[] = [
    [
      'that writes to its state',
      (state) => {
        (state as Record<string, unknown>)['count'] = 1;
        return { state, effects: [] };
      },
      'changes its arguments in place',
    ],
    [
      'that adds to a map in its state',
      (state) => {
        const map = (state['map'] as Map<number, number> | undefined) ?? new Map<number, number>();
        map.set(map.size, 1);
        return { state: { map }, effects: [] };
      },
      'changes its arguments in place',
    ],
    [
      'that empties its inbox',
      (state, { events }) => {
        (events as unknown[]).pop();
        return { state, effects: [] };
      },
      'changes its arguments in place',
    ],
    [
      'that counts outside of its state',
      () => {
        outside += 1;
        return { state: { count: outside }, effects: [] };
      },
      'something besides them',
    ],
    [
      'that remembers outside of its state, and gives the same when asked again at once',
      (state, { now }) => {
        if (count(state) > 20) seen.add('late');
        return {
          state: { count: count(state) + 1, late: seen.has('late'), now: now.monotonic },
          effects: [],
        };
      },
      'something besides them',
    ],
    ['that reads the clock', () => ({ state: { at: Date.now() }, effects: [] }), 'Date.now; the time is in'],
    ['that makes a date', () => ({ state: { at: new Date().getTime() }, effects: [] }), 'new Date; the time'],
    ['that measures time', () => ({ state: { at: performance.now() }, effects: [] }), 'performance.now'],
    [
      'that seldom draws a random number',
      (state) => ({
        state: { count: count(state) + 1, luck: count(state) === 25 && Math.random() < 0 },
        effects: [],
      }),
      'Math.random; chance is in `turn.entropy`',
    ],
    [
      'that hides that it drew one',
      (state) => {
        try {
          Math.random();
        } catch {
          // The machine hides the error.
        }
        return { state, effects: [] };
      },
      'Math.random',
    ],
    [
      'that draws from a module',
      () => ({ state: { id: randomUUID() }, effects: [] }),
      'something besides them',
    ],
    [
      'that sets a timer of its own',
      (state) => {
        setTimeout(() => undefined, 1);
        return { state, effects: [] };
      },
      'setTimeout; a timer is the effect SetTimer',
    ],
  ];

  it.each(impure)('%s', (_name, step, words) => {
    const { verdict, failure } = runOf(step);

    expect(verdict).toBe('invalid');
    expect(failure?.property).toBe('steps are pure');
    expect(failure?.detail).toMatch(/^node [12] of "tried", /);
    expect(failure?.detail).toContain(words);
  });

  it('when each of its machines keeps what it knows to itself', () => {
    const closure = (): AnyMachine => {
      let ticks = 0;
      return {
        start: ({ now }) => ({
          state: {},
          effects: [{ type: 'SetTimer', at: monotonicMs(now.monotonic + 50) }],
        }),
        step: (state, { now }) => {
          ticks = Math.min(5, ticks + 1);
          return {
            state: { ...state, ticks },
            effects: [{ type: 'SetTimer', at: monotonicMs(now.monotonic + 50) }],
          };
        },
      };
    };

    const { failure } = runOf((state) => ({ state, effects: [] }), { machine: closure });

    expect(failure?.property).toBe('steps are pure');
  });
});

describe('a pure machine is left alone', () => {
  it('with maps, sets, fractions and bytes in its state, and a cache outside', () => {
    const cache = new Map<number, number>();
    const halfOf = (n: number): number => {
      const known = cache.get(n) ?? n / 2;
      cache.set(n, known);
      return known;
    };

    const { verdict, failure } = runOf((state) => {
      const next = ((state['half'] as number | undefined) ?? 0) * 2 + 1;
      const bytes = Uint8Array.of(next);
      return { state: { half: halfOf(next), map: new Map([[next, new Set([next])]]), bytes }, effects: [] };
    });

    expect(failure).toBeUndefined();
    expect(verdict).toBe('valid');
  });

  it('when it makes a date of a number', () => {
    const { failure } = runOf((_state, { now }) => ({
      state: { at: new Date(now.wall).getTime() },
      effects: [],
    }));

    expect(failure).toBeUndefined();
  });

  it('and finds clocks and chance as they were after the run', () => {
    const before = [Date, Date.now, Math.random, setTimeout];

    runOf((state) => ({ state, effects: [] }));

    expect([Date, Date.now, Math.random, setTimeout]).toEqual(before);
    expect(new Date()).toBeInstanceOf(Date);
  });
});

/** The message that node 2 receives when node 1 sends this one. */
function arriving(
  message: unknown,
  more: Partial<AnyDefinition> = {},
): { readonly heard: unknown; readonly report: Report } {
  let heard: unknown;
  const report = runOf((state, { events }) => {
    for (const event of events) if (event.type === 'MessageReceived') heard = event.message;
    return { state, effects: [{ type: 'Send', to: nodeId(2), messages: [message] }] };
  }, more);
  return { heard, report };
}

describe('a message', () => {
  it('arrives as a copy, without what is undefined', () => {
    const message = { list: [1, 'two', null, { three: true }], gone: undefined, bytes: Uint8Array.of(1, 2) };

    const { heard, report } = arriving(message);

    expect(report.failure).toBeUndefined();
    expect(heard).toStrictEqual({ list: [1, 'two', null, { three: true }], bytes: Uint8Array.of(1, 2) });
    expect(heard).not.toBe(message);
  });

  it.each([
    ['a map', { votes: new Map([[1, 2]]) }, 'the message.votes is an instance of Map'],
    ['a pattern', [/a/], 'the message[0] is an instance of RegExp'],
    ['a function', { run: () => 1 }, 'the message.run is a function'],
    ['what is no number', { n: Number.NaN }, 'NaN, which JSON turns into null'],
    ['a big integer', 1n, 'the message is a bigint'],
    ['nothing in a list', [undefined], 'the message[0] is undefined'],
  ])('that no socket could carry is reported: %s', (_name, message, words) => {
    const { report } = arriving(message);

    expect(report.failure?.property).toBe('messages and records are data');
    expect(report.failure?.detail).toContain(words);
    expect(report.failure?.detail).toContain('messageCodec');
  });

  it('that contains itself is reported', () => {
    const message: Record<string, unknown> = {};
    message['again'] = message;

    expect(arriving(message).report.failure?.detail).toContain('contains itself');
  });

  it('goes through the codec of its host where there is one', () => {
    const codec = {
      encode: (messages: readonly unknown[]) =>
        Uint8Array.from((messages as readonly Set<number>[]).flatMap((set) => [...set])),
      decode: (bytes: Uint8Array) => ({ ok: true, value: [new Set(bytes)] }) as const,
    };

    const { heard, report } = arriving(new Set([3, 4]), { messageCodec: codec });

    expect(report.failure).toBeUndefined();
    expect(heard).toEqual(new Set([3, 4]));
  });

  it('that its codec cannot read again is reported', () => {
    const codec = {
      encode: () => new Uint8Array(1),
      decode: () => ({ ok: false, reason: 'it is too short' }) as const,
    };

    expect(arriving('hello', { messageCodec: codec }).report.failure?.detail).toContain('it is too short');
  });
});

it('a stored record that no disk could hold is reported', () => {
  const change = { type: 'Put', key: 'votes', value: new Set([1]) } as const;

  const { failure } = runOf(withEffect({ type: 'Persist', write: writeNumber(1), changes: [change] }));

  expect(failure?.detail).toContain('the value is an instance of Set');
  expect(failure?.detail).toContain('storedCodec');
});
