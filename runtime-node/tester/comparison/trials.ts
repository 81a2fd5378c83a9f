/** Runs trials within one simulated run, and records their outcomes. Before each trial, Postgres and Valkey are set to its start state. */

import { REPEATS } from '../../../sim/tester/comparison/asking.js';
import type { Changes, Outcome } from '../../../sim/tester/comparison/outcome.js';
import { mainWritesOf, writesAbout } from '../../../sim/tester/comparison/repeats.js';
import { WAIT_MS, type IdleWork, type RequestStep, type Trial } from '../../../sim/scenario/comparison.js';
import { StateError } from './questions.js';
import { sleep, type Script } from './script.js';
import type { Service } from './service.js';
import { StartError, StartStates, TOO_MANY_REQUESTS, type Position } from './start-states.js';
import { statementsOf } from './statements.js';
import { delay, Steering } from './steering.js';
import { answerOf, describeRequest, whyUnprepared, type Passed, type Ready } from './steps.js';

const SLOW_MS = 7;
/** A killed job gets this time before the clock skips ahead. */
const BEFORE_SKIP_MS = 100_000;
const DOZE_MS = { period: 300_000, margin: 2_000 };

export class Trials {
  readonly states: StartStates;
  /** Whether the requests of the trials get the labels A and B in the report of a failure. */
  hasLabels = false;
  #made = 0;

  /** @param epochMs the wall clock at the start of the run. */
  constructor(
    readonly service: Service,
    steps: readonly RequestStep[],
    seed: number,
    readonly epochMs: number,
  ) {
    this.states = new StartStates(service, steps, seed, (step) => this.#problemOfPass(step));
  }

  *open(idle: IdleWork | undefined): Script {
    yield* this.service.open(idle);
    this.states.first = this.service.stores.state;
  }

  /**
   * Runs one trial. If what earlier trials have left in the service's memory disturbs it, it is run again after a restart.
   *
   * @param round 0, or the number of the repeat. The last repeat delays the answers to statements, so that a column that stores a
   * duration differs and is recognized as noise.
   */
  *make(trial: Trial, round = 0): Script<Outcome> {
    let outcome = yield* this.#attempt(trial, round === REPEATS);
    if (outcome.isDiscarded === true) return outcome;
    // The work of a slow job would look like noise, and hide a race in its tables. Right after its turn there is time without it.
    if (
      this.#made > 0 &&
      trial.fault !== 'kill' &&
      trial.fault !== 'stall' &&
      this.#hasMetSlowJob(trial, outcome)
    )
      outcome = yield* this.#attempt(trial, round === REPEATS);
    const { answers } = outcome;
    // An in-memory rate limiter has also counted the requests of all earlier trials.
    const isLimited = answers.length > 0 && answers.every(({ status }) => status === TOO_MANY_REQUESTS);
    this.#made += 1;
    if (!isLimited && (this.#made === 1 || !(yield* this.#isDisturbed(trial, outcome)))) return outcome;
    yield* this.service.restart();
    if (!isLimited && this.states.needsMemory(trial.start)) this.states.forget();
    return yield* this.#attempt(trial, round === REPEATS);
  }

  #hasMetSlowJob({ periodMs }: Trial, { statements }: Outcome): boolean {
    const { polls } = this.service.traffic;
    const ofJobs = statements.filter(({ when }) => when === 'background');
    return (
      periodMs === undefined && ofJobs.some(({ writes }) => writes) && polls.isSlow(ofJobs[0]?.shape ?? '')
    );
  }

  /** Whether the request of the start state no longer writes what it wrote in the tour. */
  *#isDisturbed({ type, start, calls }: Trial, outcome: Outcome): Script<boolean> {
    const { writes } = this.states.step(start.step);
    if (
      writes === undefined ||
      calls.every(({ as, step }) => as !== undefined || this.states.step(step).writes === undefined)
    )
      return false;
    const isUsual = (seen: Outcome): boolean => writesAbout(seen, writes);
    const own = calls.filter(
      ({ step, loginOf, sibling }) => step === start.step && (loginOf ?? sibling) === undefined,
    );
    if (
      outcome.isReached &&
      (own.length === calls.length ? isUsual(outcome) : mainWritesOf(outcome).length > 0)
    )
      return false;
    const call = { step: start.step };
    const isControl =
      type === 'serial' && calls.length === 1 && own.length === 1 && Object.keys(start).length === 1;
    return isControl || !isUsual(yield* this.#attempt({ type: 'serial', start: call, calls: [call] }, false));
  }

  *#attempt(trial: Trial, isSlow: boolean): Script<Outcome> {
    const { service, states } = this;
    try {
      const position = yield* states.reach(trial.start);
      const calls = trial.calls.map((call) => states.prepare(call, position));
      if (!calls.every((ready) => ready !== undefined))
        return notMade('it needs an answer that no earlier request has got');
      yield* service.restore(position.state, trial.start.ids ?? 'marked');
      service.periodMs = trial.periodMs ?? 0;
      service.isExploring =
        trial.periodMs !== undefined || trial.calls.some(({ as, sibling }) => (as ?? sibling) !== undefined);
      if (isSlow) service.traffic.listen('answered', (seen) => void delay(service, seen, SLOW_MS));
      return yield* this.#observe(
        trial,
        position,
        calls,
        new Steering(service, position.state, this.hasLabels),
      );
    } catch (error) {
      if (!(error instanceof StateError)) throw error;
      yield* service.awaitStart();
      return notMade(problemOf(error));
    } finally {
      service.periodMs = 0;
      service.isExploring = false;
      service.traffic.listen();
    }
  }

