/**
 * Builds the states of Postgres and Valkey in which trials begin, and the requests that are sent from them.
 *
 * Each state is built once and then kept, because a second build would draw other ids and tokens, and trials from the two could not be
 * compared. So whoever keeps outcomes must drop them at `forget`.
 */

import { pathOfSibling } from '../../../sim/tester/comparison/siblings.js';
import type { Call, RequestStep, StartState, Trial } from '../../../sim/scenario/comparison.js';
import { fillLinks, type Answer as LinkedAnswer } from '../requests/links.js';
import { headersAfter, loggedIn, type Headers, type Login } from './login.js';
import { StateError } from './questions.js';
import type { Script } from './script.js';
import type { Service } from './service.js';
import {
  asProbe,
  prepare,
  withLoginOf,
  withOtherKey,
  type Passed,
  type Ready,
  type StepRequest,
} from './steps.js';
import type { State } from './stores.js';
import type { Contents } from './tables.js';
import { LATE_MS } from './traffic.js';

/** A state of Postgres and Valkey, and the steps (`way`) that have produced it. */
export interface Position {
  readonly state: State;
  readonly way: readonly Passed[];
  /** The headers that the option `login` has given. */
  readonly login?: Headers;
}

/** All that a trial begins with, for a reproduction outside the simulator. */
export interface Beginning extends Contents {
  readonly requests: readonly Ready[];
  /** The tables and columns that `ignore` matches. */
  readonly ignored: readonly string[];
}

/** A start state cannot be reached. The message is the whole reason. */
export class StartError extends StateError {}

export const TOO_MANY_REQUESTS = 429;

export class StartStates {
  readonly steps: Map<number, RequestStep>;
  /** The state after the start of the service. */
  first: State | undefined;
  /** The route of the newest request. */
  lastRoute: string | undefined;
  /** The state after each step, by the step's number. */
  readonly after = new Map<number, Position>();
  /** The state before each step that begins with its own tables. */
  readonly #own = new Map<RequestStep, Position>();
  /** The states that need further requests, by the JSON of their `StartState`. */
  readonly #derived = new Map<string, Position>();

  /** @param pass sends the request of a step and fills `after`, or returns why it cannot. */
  constructor(
    readonly service: Service,
    steps: readonly RequestStep[],
    readonly seed: number,
    readonly pass: (step: RequestStep) => Script<string | undefined>,
  ) {
    this.steps = new Map(steps.map((step) => [step.number, step]));
  }

  step(number: number): RequestStep {
    return this.steps.get(number) as RequestStep;
  }

  /** Whether requests make this state, so that a part of it may be in the service's memory. */
  needsMemory({ step }: StartState): boolean {
    return this.step(step).from !== step || this.service.options.login !== undefined;
  }

  /** This is needed after a restart of the service, which loses the sessions that earlier steps created in its memory. */
  forget(): void {
    for (const each of [this.after, this.#own, this.#derived]) each.clear();
  }

  *reach(start: StartState): Script<Position> {
    const { step: number, repeats = 0, ahead = [], aged = [], jobs } = start;
    const step = this.step(number);
    if (repeats + ahead.length + aged.length > 0) {
      const name = JSON.stringify([number, repeats, ahead, aged, jobs]);
      if (!this.#derived.has(name)) this.#derived.set(name, yield* this.#derive(start));
      return this.#derived.get(name) as Position;
    }
    if (step.from === number) {
      if (!this.#own.has(step)) this.#own.set(step, yield* this.#begin(step));
      return this.#own.get(step) as Position;
    }
    let next = number;
    while (next > step.from && !this.after.has(next - 1)) next -= 1;
    for (; next < number; next += 1) {
      const problem = yield* this.pass(this.step(next));
      if (!this.after.has(next)) throw new StartError(problem ?? '');
    }
    return this.after.get(number - 1) as Position;
  }

  prepare(
    { step, loginOf, otherKey, sibling, status, as }: Call,
    { way, login }: Position,
  ): Ready | undefined {
    const [own, other] = [step, loginOf ?? step].map((number) => {
      const plain = prepare(this.step(number), way, this.service.options, this.seed);
      const recorded = this.step(number).recorded as StepRequest | undefined;
      if (plain === undefined || recorded === undefined) return plain;
      return {
        ...plain,
        wire: { ...plain.wire, headers: loggedIn(plain.wire.headers, recorded.status, login) },
      };
    });
    this.lastRoute = this.step(step).route;
    if (own === undefined || other === undefined) return undefined;
    const ready = { ...withLoginOf(own, other), ...(status !== undefined && { status }) };
    if (sibling !== undefined)
      ready.wire = { ...ready.wire, path: pathOfSibling(ready.wire.path, this.step(step), sibling) };
    if (as !== undefined) return as === 'job' ? { ...ready, isJob: true } : asProbe(ready, as);
    return otherKey === undefined ? ready : withOtherKey(ready, otherKey);
  }

  *beginningOf({ start, calls }: Trial): Script<Beginning> {
    const position = yield* this.reach(start);
    yield* this.service.restore(position.state, 'usual');
    return {
      ...(yield* this.service.stores.contents()),
      requests: calls.flatMap((call) => this.prepare(call, position) ?? []),
    };
  }

  *#begin({ tables, recorded, jobs }: RequestStep): Script<Position> {
    const { service } = this;
    const { stores, options } = service;
    let state = stores.withTables(this.first as State, tables);
    if (jobs === 'finished') {
      yield* service.restore(state, 'usual');
      yield* service.settle();
      yield* stores.look();
      ({ state } = stores);
    }
    return options.login === undefined || recorded === undefined
      ? { state, way: [] }
      : yield* this.#logIn(options.login, state);
  }

  *#logIn(login: Login, state: State, mayRestart = true): Script<Position> {
    const { service } = this;
    const answers: LinkedAnswer[] = [];
    yield* service.restore(state, 'usual');
    for (const request of login.requests) {
      const { missing: _, ...wire } = fillLinks(request, answers);
      answers.push({
        ...(yield* service.answer(service.send({ wire, expected: undefined }, 1))),
        name: request.name,
      });
      yield* service.settle();
    }
    if (mayRestart && answers.some(({ status }) => status === TOO_MANY_REQUESTS)) {
      yield* service.restart();
      return yield* this.#logIn(login, state, false);
    }
    const headers = headersAfter(login, answers);
    if (typeof headers === 'string') throw new StartError(headers);
    yield* service.stores.look();
    return { state: service.stores.state, way: [], login: headers };
  }

  *#derive({ step, repeats = 0, ahead = [], aged = [], jobs }: StartState): Script<Position> {
    const { service } = this;
    const before = yield* this.reach({ step });
    const way = [...before.way];
    // The new rows belong to the start state. So they get ordinary ids, which cannot collide with the marked ids of the trial.
    yield* service.restore(before.state, 'usual');
    const repeated = Array.from({ length: repeats }, (_, place): Call => ({ step, otherKey: place + 1 }));
    for (const call of [...repeated, ...ahead.map((number) => ({ step: number }))]) {
      const ready = this.prepare(call, { ...before, way });
      if (ready === undefined) continue;
      const result = yield* service.answer(service.send(ready, 1));
      if (!repeated.includes(call)) way.push({ step: this.step(call.step), ready, result });
      yield* service.settle(LATE_MS);
    }
    if (aged.length > 0) yield* service.stores.age(aged);
    else if (jobs !== 'open') yield* service.settle();
    yield* service.stores.look();
    return { ...before, way, state: service.stores.state };
  }
}
