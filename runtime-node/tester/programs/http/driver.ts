/**
 * The HTTP clients of one run. Their requests are generated here, outside the simulated processes, because a user's functions
 * cannot be passed into one. Each attempt is sent as an `Order` to `sender.ts`, so a trace records it. The operations come from
 * `scenario.workload`, so shrinking can remove them.
 */

import type { Operation } from '../../../../sim/check/linearizability/history.js';
import {
  isSuccessful,
  type ClientsListener,
  type HostWorld,
  type HttpExchange,
  type RunningClients,
} from '../../../../sim/tester/processes/clients.js';
import type { Scenario } from '../../../../sim/scenario/scenario.js';
import { isInBursts, scheduleOperations } from '../../../../sim/workload/clients.js';
import { callAuthored } from '../../../../sim/world/authored.js';
import { draw, streamOf } from '../../../../sim/world/chance.js';
import { receiveRequest } from '../../../../sim/world/turns.js';
import { callAt, nodeOf, PropertyBroken } from '../../../../sim/world/state.js';
import { RecordedLoad, type Recording } from '../../comparison/recorded-load.js';
import type { Target } from '../../comparison/settings.js';
import { describeAttempt, keepCookies } from './answers.js';
import { bodyOf, drawRequests, type Prepared, type RequestSource } from './requests.js';
import type { Order, Result } from './sender.js';

type Named = readonly [name: string, source: RequestSource];

export interface DriverSettings extends Readonly<Record<'setup' | 'requests' | 'final', readonly Named[]>> {
  readonly node: number;
  readonly targets: readonly Target[];
  readonly paceMs: number;
  readonly retries: number;
  readonly timeoutMs: number;
  /** The recorded requests, if the user gave no `requests`. The single entry of `requests` then stands for them. */
  readonly recorded: Recording | undefined;
}

/**
 * A client's coroutine. It yields an order to wait for its result, a number of microseconds to sleep, or a client to wait until
 * that client's open requests change.
 */
type Script<Value = void> = Generator<Order | number | Client, Value, Result>;

interface Client {
  readonly number: number;
  readonly cookies: Map<string, string>;
  /** The number of `setup` requests that have been answered. */
  setUp: number;
  /** For each tab (a client's concurrent line of requests, as in a browser), the callback that waits for the result of its attempt. */
  readonly open: Map<number, (result: Result) => void>;
  readonly sleepers: (() => void)[];
  /** Whether this client has had two requests open at once. */
  hasOverlapped: boolean;
}

/** One operation of a client. Its random choices are independent of all other operations. */
interface Turn {
  readonly client: Client;
  /** The tab, counted from 1. Only the first tab runs `setup`, and sends lists of requests. */
  readonly tab: number;
  readonly isInBurst: boolean;
  /** After the faults, a rate limit must end too. So an unexpected 429 is no answer. */
  readonly awaitsLimit?: boolean;
  readonly target: Target;
  readonly random: () => number;
  readonly unique: () => string;
}

/** Most operations start only at this many fixed moments per `paceMs`, so that those of several clients overlap in the service. */
const BEATS_PER_PACE = 4;
const MAX_PAUSE_PACES = 32;
/** The pause between polls is the pace or the elapsed time, whichever is longer, divided by this. */
const POLL_PART = 8;
const OVERLAP_HINT =
  'had several open requests. If the property assumes one at a time, give httpClients `overlap: false`.';
const RATE_LIMIT_HINT =
  'This run has bursts or second tabs, which send more than ordinary clients. To leave them out, give httpClients `overlap: false`.';
const STILL_LIMITED =
  'If the limit may last that long, give the request `status: [200, 429]`, or raise `finishWithinMs`.';
const TOO_MANY_REQUESTS = 429;

export class Driver implements RunningClients {
  readonly #clients = new Map<number, Client>();
  readonly #successes = new Map<string, HttpExchange[]>();
  /** The operations of all clients. The entry of a request that never got a connection is undefined. */
  readonly #history: (Omit<Operation<unknown, unknown>, 'id'> | undefined)[] = [];
  #unanswered: ReturnType<RunningClients['waitsFor']>;
  #isDone = false;
  #endedAttempts = 0;
  readonly #recorded: RecordedLoad | undefined;