  /**
   * Sends the request of one step, and keeps the resulting state as the start state of the next step. New rows get ordinary ids,
   * and not marked ones.
   */
  *pass(step: RequestStep): Script<{ readonly outcome: Outcome; readonly ready?: Ready }> {
    const { service, states } = this;
    const call = { step: step.number };
    try {
      const position = yield* states.reach(call);
      const ready = states.prepare(call, position);
      if (ready === undefined) {
        states.after.set(step.number, position);
        return { outcome: notMade(whyUnprepared(step, position.way)) };
      }
      yield* service.restore(position.state, 'usual');
      const steering = new Steering(service, position.state, false);
      service.traffic.ran.forRequest.clear();
      const outcome = yield* this.#observe(
        { type: 'serial', start: call, calls: [call] },
        position,
        [ready],
        steering,
      );
      const result = steering.sent[0]?.[1].result as Passed['result'];
      states.after.set(step.number, {
        ...position,
        state: service.stores.state,
        way: [...position.way, { step, ready, result }],
      });
      return { outcome: { ...outcome, ran: [...service.traffic.ran.forRequest] }, ready };
    } catch (error) {
      if (!(error instanceof StateError)) throw error;
      return { outcome: notMade(problemOf(error)) };
    }
  }

  *#problemOfPass(step: RequestStep): Script<string | undefined> {
    return (yield* this.pass(step)).outcome.problem;
  }

  /** The answer to a call that was not recorded is made up, so its trial shows nothing about the service. */
  *#observe(trial: Trial, position: Position, calls: readonly Ready[], steering: Steering): Script<Outcome> {
    const { service } = this;
    service.unrecorded = undefined;
    const outcome = yield* this.#act(trial, position, calls, steering);
    const call = service.unrecorded as string | undefined;
    if (call === undefined) return outcome;
    const problem = `it calls ${call}, which was not recorded. Add that to \`answers\` of recordedService`;
    return { ...notMade(problem), isDiscarded: true };
  }

  *#act(trial: Trial, position: Position, calls: readonly Ready[], steering: Steering): Script<Outcome> {
    const { service } = this;
    const { traffic, world } = service;
    const fromMs = this.#wallMs();
    traffic.log = [];
    service.exception = service.crash = undefined;
    const observed = yield* steering.act(trial, calls);
    yield* service.awaitStart();
    const { exception, crash } = service as Service;
    const error = traffic.log.find(({ sent, request }) => request !== undefined && sent.error !== undefined)
      ?.sent.error;
    const log = [...traffic.log];
    const seen: Outcome = {
      statements: [],
      requests: calls.map(describeRequest),
      polled: service.polled,
      fromMs,
      isReached: true,
      ...(exception !== undefined && { exception }),
      ...(crash !== undefined && { crash }),
      ...(error !== undefined && { sqlError: error.message, sqlState: error.code }),
      ...observed,
      ...(yield* this.#look(trial, position, steering)),
    };
    const requests = steering.sent.map(([, pending]) => pending);
    let outcome: Outcome = { ...seen, statements: statementsOf(log, requests, service.stores, seen) };
    const { waitMs = 0, type } = trial;
    if (!outcome.isReached || waitMs === 0) return outcome;
    const earlier: Record<number, Outcome> = { 0: outcome };
    for (const ms of waitMs === WAIT_MS.long ? [WAIT_MS.short, waitMs] : [waitMs]) {
      if (ms > WAIT_MS.long) yield* this.#awaitJob(trial);
      else if (ms > WAIT_MS.short) yield* this.#doze(fromMs + ms);
      else yield* sleep(world, Math.max(0, fromMs + ms - this.#wallMs()));
      // Retries a failed retry once more, because a lock that the first attempt left may have expired by now.
      if (type === 'fault' && outcome.answers.length > 1 && outcome.answers.at(-1)?.isSuccess === false)
        yield* steering.serial(calls);
      earlier[ms] = outcome = { ...outcome, ...(yield* this.#look(trial, position, steering)) };
    }
    return { ...outcome, earlier };
  }

  /** Some queues keep the lock of a dead worker for hours. So the clock skips all but one hour of the wait. */
  *#awaitJob({ waitMs = 0, until }: Trial): Script {
    const { service } = this;
    const { traffic } = service;
    let isDone = traffic.log.some(({ shape, atUs }) => shape === until && atUs > service.endedUs);
    traffic.listen('answered', ({ shape }) => void (isDone ||= shape === until));
    yield* service.until(() => isDone, BEFORE_SKIP_MS);
    if (!isDone) yield* service.skip(waitMs - WAIT_MS.long);
    yield* this.#doze(this.#wallMs() + WAIT_MS.long - BEFORE_SKIP_MS, () => isDone);
    yield* service.settle();
  }

  /** A poll each second makes a long wait costly. So the service runs only around every fifth minute of the clock, when crons are due. */
  *#doze(untilMs: number, isDone = (): boolean => false): Script {
    const { service } = this;
    while (!isDone() && this.#wallMs() < untilMs) {
      yield* service.skip(DOZE_MS.period - ((this.#wallMs() + DOZE_MS.margin) % DOZE_MS.period));
      yield* sleep(service.world, 2 * DOZE_MS.margin);
      yield* service.settle(service.idleMs);
    }
  }

  *#look(
    { reads = [] }: Trial,
    position: Position,
    { answers }: Steering,
  ): Script<Pick<Outcome, 'answers' | 'changes' | 'questions' | 'newIds' | 'untilMs'>> {
    const { stores } = this.service;
    const read = yield* this.#read(reads, position);
    yield* stores.look();
    return {
      answers,
      changes: { ...stores.changesSince(position.state), ...read },
      questions: stores.received('questions'),
      newIds: stores.newIds,
      untilMs: this.#wallMs(),
    };
  }

  /**
   * Sends the reading requests of these steps. Returns each answer as a table named by its route, so that it is compared like
   * stored data.
   */
  *#read(steps: readonly number[], position: Position): Script<Changes> {
    const { service, states } = this;
    const changes: [string, Changes[string]][] = [];
    for (const step of steps) {
      const ready = states.prepare({ step }, position);
      if (ready === undefined) continue;
      const result = yield* service.answer(service.send(ready, 1, this.hasLabels ? 'later' : undefined));
      const { isSuccess, body } = answerOf(ready, result, service.stores.isRow);
      changes.push([
        states.step(step).route,
        { kind: 'answers', key: [], removed: [], added: isSuccess ? [{ body }] : [] },
      ]);
    }
    return Object.fromEntries(changes);
  }

  #wallMs(): number {
    return this.epochMs + Math.floor(this.service.world.nowUs / 1_000);
  }
}

const problemOf = (error: StateError): string =>
  error instanceof StartError ? error.message : `its tables cannot be loaded: ${error.message}`;

function notMade(problem: string): Outcome {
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
