/**
 * Runs trials, which each send requests in one order or with one fault, within one simulated run. Before each trial, Postgres and
 * Valkey are set to its start state.
 */

import { REPEATS } from '../../../sim/comparison/experiment.js';
import {
  ANY_TABLE,
  type Answer,
  type Changes,
  type Outcome,
  type Statement,
} from '../../../sim/comparison/outcome.js';
import { answersOf } from '../../../sim/comparison/rows.js';
import {
  MAX_REPEATS,
  type Call,
  type RequestStep,
  type StartState,
  type Trial,
} from '../../../sim/scenario/comparison.js';
import { callAt } from '../../../sim/world/world.js';
import { fillLinks, type Answer as LinkedAnswer } from '../requests/links.js';
import { headersAfter, loggedIn, type Headers, type Login } from './login.js';
import { StateError } from './questions.js';
import { sleep, type Script } from './script.js';
import type { Pending, Service } from './service.js';
import {
  answerOf,
  describeRequest,
  prepare,
  whyUnprepared,
  withLoginOf,
  withOtherKey,
  type Passed,
  type Ready,
  type StepRequest,
} from './steps.js';
import type { State } from './stores.js';
import type { Seen } from './traffic.js';

/** A state of Postgres and Valkey, and the steps (`way`) that have produced it. */
export interface Position {
  readonly state: State;
  readonly way: readonly Passed[];
  /** The headers that the option `login` has given. */
  readonly login?: Headers;
}

/** A start state cannot be reached. The message is the whole reason. */
class StartError extends StateError {}

const problemOf = (error: StateError): string =>
  error instanceof StartError ? error.message : `its tables cannot be loaded: ${error.message}`;

/**
 * A statement that the service sends after its answer still belongs to the request, unless the service has paused longer than
 * this before it.
 */
const LATE_MS = 50;
/**
 * How long request A is held back while request B has no answer: until no statement was sent for `quiet` ms, and at most `most`
 * ms. B may be waiting for a lock of A, or for a slow outside service.
 */
const HOLD_MS = { quiet: 400, most: 2_500 };

const SLOW_MS = 7;
/** The delay of the fault `late answer`. It is longer than the usual timeout of a statement, and shorter than the HTTP client's timeout. */
const LATE_ANSWER_MS = 8_000;
/** A transaction counts as abandoned when its session has been idle for this time. */
const ABANDONED_MS = 1_000;
export const TOO_MANY_REQUESTS = 429;

export class Trials {
  readonly steps: Map<number, RequestStep>;
  /** Whether the requests of the trials get the labels A and B in the report of a failure. */
  hasLabels = false;
  /** The route of the newest request. */
  lastRoute: string | undefined;
  #first: State | undefined;
  /** The state before each step, by the step's number. All entries belong to one sequence of requests. */
  readonly #positions = new Map<number, Position>();
  /** The state after the login, for each step that begins with its own tables. */
  readonly #logins = new Map<number, Position>();
  #repeated: { readonly name: string; readonly position: Position } | undefined;
  #pendings: (readonly [Ready, Pending])[] = [];

  /** @param epochMs the wall clock at the start of the run. */
  constructor(
    readonly service: Service,
    steps: readonly RequestStep[],
    readonly seed: number,
    readonly epochMs: number,
  ) {
    this.steps = new Map(steps.map((step) => [step.number, step]));
  }

  *open(): Script {
    yield* this.service.open();
    this.#first = this.service.stores.state;
  }

  /**
   * Drops the cached start states. This is needed after a restart of the service, which loses the sessions that earlier steps
   * created in its memory.
   */
  forgetStates(): void {
    this.#positions.clear();
    this.#logins.clear();
    this.#repeated = undefined;
  }

  /**
   * Runs one trial. @param round 0, or the number of the repeat. The last repeat delays the answers to statements, so that a
   * column that stores a duration differs and is recognized as noise.
   */
  *make(trial: Trial, round = 0): Script<Outcome> {
    const outcome = yield* this.#attempt(trial, round === REPEATS);
    const { answers } = outcome;
    if (answers.length === 0 || answers.some(({ status }) => status !== TOO_MANY_REQUESTS)) return outcome;
    // An in-memory rate limiter has also counted the requests of all earlier trials. A restart resets it.
    yield* this.service.restart();
    return yield* this.#attempt(trial, round === REPEATS);
  }

