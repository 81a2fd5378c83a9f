/** A simulated host on which a real database runs: its network, its disk, and the supervisor that starts the server again. */

import { mixNumber } from '../../../core/data/digest.js';
import type { Boot, Clocks } from '../../../core/machine/machine.js';
import { monotonicMs, nodeId } from '../../../core/machine/units.js';
import type {
  HostFaultOf,
  HostOutput,
  HostRequest,
  HostStep,
  Inspected,
  Notice,
  ServerAnswer,
  StoryNotice,
} from '../../../sim/tester/processes/protocol.js';
import { TRACE_FORMAT } from '../../../sim/trace/record.js';
import { PropertyBroken } from '../../../sim/world/state.js';
import { Alarms, type Alarm } from '../programs/kernel/alarms.js';
import { createRandom, ERRORS } from '../programs/kernel/basics.js';
import type { Connection } from '../programs/kernel/connection.js';
import { Network } from '../programs/kernel/network.js';
import { ownFault } from '../programs/own-fault.js';
import type { LiveHost } from '../programs/run/engine.js';
import type { HostTurn } from '../programs/run/host.js';
import type { Database, Observer } from './database.js';
import { Disk } from './disk.js';
import { stateAfter, type Server } from './real/server.js';
import { encode, type ServerRecord } from './records.js';
import { MAIN, MAX_LINKS, Scheduler, type ServerProcess, type Surroundings } from './scheduler.js';
import { Session, SessionFaults, type SessionHost } from './session.js';

export interface DatabaseSettings {
  readonly node: number;
  readonly names: readonly string[];
  readonly database: Database;
  /** Returns the real server. A replay never calls this. */
  readonly server: () => Server;
  readonly traceFormat?: number | undefined;
  readonly isForStory?: boolean;
}

/** How long each restart takes in simulated time. The delay also limits how many slow, real starts a storm of crashes can cause. */
const RESTART_MS = 500;

export class DatabaseHost implements LiveHost, Surroundings, SessionHost {
  readonly alarms = new Alarms();
  readonly faults = new SessionFaults();
  readonly sessions = new Set<Session>();
  now: Clocks;
  readonly #settings: DatabaseSettings;
  readonly #entropy: number;
  readonly #network: Network;
  readonly #disk: Disk;
  #life: { readonly scheduler: Scheduler; readonly observer: Observer } | undefined;
  /** While above 0, a fault keeps the supervisor from starting the server. */
  #kills = 0;
  #clients = 0;
  #draws = { atMs: NaN, next: createRandom(0) };
  #timerAt = Infinity;
  #effects: HostOutput[] = [];
  #notices: Notice[] = [];
  readonly #faultEffects: string[] = [];
  readonly #probes: Inspected[] = [];
  #answers: ServerAnswer[] = [];
  #recorded: readonly ServerAnswer[] | undefined;
  readonly #startAlarm: Alarm = { at: undefined, fire: () => this.#start() };

  constructor(settings: DatabaseSettings, boot: Boot<string>) {
    this.#settings = settings;
    this.#entropy = boot.entropy;
    this.now = boot.now;
    this.#network = new Network(this, settings.node, settings.names, (to, segment) =>
      this.#effects.push({ type: 'Send', to: nodeId(to), messages: [segment] }),
    );
    this.#disk = new Disk(boot.stored, settings.database.lagMs, (effect) => this.#effects.push(effect));
    this.alarms.set(this.#startAlarm, boot.now.monotonic + (this.#disk.wasUsed ? RESTART_MS : 0));
  }

