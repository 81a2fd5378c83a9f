/**
 * Runs one handler in each form of a user's state, and in plain JavaScript.
 *
 * Plain JavaScript keeps its state as stored data between two steps. So an object that is in two places is two objects in the next
 * step, and a `Buffer` is a `Uint8Array`.
 */

import { expect } from 'vitest';
import { dataCodec } from '../../../../core/data/codec.js';
import { readValue, writeValue } from '../../../../core/data/tagged-json.js';
import { handleMessage, stateInRecord } from '../../../../core/entities/handle.js';
import { NO_ENTITY_RECORD } from '../../../../core/entities/record.js';
import {
  createMachine,
  defineEntity,
  monotonicMs,
  wallMs,
  type Actor,
  type Entity,
} from '../../../../core/index.js';
import { withListsByEntry } from '../../../../core/machine/list-layout.js';
import { codeIn } from '../../../../core/replicated/carried.js';
import { runCommand } from '../../../../core/replicated/code.js';
import { openContents } from '../../../../core/replicated/contents.js';
import { patched } from '../../../../core/replicated/patch.js';
import { decodeEntityRecord, encodeEntityRecord } from '../../../../core/wire/records/entity-record.js';
import { defineReplicated } from '../../../../sim/replicated/define.js';
import { defined } from '../../../support/defined.js';
import type { Around, State } from './table.js';

export type Handler = (state: State, given: unknown, say: Around['say']) => void;

export interface Step {
  readonly handler: Handler;
  /** The value in the message. */
  readonly given: unknown;
}

export interface Host {
  /** Returns what the handler has said, encoded. @throws Error if the step fails. */
  step(step: Step): readonly string[];
  restart(): void;
  /** A function that encodes the present state, also after later steps. */
  present(): () => string;
}

export interface Form {
  readonly open: () => Host;
  /** The errors of steps that plain JavaScript can take. */
  readonly refusals: readonly string[];
}

const initial = (): State => ({ a: 0, b: 0, c: 0 });
const stored = <Value>(value: Value): Value => readValue(writeValue(value)) as Value;

function sayings(handler: Handler, state: State, given: unknown): readonly string[] {
  const said: string[] = [];
  handler(state, given, (value) => said.push(writeValue(value)));
  return said;
}

function plain(): Host {
  let text = writeValue(initial());
  return {
    step({ handler, given }) {
      const state = readValue(text) as State;
      const said = sayings(handler, state, stored(given));
      text = writeValue(state);
      return said;
    },
    restart: () => undefined,
    present: () => () => text,
  };
}

function actor(durability: Pick<Actor<State, never>, 'durable' | 'durableFields'>): Host {
  const keeper: Actor<State, never, Step, unknown> = {
    initial: initial(),
    ...durability,
    request: (own, { handler, given }, token, { reply }) =>
      handler(own, given, (value) => reply(token, value, 'now')),
  };
  const machine = withListsByEntry(createMachine({ actors: { keeper } }));
  const turn = { now: { monotonic: monotonicMs(0), wall: wallMs(0) }, entropy: 0 };
  let disk = new Map<string, string>();
  const start = () => {
    const keys = [...disk.keys()].sort();
    const records = keys.map((key) => ({ key, value: readValue(defined(disk.get(key))) }));
    return machine.start({ ...turn, incarnation: 'a', stored: records }).state;
  };
  let state = start();
  return {
    step({ handler, given }) {
      const request = { handler, given: stored(given) };
      const next = machine.step(state, { ...turn, events: [{ type: 'RequestReceived', token: 1, request }] });
      expect(writeValue(request.given)).toBe(writeValue(given));
      const written = new Map(disk);
      for (const change of next.effects.flatMap((effect) =>
        effect.type === 'Persist' ? effect.changes : [],
      ))
        if (change.type === 'Put') written.set(change.key, writeValue(change.value));
        else if (change.type === 'Drop') written.delete(change.key);
      const said = next.effects.flatMap((effect) =>
        effect.type === 'Reply' ? writeValue(effect.answer) : [],
      );
      [state, disk] = [next.state, written];
      return said;
    },
    restart: () => void (state = start()),
    present() {
      const { keeper: own } = state.actors;
      return () => writeValue(own);
    },
  };
}