  *#attempt(trial: Trial, isSlow: boolean): Script<Outcome> {
    const { service } = this;
    try {
      const position = yield* this.#reach(trial.start);
      const calls = trial.calls.map((call) => this.#prepare(call, position));
      if (!calls.every((ready) => ready !== undefined))
        return this.#notMade('it needs an answer that no earlier request has got');
      yield* this.#restore(position.state, 'marked');
      if (isSlow) service.traffic.onAnswered = (seen) => void hold(service, seen, SLOW_MS);
      return yield* this.#observe(position, calls, () => this.#act(trial, calls, position));
    } catch (error) {
      if (!(error instanceof StateError)) throw error;
      yield* service.awaitStart();
      return this.#notMade(problemOf(error));
    } finally {
      service.traffic.onSent = service.traffic.onAnswered = undefined;
    }
  }

  /**
   * Sends the request of one step, and keeps the resulting state as the start state of the next step. New rows get ordinary ids,
   * and not those of `NEW_IDS`.
   */
  *pass(step: RequestStep): Script<{ readonly outcome: Outcome; readonly ready?: Ready }> {
    try {
      const position = yield* this.#reach({ step: step.number });
      const ready = this.#prepare({ step: step.number }, position);
      if (ready === undefined) {
        this.#positions.set(step.number + 1, position);
        return { outcome: this.#notMade(whyUnprepared(step, position.way)) };
      }
      yield* this.#restore(position.state, 'usual');
      const outcome = yield* this.#observe(position, [ready], () => this.#serial([ready], true));
      const result = this.#pendings[0]?.[1].result as Passed['result'];
      this.#positions.set(step.number + 1, {
        ...position,
        state: this.service.stores.state,
        way: [...position.way, { step, ready, result }],
      });
      return { outcome, ready };
    } catch (error) {
      if (!(error instanceof StateError)) throw error;
      return { outcome: this.#notMade(problemOf(error)) };
    }
  }

