/**
 * The service of a run, as the comparison drives it: it sends requests, waits until the work is over, and ends processes.
 *
 * Outcomes are comparable only if no trial reaches into the next. So `restore` first waits until every process that has exited is back
 * and idle, and it ends abandoned transactions. A client has one request at a time, because answers and statements name only the client.
 */

import type { Outcome } from '../../../sim/tester/comparison/outcome.js';
import { assert } from '../../../core/machine/assert.js';
import { QUICK_JOB_MS } from '../../../sim/tester/comparison/plan.js';
import type { HostWorld } from '../../../sim/tester/processes/clients.js';
import { brokenBy, THROWS } from '../../../sim/tester/processes/host-failure.js';
import { processEndOf } from '../../../sim/tester/processes/process-end.js';
import type { HostRequest, HostStep, Notice } from '../../../sim/tester/processes/protocol.js';
import type { IdleWork } from '../../../sim/scenario/comparison.js';
import { oneLine } from '../../../sim/story/rows.js';
import { pauseNode, receiveRequest } from '../../../sim/world/turns.js';
import { callAt, nodeOf } from '../../../sim/world/state.js';
import type { Order, Result } from '../programs/http/sender.js';
import { Questions, StateError } from './questions.js';
import { withoutIds } from './routes.js';
import { sleep, waitFor, type Script } from './script.js';
import type { ComparisonOptions, Hosts, Target } from './settings.js';
import type { Ready } from './steps.js';
import { Stores, type State } from './stores.js';
import type { Ids } from './table-sql.js';
import { Traffic, type Pending } from './traffic.js';

/** The idle time before the first request, in which the service's background work is observed. */
const IDLE_MS = 11_000;
/**
 * The service counts as idle after it has sent no statement for `least` ms. If it has a quick periodic job, the pause must last
 * that period plus `margin`.
 */
const PAUSE_MS = { least: 1_200, margin: 200 };
/** Replicas that start together would run their jobs at the same moments, and so race in the serial trials too. */
const APART_MS = 137;
/** A transaction counts as abandoned when its session has been idle for this time. */
const ABANDONED_MS = 1_000;
const MAX_PAUSES = 10;
const START = { pollMs: 100, mostMs: 360_000, attempts: 20 };
const MIN_TIMEOUT_MS = 10_000;
const MAX_EXCEPTION_CHARS = 120;

export class Service {
  readonly questions: Questions;
  readonly stores: Stores;
  readonly traffic: Traffic;
  /** The number of times that a process has exited in this run. */
  ends = 0;
  /** When the last one did. */
  endedUs = 0;
  /** The tables that background jobs use while the service is idle. */
  polled: readonly string[] = [];
  /** The pause after which the quick jobs have had their turns. */
  idleMs: number = PAUSE_MS.least;
  /**
   * Set while the service runs code that no recorded request reaches, such as another route or an hourly job. A call that is not
   * simulated then only ends its process.
   */
  isExploring = false;
  /** The period of a slow job that takes part in the present trial. */
  periodMs = 0;
  /** The last uncaught exception. */
  exception: string | undefined;
  crash: Outcome['crash'];
  /** The first outside call of the present trial that the recording has no answer for. */
  unrecorded: string | undefined;
  /** The last request of each client. */
  readonly #pending = new Map<number, Pending>();
  /** The value of `ends` when the service was last seen up and idle. While the two differ, a process may be starting. */
  #endsAtStart = -1;
  /** The condition of the wait that is under way. */
  #check: (() => void) | undefined;

  constructor(
    readonly world: HostWorld,
    readonly hosts: Hosts,
    readonly options: ComparisonOptions,
  ) {
    this.questions = new Questions(world);
    this.stores = new Stores(this.questions, hosts, options);
    this.traffic = new Traffic(
      hosts,
      (client) => this.#pending.get(client),
      (node, words) => this.stores.hearCommand(node, words),
    );
  }

  get pauseMs(): number {
    return Math.max(this.idleMs, this.periodMs + PAUSE_MS.margin);
  }

  get timeoutMs(): number {
    return Math.max(MIN_TIMEOUT_MS, this.options.timeoutMs);
  }

