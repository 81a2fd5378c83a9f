/** Sends the requests of one trial, and holds them back or interrupts them at the statements that the trial names. */

import type { Answer, Outcome } from '../../../sim/tester/comparison/outcome.js';
import { MAX_REPEATS, WAIT_MS, type StatementName, type Trial } from '../../../sim/scenario/comparison.js';
import { callAt } from '../../../sim/world/state.js';
import type { Result } from '../programs/http/sender.js';
import { sleep, type Script } from './script.js';
import type { Service } from './service.js';
import { answerOf, withOtherKey, type Ready } from './steps.js';
import type { State } from './stores.js';
import { LATE_MS, type Pending, type Seen } from './traffic.js';

/**
 * How long one request is held back while the other has no answer: until no statement was sent for `quiet` ms, and at most `most`
 * ms. The other may be waiting for a lock, or for a slow outside service. A job is held for `ofJob` ms more, which is below
 * the usual timeout of a transaction.
 */
const HOLD_MS = { quiet: 400, most: 2_500, ofJob: 3_500 };
/** The delay of the fault `late answer`. It is longer than the usual timeout of a statement, and shorter than the HTTP client's timeout. */
const LATE_ANSWER_MS = 8_000;
/** After a stall, a sweeper may free the job, and only then another worker take it. */
const TURNS_AFTER_STALL = 2;
/** The answer of a call that only waits for a job. */
const TURN_OF_JOB: Result = { client: 0, wasConnected: true, status: 200 };

type Observed = Partial<Outcome>;

/** A hold that is prepared. `seen` is set when its statement has come. */
interface Hold {
  seen?: Seen;
  release(): void;
}

export class Steering {
  readonly sent: (readonly [Ready, Pending])[] = [];

  /** @param hasLabels whether the requests get the labels A and B in the report of a failure. */
  constructor(
    readonly service: Service,
    readonly start: State,
    readonly hasLabels: boolean,
  ) {}

  get answers(): readonly Answer[] {
    return this.sent.map(([ready, { result }]) =>
      answerOf(ready, result as Result, this.service.stores.isRow),
    );
  }

  *act(trial: Trial, calls: readonly Ready[]): Script<Observed> {
    const [a, b] = calls as [Ready, Ready];
    if (trial.type === 'overlap') return yield* this.#overlap(trial, a, b);
    if (trial.type === 'fault' && calls.length === 0) {
      yield* this.service.restart();
      return {};
    }
    if (trial.type === 'fault')
      return yield* trial.at?.of === 'job' ? this.#faultOfJob(trial, a) : this.#fault(trial, a);
    yield* trial.type === 'limit'
      ? this.#limit(a)
      : trial.type === 'eager'
        ? this.#eager(calls)
        : this.serial(calls);
    return {};
  }

  *serial(calls: readonly Ready[]): Script {
    const { service } = this;
    for (const [call, ready] of calls.entries()) {
      yield* service.answer(this.#send(ready, call));
      if (call < calls.length - 1) yield* service.settle();
    }
    yield* service.settle();
  }

  /** A queue may start the job of the first request at once. That job waits after its claim, or it would overlap the second. */
  *#eager(calls: readonly Ready[]): Script {
    const { service } = this;
    const releases: (() => void)[] = [];
    service.traffic.listen('answered', (seen) => {
      if (seen.request === undefined && seen.sent.commits) releases.push(delay(service, seen, HOLD_MS.quiet));
    });
    for (const [call, ready] of calls.entries()) yield* service.answer(this.#send(ready, call));
    service.traffic.listen();
    for (const release of releases) release();
    yield* service.settle();
  }

  #send(ready: Ready, call: number, label = 'AB'[call]): Pending {
    const { service } = this;
    const pending =
      ready.isJob === true
        ? { sentUs: service.world.nowUs, result: TURN_OF_JOB }
        : service.send(ready, call + 1, this.hasLabels ? label : undefined);
    this.sent.push([ready, pending]);
    return pending;
  }

  *#limit(ready: Ready): Script {
    const { service } = this;
    for (let count = 1; count <= MAX_REPEATS; count += 1) {
      const result = yield* service.answer(this.#send(withOtherKey(ready, count), 0));
      if (!answerOf(ready, result, service.stores.isRow).isSuccess) break;
      yield* service.settle(LATE_MS);
    }
    yield* service.settle();
  }