  /** A draw depends only on the time and on the draws of the same millisecond, so that the shrinker can remove earlier events. */
  readonly random = (): number => {
    const { monotonic } = this.now;
    if (this.#draws.atMs !== monotonic)
      this.#draws = { atMs: monotonic, next: createRandom(mixNumber(this.#entropy, monotonic)) };
    return this.#draws.next();
  };

  get isReading(): boolean {
    return this.#network.slowReaders === 0;
  }

  turn({ now, events, splitsWrites, answers }: HostTurn): HostStep {
    this.now = now;
    this.#recorded = answers;
    this.#network.splitsWrites = splitsWrites;
    for (const event of events) {
      if (event.type === 'TimerFired') this.#timerAt = Infinity;
      else if (event.type === 'MessageReceived') this.#network.receive(event.from, event.message);
      else if (event.type === 'RequestReceived') this.#applyFault(event.request);
      else if (event.type === 'WriteCompleted') this.#disk.completed(event.write);
      else if (event.type === 'WriteFailed')
        this.#disk.failed(ERRORS[event.reason === 'FullDisk' ? 'ENOSPC' : 'EIO'][0]);
    }
    // The host's first step has no events. Do not run the server then, because a trace has no recorded answers for that step.
    if (events.length > 0) {
      for (let alarm; (alarm = this.alarms.takeDue(now.monotonic)) !== undefined;) alarm.fire();
      for (const session of this.sessions) session.read();
      this.#life?.scheduler.run();
    }
    this.#network.flush();
    return this.#finishTurn();
  }

  /** The real processes are kept for the next run. */
  dispose(): void {
    this.#life = undefined;
  }

  step(
    from: string,
    id: number,
    input: readonly ServerRecord[],
    amend: (record: ServerRecord) => ServerRecord,
  ): ServerAnswer {
    const answer =
      this.#recorded === undefined
        ? amended(this.#settings.server().step(from, id, input), amend)
        : this.#recordedAnswer(stateAfter(from, id, encode(input).toString('latin1')));
    this.#answers.push(answer);
    this.#disk.state = answer.state;
    return answer;
  }

  sync(state: string, done: (error: number) => void): void {
    this.#disk.sync(state, this.now.monotonic, done);
  }

  listens(): void {
    const { port } = this.#settings.database;
    this.#network.listeners.add({
      address: '0.0.0.0',
      port,
      accept: (connection) => this.#accept(connection),
    });
  }

  refuses(what: string): void {
    const detail = `the database tried to ${what}, which is not simulated. It cannot connect, look up a name, start a program or write outside its folder. Leave that statement or setting out of the test`;
    this.#notices.push({ type: 'Failed', property: 'every call is simulated', detail });
  }

  explain(notice: StoryNotice): void {
    if (this.#settings.isForStory === true) this.#notices.push(notice);
  }

  stepped(process: ServerProcess, hasSynced: boolean): void {
    this.#life?.observer.stepped?.(process, hasSynced);
  }

  exited(log: string): void {
    this.#life?.observer.exited?.(log);
    if (this.#kills === 0) for (const text of log.split('\n')) this.#notices.push({ type: 'Log', text });
    this.#end(this.#kills === 0 ? 'exit code 1' : 'exit code 0');
  }

  #recordedAnswer(state: string): ServerAnswer {
    const answer = this.#recorded?.[this.#answers.length];
    if (answer?.state === state) return answer;
    throw new PropertyBroken(
      'the trace has every answer',
      'the database gets another input than in the trace, so its options or Wavetank have changed',
    );
  }

  #accept(connection: Connection): void {
    const life = this.#life;
    if (life === undefined || life.scheduler.linkCount >= MAX_LINKS) return connection.reset();
    const name = `${this.#settings.names[connection.ends.peer - 1]}#${(this.#clients += 1)}`;
    this.explain({ type: 'Accepted', connection: connection.ends.id, name });
    this.sessions.add(new Session(this, connection, name, life.scheduler, life.observer));
  }