  constructor(
    readonly settings: DriverSettings,
    readonly world: HostWorld,
    readonly scenario: Scenario,
    readonly listener: ClientsListener,
  ) {
    for (const [name] of [...settings.setup, ...settings.requests, ...settings.final])
      this.#successes.set(name, []);
    const { recorded } = settings;
    const seed = scenario.workload.seed ?? scenario.seed;
    this.#recorded = recorded && new RecordedLoad(recorded, seed, world, (each) => listener.report(each));
  }

  /**
   * Runs the operations of the scenario. Afterwards each server must answer each kind of request once more, and then the final
   * requests are sent.
   */
  work(): this {
    const { world, scenario } = this;
    const { requests, final, paceMs } = this.settings;
    const pauseMs = (tries: number): number => Math.min(2 ** (tries - 1), MAX_PAUSE_PACES) * paceMs;
    let open = scenario.workload.clients + 1;
    const finish = (): void => {
      if ((open -= 1) === 0)
        this.#run(this.#untilAnswered([...requests, ...final], pauseMs, true), () => (this.#isDone = true));
    };
    callAt(world, scenario.calm.atMs * 1_000, finish);
    scheduleOperations(world, scenario.workload, finish, (client, number, done) =>
      this.#run(this.#operate(this.#turn(client, number)), done),
    );
    return this;
  }