  *#reach({ step: number, repeats = 0 }: StartState): Script<Position> {
    const { stores, options } = this.service;
    const { from, tables, recorded } = this.#step(number);
    if (repeats > 0) return yield* this.#repeat(number, repeats);
    if (from === number) {
      const state = stores.withTables(this.#first as State, tables);
      if (options.login === undefined || recorded === undefined) return { state, way: [] };
      if (!this.#logins.has(number)) this.#logins.set(number, yield* this.#logIn(options.login, state));
      return this.#logins.get(number) as Position;
    }
    if (!this.#positions.has(number)) {
      let next = number - 1;
      while (next > from && !this.#positions.has(next)) next -= 1;
      const { hasLabels } = this;
      this.hasLabels = false;
      for (; next < number; next += 1) {
        const { problem } = (yield* this.pass(this.#step(next))).outcome;
        if (!this.#positions.has(next + 1)) throw new StartError(problem);
      }
      this.hasLabels = hasLabels;
    }
    return this.#positions.get(number) as Position;
  }

  *#logIn(login: Login, state: State, mayRestart = true): Script<Position> {
    const { service } = this;
    const answers: LinkedAnswer[] = [];
    yield* this.#restore(state, 'usual');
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

  *#repeat(step: number, repeats: number): Script<Position> {
    const { service } = this;
    const name = `${step} ${repeats}`;
    if (this.#repeated?.name === name) return this.#repeated.position;
    const before = yield* this.#reach({ step });
    const ready = this.#prepare({ step }, before);
    // The rows of the repeats belong to the start state. So they get ordinary ids, which cannot collide with the marked ids of
    // the trial.
    yield* this.#restore(before.state, 'usual');
    for (let count = 1; count <= repeats && ready !== undefined; count += 1) {
      yield* service.answer(service.send(withOtherKey(ready, count), 1));
      yield* service.settle(LATE_MS);
    }
    yield* service.settle();
    yield* service.stores.look();
    this.#repeated = { name, position: { ...before, state: service.stores.state } };
    return this.#repeated.position;
  }

  *#restore(state: State, sequences: 'usual' | 'marked'): Script {
    const { service } = this;
    yield* service.awaitStart();
    // Restart after an abandoned transaction: its locks would block the trial, and a later trial would get its connection.
    if (service.traffic.hasOpenTransaction(service.world.nowUs - ABANDONED_MS * 1_000))
      yield* service.restart();
    yield* service.stores.restore(state, sequences);
  }

  #step(number: number): RequestStep {
    return this.steps.get(number) as RequestStep;
  }

  #prepare({ step, loginOf, otherKey }: Call, { way, login }: Position): Ready | undefined {
    const [own, other] = [step, loginOf ?? step].map((number) => {
      const plain = prepare(this.#step(number), way, this.service.options, this.seed);
      const recorded = this.#step(number).recorded as StepRequest | undefined;
      if (plain === undefined || recorded === undefined) return plain;
      return {
        ...plain,
        wire: { ...plain.wire, headers: loggedIn(plain.wire.headers, recorded.status, login) },
      };
    });
    const ready = own && other && withLoginOf(own, other);
    this.lastRoute = this.#step(step).route;
    return ready && otherKey !== undefined ? withOtherKey(ready, otherKey) : ready;
  }

  *#observe(
    { state }: Position,
    calls: readonly Ready[],
    act: () => Script<Partial<Outcome>>,
  ): Script<Outcome> {
    const { service } = this;
    const { traffic, stores } = service;
    const fromMs = this.#wallMs();
    [traffic.log, service.exception, this.#pendings] = [[], undefined, []];
    const { changes: reads, statements, ...more } = yield* act();
    yield* stores.look();
    const { exception } = service;
    const sqlError = traffic.log.find(({ sent }) => sent.error !== undefined)?.sent.error;
    return {
      answers: this.#answers(),
      changes: { ...stores.changesSince(state), ...reads },
      statements: statements ?? this.#statements(),
      requests: calls.map(describeRequest),
      fromMs,
      untilMs: this.#wallMs(),
      isReached: true,
      ...(exception !== undefined && { exception }),
      ...(sqlError !== undefined && { sqlError: sqlError.message, sqlState: sqlError.code }),
      ...more,
    };
  }

  *#act(trial: Trial, calls: readonly Ready[], position: Position): Script<Partial<Outcome>> {
    const { service } = this;
    const { type, waitMs = 0, reads } = trial;
    const [first] = calls as [Ready];
    const beganUs = service.world.nowUs;
    const result = yield* type === 'overlap'
      ? this.#overlap(trial, calls)
      : type === 'fault'
        ? this.#fault(trial, first, position.state)
        : type === 'limit'
          ? this.#limit(first)
          : this.#serial(calls, type === 'serial');
    yield* service.awaitStart();
    const statements = this.#statements();
    if (waitMs > 0) {
      yield* sleep(service.world, Math.max(0, waitMs - (service.world.nowUs - beganUs) / 1_000));
      // Retries a failed retry once more, because a lock that the first attempt left may have expired by now.
      const answers = this.#answers();
      if (type === 'fault' && answers.length > 1 && answers.at(-1)?.isSuccess === false)
        yield* this.#serial([first], true);
    }
    return { ...result, statements, changes: yield* this.#read(reads ?? [], position) };
  }

  #send(ready: Ready, call: number, label = 'AB'[call]): Pending {
    const pending = this.service.send(ready, call + 1, this.hasLabels ? label : undefined);
    this.#pendings.push([ready, pending]);
    return pending;
  }

  *#serial(calls: readonly Ready[], settlesEach: boolean): Script<Partial<Outcome>> {
    const { service } = this;
    for (const [call, ready] of calls.entries()) {
      yield* service.answer(this.#send(ready, call));
      if (settlesEach && call < calls.length - 1) yield* service.settle();
    }
    yield* service.settle();
    return {};
  }

  *#limit(ready: Ready): Script<Partial<Outcome>> {
    const { service } = this;
    for (let count = 1; count <= MAX_REPEATS; count += 1) {
      const result = yield* service.answer(this.#send(withOtherKey(ready, count), 0));
      if (!answerOf(ready, result).isSuccess) break;
      yield* service.settle(LATE_MS);
    }
    yield* service.settle();
    return {};
  }

  *#overlap({ at }: Trial, calls: readonly Ready[]): Script<Partial<Outcome>> {
    const { service } = this;
    const { traffic, world } = service;
    let held: Seen | undefined;
    const steer = (action: 'hold' | 'release'): void =>
      held && service.tell(held.client, { type: 'Steer', action, connection: held.connection });
    traffic.onAnswered = (seen) => {
      if (held !== undefined || !this.#isNamed(seen, at)) return;
      held = seen;
      steer('hold');
    };
    const a = this.#send(calls[0] as Ready, 0);
    if (at !== undefined) {
      yield* service.until(() => held !== undefined || a.result !== undefined, Infinity);
      yield* service.settle(held === undefined ? LATE_MS : LATE_MS / 5);
    }
    traffic.onAnswered = undefined;
    const b = this.#send(calls[1] as Ready, 1);
    // Request B counts as blocked by A if it has neither got an answer nor sent a statement for a while.
    const leftMs = (): number =>
      (Math.min(
        b.sentUs + HOLD_MS.most * 1_000,
        Math.max(b.sentUs, traffic.activeUs) + HOLD_MS.quiet * 1_000,
      ) -
        world.nowUs) /
      1_000;
    while (held !== undefined && b.result === undefined && leftMs() > 0)
      yield* service.until(() => b.result !== undefined, leftMs());
    if (b.result !== undefined) yield* service.settle(LATE_MS / 5);
    steer('release');
    for (const pending of [a, b]) yield* service.answer(pending);
    yield* service.settle();
    return { isReached: at === undefined || held !== undefined };
  }

  *#fault({ at, fault }: Trial, ready: Ready, start: State): Script<Partial<Outcome>> {
    const { service } = this;
    const { traffic, stores } = service;
    let isReached = false;
    let release: (() => void) | undefined;
    traffic[fault === 'lost statement' ? 'onSent' : 'onAnswered'] = (seen) => {
      if (isReached || !this.#isNamed(seen, at)) return;
      isReached = true;
      if (fault === 'kill') service.kill(seen.client);
      else if (fault === 'late answer') release = hold(service, seen, LATE_ANSWER_MS);
      else
        service.tell(fault === 'lost answer' ? seen.client : seen.server, {
          type: 'Steer',
          action: 'cut',
          connection: seen.connection,
        });
    };
    const { status = 500 } = yield* service.answer(this.#send(ready, 0));
    release?.();
    yield* service.settle();
    traffic.onSent = traffic.onAnswered = undefined;
    yield* service.awaitStart();
    if (!isReached || status < 500) return { isReached };
    yield* stores.look();
    const beforeRetry = stores.changesSince(start);
    yield* service.answer(this.#send(ready, 0, 'retry'));
    yield* service.settle();
    return { beforeRetry };
  }

  /**
   * Sends the reading requests of these steps. Returns each answer as a table named by its route, so that it is compared like
   * stored data.
   */
  *#read(steps: readonly number[], position: Position): Script<Changes> {
    const { service } = this;
    const changes: [string, Changes[string]][] = [];
    for (const step of steps) {
      const ready = this.#prepare({ step }, position);
      if (ready === undefined) continue;
      const answer = answerOf(
        ready,
        yield* service.answer(service.send(ready, 1, this.hasLabels ? 'later' : undefined)),
      );
      for (const change of Object.values(answersOf({ answers: [answer] })))
        changes.push([
          this.#step(step).route,
          { ...change, added: change.added.map(({ body }) => ({ body })) },
        ]);
    }
    return Object.fromEntries(changes);
  }

  #isNamed(seen: Seen, at: Trial['at']): boolean {
    return (
      seen.sent.shape === at?.shape &&
      this.service.traffic.log.filter(({ sent }) => sent.shape === at.shape)[at.nth - 1] === seen
    );
  }

  #answers(): readonly Answer[] {
    return this.#pendings.map(([ready, { result }]) => answerOf(ready, result as Passed['result']));
  }

  #statements(): readonly Statement[] {
    const { traffic, stores } = this.service;
    const isInTime = ({ atUs }: Seen): boolean =>
      this.#pendings.some(([, { sentUs, answeredUs = Infinity }]) => atUs >= sentUs && atUs <= answeredUs);
    let lastUs = Math.max(...this.#pendings.map(([, { answeredUs = 0 }]) => answeredUs));
    return traffic.log.map((seen) => {
      const { sent, server, source, atUs } = seen;
      const when = isInTime(seen) ? 'in time' : atUs - lastUs <= LATE_MS * 1_000 ? 'late' : 'background';
      if (when === 'late') lastUs = Math.max(lastUs, atUs);
      const { kind, shape, isInTransaction } = sent;
      const touched = stores.tablesOf(server, sent);
      // A statement that uses an SQL function or a view may write, even if it looks like a read.
      const writes = sent.writes || touched.tables.includes(ANY_TABLE);
      const commits = sent.commits || (writes && !isInTransaction);
      return { kind, shape, writes, commits, when, ...touched, ...(source !== undefined && { source }) };
    });
  }

  #notMade(problem: string): Outcome {
    return {
      answers: [],
      changes: {},
      statements: [],
      requests: [],
      fromMs: 0,
      untilMs: 0,
      isReached: false,
      problem,
    };
  }

  #wallMs(): number {
    return this.epochMs + Math.floor(this.service.world.nowUs / 1_000);
  }
}

/** Holds back an answer for at most `mostMs`. Returns a function that releases it earlier. */
function hold(service: Service, { client, connection }: Seen, mostMs: number): () => void {
  let isHeld = true;
  const release = (): void => {
    if (isHeld) service.tell(client, { type: 'Steer', action: 'release', connection });
    isHeld = false;
  };
  service.tell(client, { type: 'Steer', action: 'hold', connection });
  callAt(service.world, service.world.nowUs + mostMs * 1_000, release);
  return release;
}
