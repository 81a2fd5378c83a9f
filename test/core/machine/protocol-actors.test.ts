import { describe, expect, it } from 'vitest';
import {
  createMachine,
  monotonicMs,
  wallMs,
  type Actor,
  type ActorContext,
  type HostEvent,
  type ProtocolContext,
  type StoredRecord,
} from '../../../core/index.js';

interface State {
  term: number;
  vote: number | undefined;
  seen: (string | number)[];
}
type Message = { to: 'raft' };
type Context = ProtocolContext<Message, never, 'a' | 'b'>;
/** Each request is a function that the actor runs. */
type Action = (state: State, context: Context) => unknown;
type Raft = Actor<State, Message, Action, never, 'a' | 'b'>;

const raft: Raft = {
  initial: { term: 0, vote: 0, seen: [] },
  request: (state, action, _token, context) => void action(state, context),
  receive: (state) => void state.seen.push('message'),
  timeout: (state, name, { hasTimer }) => void state.seen.push(hasTimer(name) ? 'still set' : name),
};
const FIELDS: Partial<Raft> = { durableFields: ['term', 'vote'] };
const FIRE = { type: 'TimerFired' } as const;

function boot(more: Partial<Raft> = {}, stored: StoredRecord<unknown>[] = [], entropy = 1) {
  const machine = createMachine({ node: 2, nodes: 3, actors: { raft: { ...raft, ...more } } });
  const at = (ms: number) => ({ now: { monotonic: monotonicMs(ms), wall: wallMs(0) }, entropy });
  let last = machine.start({ ...at(0), incarnation: 'a', stored });
  const step = (ms: number, ...events: (Action | typeof FIRE)[]) => {
    const all = events.map((event): HostEvent<Message, Action> =>
      typeof event === 'function' ? { type: 'RequestReceived', token: 1, request: event } : event,
    );
    last = machine.step(last.state, { ...at(ms), events: all });
    return last.effects;
  };
  return { started: last, step, own: () => last.state.actors.raft, whole: () => last.state };
}

describe('named timers', () => {
  it('a timer replaces the one of its name, and fires once', () => {
    const { step, own } = boot();

    expect(step(0, (_, { setTimer }) => setTimer('a', 10))).toEqual([{ type: 'SetTimer', at: 10 }]);
    expect(step(5, (_, { setTimer }) => setTimer('a', 20))).toEqual([{ type: 'SetTimer', at: 25 }]);
    expect(step(10, FIRE)).toEqual([{ type: 'SetTimer', at: 25 }]);
    expect(own().seen).toEqual([]);
    step(25, FIRE, FIRE);
    step(99, FIRE);
    expect(own().seen).toEqual(['a']);
  });

  it.each<[string, Action]>([
    ['cancelled', (_, { cancelTimer }) => cancelTimer('a')],
    ['replaced', (_, { setTimer }) => setTimer('a', 50)],
  ])('a timer that is %s in the turn in which it is due does not fire', (_how, action) => {
    const { step, own } = boot();
    step(0, (_, { setTimer }) => [setTimer('a', 10), setTimer('b', 10)]);

    step(10, action, FIRE);

    expect(own().seen).toEqual(['b']);
  });

  it('the host wakes the node for the earliest timer of either kind', () => {
    const { step, own } = boot();

    const first = step(0, (state, { setTimer, after, hasTimer }) => {
      setTimer('a', 30);
      setTimer('b', 10);
      after(20, { to: 'raft' });
      state.seen.push(String(hasTimer('a')));
    });

    expect([first, step(10, FIRE), step(20, FIRE), step(30, FIRE)].flat()).toEqual(
      [10, 20, 30].map((at) => ({ type: 'SetTimer', at })),
    );
    expect(own().seen).toEqual(['true', 'b', 'message', 'a']);
  });

  it('a machine that sets none has the state that released traces have hashed', () => {
    const { step, whole } = boot();

    step(0, (_, { cancelTimer }) => cancelTimer('a'), FIRE);

    expect(Object.keys(whole()).join()).toBe('actors,incarnation,timers,lastWrite,durableWrite,held');
  });
});