  poll(): this {
    const { world } = this;
    const { requests, paceMs } = this.settings;
    const pauseMs = (): number => Math.ceil(Math.max(paceMs, world.nowUs / 1_000) / POLL_PART);
    callAt(world, 0, () => this.#run(this.#untilAnswered(requests, pauseMs), () => (this.#isDone = true)));
    return this;
  }

  hear(probe: unknown): void {
    if (this.#recorded?.hear(probe) === true) return;
    const result = probe as Result;
    const { client, tab = 1 } = result;
    callAt(this.world, 0, () => {
      const own = this.#client(client);
      const resume = own.open.get(tab);
      own.open.delete(tab);
      this.#wake(own);
      resume?.(result);
    });
  }

  isDone(): boolean {
    return this.#isDone;
  }

  waitsFor(): ReturnType<RunningClients['waitsFor']> {
    return this.#isDone ? undefined : this.#unanswered;
  }

  history(): readonly Operation<unknown, unknown>[] {
    return this.#history.filter((each) => each !== undefined).map((each, id) => ({ id, ...each }));
  }

  *#operate(turn: Turn): Script {
    const { paceMs, requests } = this.settings;
    const beatUs = (paceMs * 1_000) / BEATS_PER_PACE;
    if (turn.random() % 3 > 0 && !turn.isInBurst) {
      if (turn.tab === 1) yield beatUs - (this.world.nowUs % beatUs);
      else yield* this.#awaitFirstTab(turn.client);
    }
    if (this.#recorded !== undefined) return yield* this.#replay(turn, this.#recorded);
    const left = [...requests];
    if (!(yield* this.#setUp(turn))) return;
    while (left.length > 0) {
      const drawn = left
        .splice(turn.random() % left.length, 1)
        .flatMap((named) => this.#draw(turn, named) ?? []);
      // Only the client's first tab sends lists of requests, because a list may depend on its order, such as a logout and a new
      // login.
      if (drawn.length === 1 || (drawn.length > 1 && turn.tab === 1))
        return void (yield* this.#sendAll(turn, drawn));
    }
  }

  *#replay(turn: Turn, recorded: RecordedLoad): Script {
    if (!recorded.hasAnswered) yield* this.#send(turn, recorded.check());
    if (recorded.hasAnswered && !recorded.isLoaded()) yield (this.settings.paceMs * 1_000) / BEATS_PER_PACE;
    if (recorded.hasAnswered && recorded.isLoaded() && (yield* this.#setUp(turn)))
      yield* this.#send(turn, recorded.next(turn.client.number));
  }

  /** Wait for at most one pace. */
  *#awaitFirstTab(client: Client): Script {
    const untilUs = this.world.nowUs + this.settings.paceMs * 1_000;
    callAt(this.world, untilUs, () => this.#wake(client));
    while (!client.open.has(1) && this.world.nowUs < untilUs) yield client;
  }

  /** Sends each of the requests to each server, until it is answered. */
  *#untilAnswered(all: readonly Named[], pauseMs: (tries: number) => number, awaitsLimit = false): Script {
    const { targets, setup, paceMs } = this.settings;
    while (this.listener.isDeploying()) yield paceMs * 1_000;
    const first = this.#turn(1, 0);
    const others = [...this.#clients.values()]
      .filter(({ number, setUp }) => number > 1 && setUp >= setup.length)
      .sort((a, b) => a.number - b.number)
      .map(({ number }) => this.#turn(number, 0));
    for (const named of all)
      for (const target of targets) {
        const turn = { ...first, target, awaitsLimit };
        const turns = [turn, ...others.map((other) => ({ ...other, target, awaitsLimit }))];
        for (let tries = 1; ; tries += 1) {
          if ((yield* this.#setUp(turn)) && (yield* this.#sendAsAnyClient(turns, named))) break;
          yield pauseMs(tries) * 1_000;
        }
      }
  }

  /**
   * Sends the request as the first client that can build it. It may need an earlier answer, such as a token, that only some
   * clients have.
   */
  *#sendAsAnyClient(turns: readonly Turn[], named: Named): Script<boolean> {
    if (this.#recorded !== undefined && this.settings.requests.includes(named))
      return yield* this.#send(turns[0] as Turn, this.#recorded.check());
    for (const turn of turns) {
      const drawn = this.#draw(turn, named);
      if (drawn !== undefined) return yield* this.#sendAll(turn, drawn);
    }
    if (this.settings.final.includes(named)) this.listener.skipped(named[0]);
    return true;
  }

  *#setUp(turn: Turn): Script<boolean> {
    const { client, tab } = turn;
    if (tab > 1) return client.setUp >= this.settings.setup.length;
    // Setup has its own random stream, so an operation's later draws do not depend on whether it ran the setup.
    const own = { ...turn, random: this.#random(`setup ${turn.random()}`) };
    for (const named of this.settings.setup.slice(client.setUp)) {
      if (!(yield* this.#sendAll(own, this.#draw(own, named) ?? []))) return false;
      client.setUp += 1;
    }
    return true;
  }

  *#sendAll(turn: Turn, all: readonly Prepared[]): Script<boolean> {
    for (const [place, prepared] of all.entries()) {
      if (place > 0) yield* this.#letOtherTabsEnd(turn);
      if (!(yield* this.#send(turn, prepared))) return false;
    }
    return true;
  }

  /**
   * In half of all cases, waits for the open requests of the client's other tabs. The next request of a list then sees the
   * effects of a slow request.
   */
  *#letOtherTabsEnd({ client, random }: Turn): Script {
    const { open } = client;
    const others = [...open];
    if (others.length === 0 || random() % 2 === 0) return;
    while (others.some(([tab, resume]) => open.get(tab) === resume)) yield client;
  }

  /** Returns whether the request was answered. */
  *#send(
    { client, tab, target, awaitsLimit }: Turn,
    { request, key, expected, wire, hear, recorded }: Prepared,
  ): Script<boolean> {
    const { retries, timeoutMs, paceMs } = this.settings;
    const { name } = request;
    const invokedAt = this.world.nowUs;
    const open = {
      client: `client ${client.number}${tab === 1 ? '' : ` (tab ${tab})`}`,
      key,
      input: request,
      invokedAt,
      answeredAt: undefined,
      output: undefined,
    };
    const place = this.#history.push(open) - 1;
    const cookie = [...client.cookies.values()].join('; ');
    const order: Order = {
      ...wire,
      client: client.number,
      ...(tab > 1 && { tab }),
      origin: target.origin,
      path: (hear === undefined ? target.prefix : '') + wire.path,
      headers: { ...(cookie !== '' && { cookie }), ...wire.headers },
      timeoutMs,
    };
    let result: Result;
    let [attempts, wasConnected, isAnswered] = [0, false, false];
    for (;;) {
      const sentAtMs = this.world.nowUs / 1_000;
      const endedBefore = this.#endedAttempts;
      const got = (result = yield order);
      const hasMetAnother =
        this.#endedAttempts > endedBefore || [...this.#clients.values()].some((each) => each.open.size > 0);
      this.#endedAttempts += 1;
      const { status, error } = got;
      const isSuccess = status !== undefined && (expected?.includes(status) ?? isSuccessful(status));
      attempts += 1;
      wasConnected ||= got.wasConnected;
      isAnswered = isSuccess || (status ?? 500) < 500;
      const isLast = isAnswered || attempts > retries;
      this.listener.attempted({
        name,
        method: wire.method,
        node: target.node,
        sentAtMs,
        status,
        error,
        isSuccess,
        isAnswered,
        isLast,
        hasMetAnother,
        recorded: recorded && { route: recorded.route, isKnown: recorded.isKnown(status) },
        describe: () => describeAttempt(order, got),
      });
      if (isLast) break;
      yield (paceMs * 1_000) / BEATS_PER_PACE;
    }
    const { status, error, headers = {} } = result;
    const { nowUs } = this.world;
    const body = bodyOf(result);
    hear?.(result);
    if (isAnswered) this.#history[place] = { ...open, answeredAt: nowUs, output: { status, body } };
    else this.#unanswered = { node: target.node, text: describeAttempt(order, result) };
    if (!wasConnected) this.#history[place] = undefined;
    keepCookies(client.cookies, headers['set-cookie'] ?? []);
    const exchange: HttpExchange = {
      name,
      client: client.number,
      request,
      ok: status !== undefined && (expected?.includes(status) ?? status < 400),
      status,
      headers: Object.fromEntries(
        Object.entries(headers).map(([header, value]) => [header, [value].flat().join(', ')]),
      ),
      body,
      error,
      attempts,
      sentAtMs: invokedAt / 1_000,
      atMs: nowUs / 1_000,
    };
    if (exchange.ok) this.#successes.get(name)?.push(exchange);
    this.#report(client, exchange);
    if (awaitsLimit !== true || status !== TOO_MANY_REQUESTS || exchange.ok) return isAnswered;
    this.#unanswered = { node: target.node, text: `${describeAttempt(order, result)}\n${STILL_LIMITED}` };
    return false;
  }

  #report(client: Client, exchange: HttpExchange): void {
    try {
      this.listener.exchanged(exchange);
    } catch (error) {
      if (!(error instanceof PropertyBroken)) throw error;
      // A rate limit may count by address, so the tabs of one client can get another client refused.
      const isLimited = exchange.status === TOO_MANY_REQUESTS && this.scenario.workload.logins !== undefined;
      if (!client.hasOverlapped && !isLimited) throw error;
      const hint = client.hasOverlapped ? `Client ${client.number} ${OVERLAP_HINT}` : RATE_LIMIT_HINT;
      throw new PropertyBroken(error.property, `${error.message}\n${hint}`);
    }
  }

  #draw({ client, random, unique }: Turn, [name, source]: Named): readonly Prepared[] | undefined {
    const circumstances = { client: client.number, unique: unique(), random, successes: this.#successes };
    return callAuthored(`the request "${name}"`, () => drawRequests(name, source, circumstances));
  }

  /** @param number the client's number in the workload, where each tab counts as a client. */
  #turn(number: number, operation: number): Turn {
    const { targets } = this.settings;
    const { workload } = this.scenario;
    const { logins = Infinity } = workload;
    const random = this.#random(`${number}:${operation}`);
    let calls = 0;
    return {
      client: this.#client(((number - 1) % logins) + 1),
      tab: Math.floor((number - 1) / logins) + 1,
      isInBurst: isInBursts(workload, number),
      target: targets[random() % targets.length] as Target,
      random,
      unique: () => `c${number}-${operation}${(calls += 1) === 1 ? '' : `-${calls}`}`,
    };
  }

  #random(identity: string): () => number {
    const stream = streamOf(this.scenario.workload.seed ?? this.scenario.seed, 'request', identity);
    let draws = 0;
    return () => draw(stream, (draws += 1));
  }

  #client(number: number): Client {
    const client = this.#clients.get(number) ?? {
      number,
      cookies: new Map(),
      setUp: 0,
      open: new Map(),
      sleepers: [],
      hasOverlapped: false,
    };
    this.#clients.set(number, client);
    return client;
  }

  #wake({ sleepers }: Client): void {
    for (const resume of sleepers.splice(0)) callAt(this.world, 0, resume);
  }

  #run(script: Script, done: () => void): void {
    const { world } = this;
    const resume = (...result: [] | [Result]): void => {
      const next = script.next(...result);
      if (next.done === true) return done();
      if (typeof next.value === 'number') return callAt(world, world.nowUs + next.value, resume);
      if ('sleepers' in next.value) return void next.value.sleepers.push(resume);
      const client = this.#client(next.value.client);
      // Each attempt gets its own closure, whose identity distinguishes it from the next attempt.
      client.open.set(next.value.tab ?? 1, (result) => resume(result));
      client.hasOverlapped ||= client.open.size > 1;
      this.#wake(client);
      const request = { type: 'SendRequest', order: next.value } as const;
      receiveRequest(world, nodeOf(world, this.settings.node), request, () => undefined);
    };
    resume();
  }
}