  *#overlap({ at, side, andAt }: Trial, first: Ready, second: Ready): Script<Observed> {
    const { service } = this;
    const { traffic } = service;
    const a = this.#send(first, 0);
    const ofA = this.#holdAt(at, a, side);
    if (at !== undefined) {
      yield* service.until(() => ofA.seen !== undefined || a.result !== undefined, Infinity);
      yield* service.until(() => ofA.seen !== undefined, at.of === 'job' ? this.#jobMs() : LATE_MS);
      yield* service.settle(LATE_MS / 5);
    }
    traffic.listen();
    const b = this.#send(second, 1);
    const ofB = this.#holdAt(andAt, b);
    if (ofA.seen !== undefined)
      yield* this.#untilBlocked(() => b.result !== undefined || ofB.seen !== undefined);
    const wasBlocked = b.result === undefined;
    if (!wasBlocked)
      yield* sleep(
        service.world,
        at?.of === 'job' ? Math.min(service.idleMs, HOLD_MS.ofJob) : this.#turnOfJobMs(a),
      );
    if (!wasBlocked) yield* service.settle(LATE_MS / 5);
    traffic.listen();
    ofA.release();
    if (ofB.seen !== undefined) yield* this.#untilBlocked(() => a.result !== undefined);
    ofB.release();
    for (const pending of [a, b]) yield* service.answer(pending);
    yield* service.settle();
    const isReached =
      (at === undefined || ofA.seen !== undefined) && (andAt === undefined || ofB.seen !== undefined);
    return { isReached, wasBlocked };
  }

