import { expect, it } from 'vitest';
import {
  createMachine,
  monotonicMs,
  wallMs,
  writeNumber,
  type Actor,
  type HostEvent,
  type StoredRecord,
} from '../../../core/index.js';
import { standard } from '../../support/tiers.js';

type Message = { to: 'store'; token: number };

const front: Actor<{ settled: number }, Message, string, number[]> = {
  initial: { settled: 0 },
  request(_own, request, token, { send, after, reply }) {
    if (request === 'add') send({ to: 'store', token });
    else if (request === 'later') after(50, { to: 'store', token });
    else reply(token, [], request === 'hurry' ? 'now' : 'durable');
  },
  settle: (own) => void (own.settled += 1),
};
const store: Actor<number[], Message, never, number[]> = {
  initial: [],
  durable: true,
  receive(own, { token }, { reply }) {
    own.push(token);
    reply(token, own);
  },
};

const machine = createMachine({ actors: { front, store } });
const at = (ms: number) => ({ now: { monotonic: monotonicMs(ms), wall: wallMs(0) }, entropy: 0 });
const start = (stored: StoredRecord<unknown>[] = []) =>
  machine.start({ ...at(0), incarnation: 'a', stored }).state;
const asks = (...requests: string[]) =>
  requests.map((request, token): HostEvent<Message, string> => ({ type: 'RequestReceived', token, request }));

it('a turn makes one write, and answers wait for it unless they say "now"', () => {
  const asked = machine.step(start(), { ...at(1), events: asks('add', 'add', 'hurry') });
  const read = machine.step(asked.state, {
    ...at(1),
    events: [{ type: 'RequestReceived', token: 9, request: 'read' }],
  });
  const done = machine.step(read.state, {
    ...at(2),
    events: [{ type: 'WriteCompleted', write: writeNumber(1) }],
  });

  expect(asked.effects).toEqual([
    { type: 'Persist', write: 1, changes: [{ type: 'Put', key: 'store', value: [0, 1] }] },
    { type: 'Reply', token: 2, answer: [] },
  ]);
  expect(asked.state.actors.front.settled).toBe(start().actors.front.settled + 1);
  expect(read.effects).toEqual([]);
  expect(done.effects).toMatchObject([{ answer: [0] }, { answer: [0, 1] }, { token: 9 }]);
});

it('a receiver that changes a message changes neither the state of its sender nor a timer', () => {
  type Lent = { to: 'taker'; list: number[] };
  const giver: Actor<{ list: number[] }, Lent> = {
    initial: { list: [1] },
    start: ({ list }, { send, after }) => [send({ to: 'taker', list }), after(1, { to: 'taker', list })][0],
  };
  const taker: Actor<{ list: number[] }, Lent> = {
    initial: { list: [] },
    receive: (own, { list }) => void (own.list = list).push(2),
  };
  const pair = createMachine({ actors: { giver, taker } });

  const started = pair.start({ ...at(0), incarnation: 'a', stored: [] }).state;
  const fired = pair.step(started, { ...at(1), events: [{ type: 'TimerFired' }] }).state;

  expect(fired.actors).toEqual({ giver: { list: [1] }, taker: { list: [1, 2] } });
  expect(started.timers[0]?.message.list).toEqual([1]);
});

it('a timer that the host fires too early is set again', () => {
  const { state, effects } = machine.step(start(), { ...at(10), events: asks('later') });
  const fire = (ms: number) => machine.step(state, { ...at(ms), events: [{ type: 'TimerFired' }] });

  expect(effects).toEqual([{ type: 'SetTimer', at: 60 }]);
  expect(fire(59).effects).toEqual(effects);
  expect(fire(60).state.actors.store).toEqual([0]);
});

it('a durable actor starts from its record, and a failed write halts the node', () => {
  const state = start([{ key: 'store', value: [7] }]);

  expect(state.actors.store).toEqual([7]);
  expect(
    machine.step(state, {
      ...at(1),
      events: [{ type: 'WriteFailed', write: writeNumber(1), reason: 'full' }],
    }).effects,
  ).toEqual([{ type: 'Halt', reason: 'full' }]);
});

it('the debugger gets the messages between actors', () => {
  expect(machine.step(start(), { ...at(1), events: asks('add'), isTraced: true }).messages).toEqual([
    { from: 'front', to: 'store', message: { to: 'store', token: 0 } },
  ]);
});

it.each([null, undefined, 0])('a state that is %s, and no object, is reported with a remedy', (initial) => {
  const counter = createMachine({ actors: { counter: { initial } } });

  expect(() => counter.start({ ...at(0), incarnation: 'a', stored: [] })).toThrow(
    `the state of the actor "counter" is ${initial}, but handlers can only change an object`,
  );
});

standard.it.each([
  ['echo', 'messages in one turn'],
  ['nobody', '`to` must be one of echo'],
])('a message to %s is reported', (to, problem) => {
  const echo: Actor<object, { to: string }> = {
    initial: {},
    start: (_own, { send }) => send({ to }),
    receive: (_own, message, { send }) => send(message),
  };

  expect(() => createMachine({ actors: { echo } }).start({ ...at(0), incarnation: 'a', stored: [] })).toThrow(
    problem,
  );
});

it('a machine that was not told its node says so when an actor needs it', () => {
  const actor: Actor<number[], never> = { initial: [], start: (own, { node }) => void own.push(node) };

  expect(() =>
    createMachine({ actors: { actor } }).start({ ...at(0), incarnation: 'a', stored: [] }),
  ).toThrow('createMachine({ node, nodes');
});