describe('durable fields', () => {
  const put = (key: string, value: unknown) => ({ type: 'Put', key, value });
  const drop = (key: string) => ({ type: 'Drop', key });
  const RECORDS = [
    { key: 'raft.term', value: { term: 4 } },
    { key: 'raft.vote', value: {} },
  ];

  it('only a listed field that changed is written', () => {
    const { step } = boot(FIELDS);

    expect(step(0, (state) => state.seen.push(1))).toEqual([]);
    expect(step(0, (state) => Object.assign(state, { term: 1, vote: 0 }))).toEqual([
      { type: 'Persist', write: 1, changes: [put('raft.term', { term: 1 })] },
    ]);
  });

  const DROPPING = { ...FIELDS, droppedFields: ['seen', 'older'] };

  it.each<[string, Partial<Raft>, StoredRecord<unknown>[]]>([
    ['its own record', FIELDS, [{ key: 'raft.seen', value: { seen: [1] } }, ...RECORDS]],
    ['the record of the whole actor', FIELDS, [{ key: 'raft', value: { term: 4, seen: [1] } }]],
    [
      'a record for each entry',
      { ...FIELDS, droppedFields: ['older'] },
      [
        { key: 'raft.seen', value: { seen: [] } },
        { key: 'raft.seen#entry-1000000000000000', value: { seen: [1] } },
      ],
    ],
    [
      'a state that is now a list',
      { durable: true, initial: [] as never },
      [{ key: 'raft.seen', value: { seen: [1] } }],
    ],
  ])('a start refuses a stored field that the code does not list, with %s', (_, actor, stored) => {
    expect(() => boot(actor, stored)).toThrow(
      /the actor "raft" has stored the fields \["seen"\].*write `droppedFields: \["seen"\]`/,
    );
  });

  it.each<[string, Partial<Raft>, StoredRecord<unknown>[]]>([
    [
      'a missing actor',
      FIELDS,
      [
        { key: 'audit', value: [1] },
        { key: 'till.sales', value: { sales: 1 } },
      ],
    ],
    ['a missing actor whose name has a dot', { durable: true }, [{ key: 'raft.audit', value: { n: 1 } }]],
    ['an actor that is not durable', {}, RECORDS],
  ])('a start keeps the records of %s', (_, actor, stored) => {
    const { started, own } = boot(actor, stored);

    expect(started.effects).toEqual([]);
    expect(own()).toEqual(raft.initial);
  });

  it('a durable actor keeps a stored field that its code does not know', () => {
    const { step } = boot({ durable: true }, [{ key: 'raft', value: { term: 4, newer: 1 } }]);

    expect(step(0, (state) => (state.term += 1))).toMatchObject([
      { changes: [put('raft', { term: 5, newer: 1 })] },
    ]);
  });

  it('a start reads the listed fields, and deletes the record of a dropped one', () => {
    const { started, own } = boot(DROPPING, [{ key: 'raft.seen', value: { seen: [1] } }, ...RECORDS]);

    expect(own()).toEqual({ term: 4, vote: undefined, seen: [] });
    expect(started.effects).toMatchObject([{ changes: [drop('raft.seen')] }]);
  });

  it('the record of a whole actor becomes records of fields', () => {
    const { started, own } = boot(DROPPING, [{ key: 'raft', value: { term: 4, vote: 3, seen: [1] } }]);

    expect(own()).toEqual({ term: 4, vote: 3, seen: [] });
    expect(started.effects).toMatchObject([
      { changes: [put('raft.term', { term: 4 }), put('raft.vote', { vote: 3 }), drop('raft')] },
    ]);
  });

  it('records of fields become the record of a whole actor', () => {
    const { started, own } = boot({ durable: true }, RECORDS);

    expect(own()).toEqual({ term: 4, vote: undefined, seen: [] });
    expect(started.effects).toMatchObject([
      { changes: [drop('raft.term'), drop('raft.vote'), put('raft', own())] },
    ]);
  });

  it.each([
    [{ durableFields: ['trem'] }, 'has only term, vote, seen'],
    [{ durable: ['term'] }, 'write it as `durableFields`'],
    [{ ...FIELDS, durable: true }, 'keep one'],
    [{ ...FIELDS, initial: [] }, 'must be a plain object'],
    [{ ...FIELDS, droppedFields: 'seen' }, 'needs a list of names in `droppedFields`'],
    [{ ...FIELDS, droppedFields: ['vote'] }, 'in both `durableFields` and `droppedFields`'],
    [{ durable: true, droppedFields: ['seen'] }, 'so it needs `durableFields`'],
  ])('%j is refused', (more, problem) => {
    expect(() => boot(more as Partial<Raft>)).toThrow(problem);
  });
});

it('each call of random is a new draw, which the entropy decides', () => {
  const draw = (entropy: number) => {
    const { step, own } = boot({}, [], entropy);
    const action: Action = (state, { random }) => state.seen.push(random(6));
    step(0, ...Array.from({ length: 60 }, () => action));
    return own().seen;
  };

  expect(new Set(draw(1))).toEqual(new Set([0, 1, 2, 3, 4, 5]));
  expect(draw(1)).toEqual(draw(1));
  expect(draw(1)).not.toEqual(draw(2));
});

it.each<[Action, string]>([
  [(_, { random }) => random(0), 'random(0): give a whole number'],
  [(_, { setTimer }) => setTimer('a', NaN), 'give 0 or more milliseconds'],
])('a bad argument is reported (%#)', (action, problem) => {
  expect(() => boot().step(0, action)).toThrow(problem);
});

it('an actor without timers can be called with a plain context', () => {
  const actor: Actor<number[], Message> = { initial: [], start: (own, { node }) => void own.push(node) };
  const own: number[] = [];

  actor.start?.(own, { node: 7 } as ActorContext<Message, never>);

  expect(own).toEqual([7]);
});