function entity(): Host {
  let handler: Handler;
  const type = defineEntity<State, unknown, unknown>({
    name: 'keeper',
    initial: initial(),
    maxBytes: 4 << 20,
    receive: (state, given, { reply }) => reply(sayings(handler, state, given)),
  }) as unknown as Entity;
  const codec = dataCodec();
  let record = NO_ENTITY_RECORD;
  return {
    step(step) {
      ({ handler } = step);
      record = handleMessage(type, record, {
        id: 'a',
        message: codec.encode(step.given),
        wallMs: 1,
        ids: 'a',
      });
      if (record.error !== '') throw new Error(record.error);
      return JSON.parse(new TextDecoder().decode(defined(record.reply ?? undefined))) as string[];
    },
    restart() {
      const decoded = decodeEntityRecord(encodeEntityRecord(record));
      if (!decoded.ok) throw new Error(decoded.reason);
      record = decoded.value;
    },
    present() {
      const now = record;
      return () => writeValue(stateInRecord(type, now));
    },
  };
}

function replicated(): Host {
  let run: (state: State, given: unknown) => void;
  const apply = (state: State, given: unknown): void => run(state, given);
  const code = defined(codeIn(defineReplicated({ name: 'keeper', initial: initial(), apply })));
  const call = {
    now: 0,
    caller: undefined,
    leader: undefined,
    version: 1,
    maxBytes: 1 << 28,
    isForDebugger: false,
  };
  let leader = code.initial;
  /** It gets only the patches, as the log has them. A restart applies those too. */
  let follower = code.initial;
  return {
    step({ handler, given }) {
      let said: readonly string[] = [];
      run = (state, command) => void (said = sayings(handler, state, command));
      const { contents, changes, outcome } = runCommand(code, leader, stored(given), call);
      if (changes === undefined) throw new Error(outcome);
      [leader, follower] = [contents, patched(follower, stored(changes.patch))];
      return said;
    },
    restart: () => void (leader = follower),
    present() {
      const now = leader;
      return () => writeValue(openContents(now));
    },
  };
}

const OF_ACTORS = [
  'write structuredClone(current(part))',
  'was changed in place: delete it, and add the changed value',
  'a part of the state cannot be the key of a Map',
  'a list of the state cannot be added to a Set',
];

export const FORMS: Readonly<Record<string, Form>> = {
  'a durable actor': { open: () => actor({ durable: true }), refusals: OF_ACTORS },
  'an actor with durable fields': {
    open: () => actor({ durableFields: ['a', 'b', 'c'] }),
    refusals: OF_ACTORS,
  },
  'an entity': { open: entity, refusals: [] },
  'a replicated service': {
    open: replicated,
    refusals: ['which needs new Map(map) first', 'a Map of the state has an object as a key'],
  },
};

function outcomeOf(host: Host, step: Step): readonly string[] | Error {
  try {
    return host.step(step);
  } catch (error) {
    return error as Error;
  }
}

/**
 * Expects that each step gives the result of plain JavaScript, or is refused and changes nothing. No earlier state may change.
 *
 * @returns the number of the steps that only this form has refused.
 */
export function expectPlainResults({ open, refusals }: Form, steps: readonly (Step | 'restart')[]): number {
  const [host, reference] = [open(), plain()];
  const earlier: (readonly [() => string, string])[] = [];
  let refused = 0;
  for (const step of [...steps, 'restart' as const]) {
    if (step === 'restart') host.restart();
    else {
      const outcome = outcomeOf(host, step);
      if (outcome instanceof Error && refusals.some((text) => outcome.message.includes(text))) refused += 1;
      else {
        const expected = outcomeOf(reference, step);
        expect(outcome).toEqual(expected instanceof Error ? expect.any(Error) : expected);
      }
    }
    const text = reference.present()();
    expect(host.present()()).toBe(text);
    earlier.push([host.present(), text]);
  }
  for (const [encode, text] of earlier) expect(encode()).toBe(text);
  return refused;
}