  /** @throws PropertyBroken for a call that the simulator does not support. */
  see(node: number, step: HostStep): void {
    const { nowUs } = this.world;
    this.traffic.see(node, step, nowUs);
    for (const notice of step.state.notices) this.#handleNotice(node, step.state.name, notice);
    for (const probe of node === this.hosts.clients || this.hosts.postgres.includes(node)
      ? (step.probes ?? [])
      : []) {
      if (this.questions.hear(probe)) continue;
      const result = probe as Result;
      Object.assign(this.#pending.get(result.client) ?? {}, { result, answeredUs: nowUs });
    }
    this.#check?.();
  }

  /** Waits until the service has started, and then records the statements that it sends while idle, which are its polls. `idle` has those of a longer watch, and takes precedence. */
  *open(idle?: IdleWork): Script {
    const { traffic, stores } = this;
    traffic.polls.adopt(idle?.statements ?? []);
    yield* this.awaitStart();
    traffic.isLearning = true;
    yield* sleep(this.world, IDLE_MS);
    traffic.isLearning = false;
    traffic.polls.adopt(idle?.statements ?? []);
    const polls = [...traffic.polls.all.values()];
    const periods = polls.map(({ periodUs }) => periodUs / 1_000).filter((ms) => ms <= QUICK_JOB_MS);
    this.idleMs = Math.max(PAUSE_MS.least, ...periods.map((ms) => ms + PAUSE_MS.margin));
    yield* this.restart(1);
    yield* stores.open([...traffic.polls.queues]);
    this.polled = idle?.tables ?? [
      ...new Set(polls.flatMap(({ server, sent }) => stores.tablesOf(server, sent).tables)),
    ];
  }

  /** Sets Postgres and Valkey to the state. @throws StateError */
  *restore(state: State, ids: Ids): Script {
    yield* this.awaitStart();
    // Restart after an abandoned transaction: its locks would block the trial, and a later trial would get its connection.
    if (this.traffic.hasOpenTransaction(this.world.nowUs - ABANDONED_MS * 1_000)) yield* this.restart();
    yield* this.stores.restore(state, ids);
  }

  /** Lets the time pass at no cost, with all hosts paused. Each timer that is due by then fires once. */
  *skip(ms: number): Script {
    const { world } = this;
    this.isExploring = true;
    for (const { id } of world.nodes) pauseNode(world, id, world.nowUs + ms * 1_000);
    yield* sleep(world, ms);
  }

  /**
   * Waits until the service accepts connections and is idle. Returns at once if no process has exited since the last call.
   * @throws StateError if the service does not start.
   */
  *awaitStart(): Script {
    const [untilUs, ends] = [this.world.nowUs + START.mostMs * 1_000, this.ends];
    const isHopeless = (): boolean => this.world.nowUs >= untilUs || this.ends - ends > START.attempts;
    while (this.#endsAtStart !== this.ends) {
      const seen = this.ends;
      for (const target of this.options.targets)
        for (let waitMs = START.pollMs; isHopeless() || !(yield* this.#listens(target)); waitMs *= 1.2) {
          if (isHopeless())
            throw new StateError(`the service at ${target.origin} does not start, or keeps exiting`);
          yield* sleep(this.world, waitMs);
        }
      yield* this.settle();
      this.#endsAtStart = seen;
    }
  }

  /**
   * @param client the number of the client, from 1. If the service has several instances (`targets`), clients 1 and 2 send to
   * different ones.
   */
  send({ wire, drawn }: Ready, client: number, label?: string): Pending {
    const { targets } = this.options;
    const { origin, prefix } = targets[(client - 1) % targets.length] as Target;
    const path = (drawn === undefined ? '' : prefix) + wire.path;
    const order: Order = {
      ...wire,
      client,
      origin,
      path,
      timeoutMs: this.timeoutMs,
      ...(label !== undefined && { label }),
    };
    const last = this.#pending.get(client);
    assert(
      last === undefined || last.result !== undefined,
      () => `client ${client} sends ${path} before its last request has an answer`,
    );
    const pending = { sentUs: this.world.nowUs };
    this.#pending.set(client, pending);
    this.tell(this.hosts.clients, { type: 'SendRequest', order });
    return pending;
  }

  *answer(pending: Pending): Script<Result> {
    yield* this.until(() => pending.result !== undefined, Infinity);
    return pending.result as Result;
  }

  /** Waits until `isMet` returns true, for at most `mostMs`. The condition is checked after each step of a host. */
  *until(isMet: () => boolean, mostMs: number): Script {
    if (isMet()) return;
    yield* waitFor<void>((resume) => {
      const finish = (): void => {
        if (this.#check !== check) return;
        this.#check = undefined;
        resume();
      };
      const check = (): void => (isMet() ? finish() : undefined);
      this.#check = check;
      if (mostMs < Infinity) callAt(this.world, this.world.nowUs + Math.ceil(mostMs * 1_000), finish);
    });
  }

  /** Waits until the service has sent no statement for `pauseMs`, but at most `MAX_PAUSES` times that long. */
  *settle(pauseMs: number = this.pauseMs): Script {
    const { world, traffic } = this;
    const [fromUs, pauseUs] = [world.nowUs, Math.ceil(pauseMs * 1_000)];
    const endUs = (): number =>
      Math.min(fromUs + MAX_PAUSES * pauseUs, Math.max(fromUs, traffic.activeUs) + pauseUs);
    while (world.nowUs < endUs()) yield* waitFor<void>((resume) => callAt(world, endUs(), resume));
  }

  /** Kills the main process of a host with SIGKILL. The host's supervisor starts it again at once. */
  kill(node: number): void {
    for (const type of ['FaultBegins', 'FaultEnds'] as const)
      this.tell(node, { type, fault: { type: 'Signal', signal: 'SIGKILL' } });
  }

  /** Restarts the servers and workers one after another, except for the first `kept` ones. */
  *restart(kept = 0): Script {
    const nodes = new Set([...this.options.targets.map(({ node }) => node), ...this.traffic.programs]);
    for (const node of [...nodes].slice(kept)) {
      this.kill(node);
      yield* sleep(this.world, APART_MS);
    }
    yield* this.awaitStart();
  }

  /** Sends a control request to a host. Without `afterMs`, the host gets it before any network message that is sent now. */
  tell(node: number, request: HostRequest, afterMs = 0): void {
    const { world } = this;
    callAt(world, world.nowUs + afterMs * 1_000, () =>
      receiveRequest(world, nodeOf(world, node), request, () => undefined),
    );
  }

  *#listens({ origin }: Target): Script<boolean> {
    const { hostname, port, protocol } = new URL(origin);
    try {
      yield* this.questions.ask(this.hosts.clients, {
        host: hostname,
        port: Number(port || (protocol === 'https:' ? 443 : 80)),
        commands: [],
      });
      return true;
    } catch (error) {
      if (error instanceof StateError) return false;
      throw error;
    }
  }

  /**
   * Handles a notice of a host. After an uncaught exception the process is restarted, so that the other trials can go on, and the
   * outcome of the trial has the crash. The sweep's seeds report the broken properties of Postgres hosts.
   */
  #handleNotice(node: number, host: string, notice: Notice): void {
    this.stores.hearNotice(host, notice);
    if (notice.type === 'Warning' && notice.unrecorded !== undefined)
      this.unrecorded ??= `${host} ${withoutIds(notice.unrecorded)}`;
    if (notice.type === 'Ended') {
      this.ends += 1;
      this.endedUs = this.world.nowUs;
    }
    // An error handler of the service may exit with code 0. The supervisor does not restart after that code, so the restart is
    // requested here.
    if (
      notice.type === 'Ended' &&
      processEndOf(notice.how) === 'success' &&
      this.options.targets.some((target) => target.node === node)
    )
      this.tell(node, { type: 'Restart' }, START.pollMs);
    if (notice.type !== 'Failed') return;
    if (notice.property === THROWS) {
      const { place = host, message } = brokenBy(host, notice);
      this.crash = { place, detail: message };
    }
    if (notice.property === THROWS || (this.isExploring && !this.hosts.postgres.includes(node))) {
      this.exception = oneLine(notice.detail.split('\n', 1).join(), MAX_EXCEPTION_CHARS);
      this.tell(node, { type: 'Restart' }, START.pollMs);
    } else if (!this.hosts.postgres.includes(node) || notice.property === 'every call is simulated')
      throw brokenBy(host, notice);
  }
}