  #applyFault(request: HostRequest): void {
    if (request.type === 'SendRequest' || request.type === 'Restart')
      ownFault(`A ${request.type} has reached the host of a database`);
    if (request.type === 'LastLook') return this.#life?.observer.lookLast?.();
    if (request.type === 'Steer') return this.#network.steer(request);
    if (request.type === 'Inspect') return this.#inspect(request);
    const { fault } = request;
    const isOver = request.type === 'FaultEnds';
    switch (fault.type) {
      case 'SessionFault':
        return isOver ? this.faults.end(fault) : this.faults.begin(fault);
      case 'SlowReader':
      case 'BreakConnection':
        return this.#network.applyFault(fault, isOver);
      case 'Signal':
      case 'Failover':
        return this.#stop(fault, isOver);
      // These faults act on the disk's syncs, which the simulator carries out outside this host.
      case 'FullDisk':
      case 'SlowDisk':
        return;
      case 'Deploy':
      case 'KillAtFileChange':
      case 'KillChild':
      case 'FailLookups':
      case 'ServiceFault':
        ownFault(`A ${fault.type} has reached the host of a database`);
    }
  }

  #inspect({ question, inspection }: Extract<HostRequest, { readonly type: 'Inspect' }>): void {
    const done = (answer: Omit<Inspected, 'question'>): void =>
      void this.#probes.push({ question, ...answer });
    const observer = this.#life?.observer;
    if (observer?.inspect !== undefined && 'sql' in inspection) observer.inspect(inspection.sql, done);
    else done({ results: [], error: 'the server is down' });
  }

  /** Begins or ends a fault that stops the server. The end may come after a power cut, when the host no longer knows of the start. */
  #stop(fault: HostFaultOf<'Signal' | 'Failover'>, isOver: boolean): void {
    if (isOver && this.#kills === 0) return;
    this.#kills += isOver ? -1 : 1;
    if (isOver) return this.#end('SIGKILL');
    if (this.#life !== undefined || fault.type === 'Failover') this.#faultEffects.push(fault.type);
    if (fault.type === 'Signal' && fault.signal === 'SIGTERM')
      this.#life?.scheduler.signal(MAIN, this.#settings.database.stopSignal);
    else this.#end('SIGKILL');
    if (fault.type === 'Failover') this.#disk.goBack(this.now.monotonic, fault.lostMs);
  }

  #start(): void {
    if (this.#life !== undefined || this.#kills > 0) return;
    const scheduler = new Scheduler(this, this.#disk.state);
    const notify = (notice: Notice): void => void this.#notices.push(notice);
    notify({ type: 'Started' });
    const { database, traceFormat = TRACE_FORMAT } = this.#settings;
    this.#life = {
      scheduler,
      observer: database.observe({
        kernel: this,
        scheduler,
        traceFormat,
        notify,
        explain: (notice) => this.explain(notice),
      }),
    };
  }

  #end(how: string): void {
    const life = this.#life;
    this.#life = undefined;
    if (life !== undefined) this.#notices.push({ type: 'Ended', how });
    life?.scheduler.kill();
    this.#network.listeners.clear();
    this.alarms.set(this.#startAlarm, this.now.monotonic + RESTART_MS);
  }

  #finishTurn(): HostStep {
    const [effects, notices, answers] = [this.#effects, this.#notices, this.#answers];
    [this.#effects, this.#notices, this.#answers] = [[], [], []];
    const at = this.alarms.next();
    if (at !== Infinity && at !== this.#timerAt)
      effects.push({ type: 'SetTimer', at: monotonicMs((this.#timerAt = at)) });
    const { node, names } = this.#settings;
    const status = this.#life === undefined ? 'ended' : 'running';
    const isStart = this.#recorded === undefined && notices.some(({ type }) => type === 'Started');
    return {
      state: { name: names[node - 1] ?? '', status, fact: '', notices },
      effects,
      ...(this.#probes.length > 0 && { probes: this.#probes.splice(0) }),
      felt: [this.#faultEffects, this.faults.faultEffects, this.#network.faults.faultEffects].flatMap(
        (each) => each.splice(0),
      ),
      database: {
        status: this.#life?.observer,
        answers,
        version: isStart ? this.#settings.server().launch.version : undefined,
      },
    };
  }
}

function amended(
  { state, output }: ServerAnswer,
  amend: (record: ServerRecord) => ServerRecord,
): ServerAnswer {
  return { state, output: output.map(amend) };
}