  /** If the request has written a table that a quick job polls, the job gets a turn while the request is held. */
  #turnOfJobMs(request: Pending): number {
    const { traffic, stores, polled, idleMs } = this.service;
    const tablesOf = ({ server, sent }: Pick<Seen, 'server' | 'sent'>): readonly string[] =>
      stores.tablesOf(server, sent).tables;
    const fed = traffic.log
      .flatMap((seen) => (seen.request === request && seen.sent.writes ? tablesOf(seen) : []))
      .filter((table) => polled.includes(table));
    const periods = [...traffic.polls.all.values()].flatMap((poll) =>
      poll.periodUs > 0 && tablesOf(poll).some((table) => fed.includes(table))
        ? poll.periodUs / 1_000 + LATE_MS
        : [],
    );
    return fed.length === 0 ? 0 : Math.min(idleMs, ...periods);
  }

  /** A request counts as blocked if it has neither got an answer nor sent a statement for a while. */
  *#untilBlocked(isDone: () => boolean): Script {
    const { traffic, world } = this.service;
    const fromUs = world.nowUs;
    const leftUs = (): number =>
      Math.min(fromUs + HOLD_MS.most * 1_000, Math.max(fromUs, traffic.activeUs) + HOLD_MS.quiet * 1_000) -
      world.nowUs;
    while (!isDone() && leftUs() > 0) yield* this.service.until(isDone, leftUs() / 1_000);
  }

  *#failWrite(at: StatementName | undefined, ready: Ready): Script<Observed> {
    const { service } = this;
    service.isExploring = true;
    yield* service.stores.failOnce(at?.shape);
    const request = this.#send(ready, 0);
    yield* service.answer(request);
    yield* service.settle();
    const isReached = service.traffic.log.some(
      (seen) => seen.request === request && seen.sent.error !== undefined,
    );
    yield* service.stores.failOnce();
    yield* service.awaitStart();
    return { isReached };
  }

  *#fault({ at, fault }: Trial, ready: Ready): Script<Observed> {
    if (fault === 'failed write') return yield* this.#failWrite(at, ready);
    const { service } = this;
    const { traffic, stores } = service;
    const request = this.#send(ready, 0);
    let isReached = false;
    let release: (() => void) | undefined;
    const hasNoEffect = fault === 'lost statement' || fault === 'error';
    this.#once(at, request, hasNoEffect ? 'sent' : 'answered', (seen) => {
      isReached = true;
      service.isExploring ||= hasNoEffect && seen.sent.kind === 'call';
      if (fault === 'kill') service.kill(seen.client);
      else if (fault === 'error') release = refuseCalls(service, seen);
      else if (fault === 'late answer') release = delay(service, seen, LATE_ANSWER_MS);
      else
        service.tell(fault === 'lost answer' ? seen.client : seen.server, {
          type: 'Steer',
          action: 'cut',
          connection: seen.connection,
        });
    });
    const { status = 500 } = yield* service.answer(request);
    if (fault !== 'error') release?.();
    yield* service.settle();
    if (fault === 'error') release?.();
    traffic.listen();
    yield* service.awaitStart();
    // GraphQL reports an error of the server with the status 200.
    const isError = status >= 500 || (status < 400 && this.answers[0]?.isSuccess === false);
    if (!isReached || !isError) return { isReached };
    yield* stores.look();
    const beforeRetry = stores.changesSince(this.start);
    yield* service.answer(this.#send(ready, 0, 'retry'));
    yield* service.settle();
    return { beforeRetry };
  }

  /** Kills the process in the job that the request causes, or holds that job back while its next turn or another replica runs. */
  *#faultOfJob({ at, fault }: Trial, ready: Ready): Script<Observed> {
    const { service } = this;
    const { traffic, stores } = service;
    const request = this.#send(ready, 0);
    const hold = this.#holdAt(at, request);
    yield* service.answer(request);
    yield* service.until(() => hold.seen !== undefined, this.#jobMs());
    traffic.listen();
    const { seen } = hold;
    if (seen === undefined || this.answers[0]?.isSuccess !== true) {
      hold.release();
      return { isReached: false };
    }
    yield* stores.look();
    const beforeRetry = stores.changesSince(this.start);
    if (fault === 'kill') service.kill(seen.client);
    else if (fault === 'stall') {
      yield* sleep(service.world, LATE_MS);
      yield* service.skip(WAIT_MS.lease);
      for (let turn = 0; turn < TURNS_AFTER_STALL; turn += 1) yield* service.settle();
    } else yield* sleep(service.world, LATE_ANSWER_MS * (service.pauseMs > LATE_ANSWER_MS ? 2 : 1));
    const gaveUp = traffic.isGivenUp(seen);
    hold.release();
    yield* service.settle();
    return { beforeRetry, gaveUp };
  }

  /** How long it may take until a job sends a statement. One job may start another. */
  #jobMs(): number {
    return 3 * this.service.pauseMs;
  }

  #holdAt(at: StatementName | undefined, request: Pending, side?: 'statement'): Hold {
    const steer = (action: 'hold' | 'release'): void => {
      const { seen } = hold;
      if (seen !== undefined)
        this.service.tell(side === undefined ? seen.client : seen.server, {
          type: 'Steer',
          action,
          connection: seen.connection,
        });
    };
    const hold: Hold = { release: () => steer('release') };
    this.#once(at, request, side === undefined ? 'answered' : 'sent', (seen) => {
      hold.seen = seen;
      steer('hold');
    });
    return hold;
  }

  #once(
    at: StatementName | undefined,
    request: Pending,
    event: 'sent' | 'answered',
    react: (seen: Seen) => void,
  ): void {
    if (at === undefined) return;
    const { traffic } = this.service;
    const fits = (seen: Seen): boolean =>
      seen.shape === at.shape && seen.request === (at.of === 'job' ? undefined : request);
    traffic.listen(event, (seen) => {
      if (fits(seen) && traffic.log.filter(fits)[at.nth - 1] === seen) react(seen);
    });
  }
}

/** Lets an outside service answer 503. Returns the function that ends this. */
function refuseCalls(service: Service, { server }: Seen): () => void {
  const fault = { type: 'ServiceFault', kind: 'error' } as const;
  service.tell(server, { type: 'FaultBegins', fault });
  return () => service.tell(server, { type: 'FaultEnds', fault });
}

/** Holds back an answer for at most `mostMs`. Returns a function that releases it earlier. */
export function delay(service: Service, { client, connection }: Seen, mostMs: number): () => void {
  let isHeld = true;
  const release = (): void => {
    if (isHeld) service.tell(client, { type: 'Steer', action: 'release', connection });
    isHeld = false;
  };
  service.tell(client, { type: 'Steer', action: 'hold', connection });
  callAt(service.world, service.world.nowUs + mostMs * 1_000, release);
  return release;
}
