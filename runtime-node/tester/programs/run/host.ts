/** A live host: its kernel, its main process with its children, and the supervisor that starts the main process again. */

import type { Boot, Clocks } from '../../../../core/machine/machine.js';
import { monotonicMs, nodeId, writeNumber } from '../../../../core/machine/units.js';
import type {
  HostFault,
  HostInput,
  HostOutput,
  HostStep,
  Notice,
  Segment,
  ServerAnswer,
  Trigger,
} from '../../../../sim/tester/processes/protocol.js';
import { unansweredIn } from '../http/unanswered.js';
import type { Code } from '../loader/code.js';
import { Alarms, type Alarm } from '../kernel/alarms.js';
import { createRandom } from '../kernel/basics.js';
import { FileSystem } from '../kernel/file-system.js';
import type { Inode } from '../kernel/files/inode.js';
import type { Change } from '../kernel/files/records.js';
import type { Forwards } from '../forwarding.js';
import { Network } from '../kernel/network.js';
import { withRealPaths } from '../loader/stacks.js';
import { deliverSignal } from '../node/builtins/signals.js';
import { ProcessTable, type Command } from '../node/children/table.js';
import { outside, Process, type Kernel, type Limits } from '../node/process.js';
import type { ServiceMessage } from '../outside/serving.js';
import { invariant, ownFault } from '../own-fault.js';
import { projectAt, type Project, type ProjectPlace } from '../project.js';
import { BusyTime } from './busy-time.js';
import { Causes } from '../kernel/causes.js';
import { Origins } from './origins.js';
import { startProgram, type StartSettings } from './start.js';

/** The settings of a host, as plain data. */
export interface HostSettings extends Limits, StartSettings {
  readonly seed: number;
  readonly node: number;
  readonly place: ProjectPlace;
  readonly names: readonly string[];
  /** Whether the supervisor uses exponential backoff for a process that keeps exiting. */
  readonly backsOff?: boolean;
  /**
   * Set when a failure's story is recorded: the host then reports the request behind each action of the program, and optionally
   * its source lines.
   */
  readonly tells?: 'requests' | 'requests and lines';
  /** Whether each step lists its writes to sockets with their causes. */
  readonly tellsCauses?: boolean;
  /** The time from the SIGTERM of a deployment to its SIGKILL. */
  readonly graceMs: number;
  readonly expose?: readonly number[];
  readonly forwards?: Forwards;
  /** The stand-ins for other programs, by their names. */
  readonly commands?: Readonly<Record<string, Command>>;
  readonly files: Readonly<Record<string, string | Uint8Array>>;
}

/** The input of one turn, as plain data. The first turn of a host has no events. */
export interface HostTurn {
  readonly now: Clocks;
  readonly events: readonly HostInput[];
  readonly splitsWrites: boolean;
  /** The recorded answers of the server, in the replay of a database. */
  readonly answers?: readonly ServerAnswer[];
}

/** The delay before the supervisor restarts a failed process. */
const RESTART_MS = 100;
/** The delay starts to double once `after` processes in a row have each lived less than `briefMs`. */
const BACKOFF = { after: 3, briefMs: 1_000, mostMs: 60_000 };
const NO_NOTICES: readonly Notice[] = [];

const isConnect = (event: HostInput): boolean =>
  event.type === 'MessageReceived' && event.message.type === 'Connect';

const isDeploy = (event: HostInput): boolean =>
  event.type === 'RequestReceived' &&
  event.request.type === 'FaultBegins' &&
  event.request.fault.type === 'Deploy';

export class Host implements Kernel {
  readonly name: string;
  readonly alarms = new Alarms();
  readonly network: Network;
  readonly files: FileSystem;
  readonly project: Project;
  readonly outside = outside;
  readonly random: () => number;
  readonly probes: unknown[] = [];
  now: Clocks;
  readonly #settings: HostSettings;
  readonly #code: Code;
  #process: Process | undefined;
  #origins: Origins | undefined;
  readonly #children: ProcessTable;
  /** While above 0, a fault keeps the supervisor from starting the process. */
  #kills = 0;
  #isFinished = false;
  /** True from the SIGTERM of a deployment to the next start. */
  #isDeploying = false;
  #briefLives = 0;
  #timerAt = Infinity;
  #effects: HostOutput[] = [];
  #notices: Notice[] = [];
  readonly #faultEffects: string[] = [];
  /**
   * A turn cannot wait for `fsyncSync`. So the process keeps running, but its later outputs and inputs are held back until the
   * write with this number is durable.
   */
  #barrier = 0;
  readonly #held: { readonly barrier: number; readonly release: () => void }[] = [];
  readonly #busy = new BusyTime();
  readonly #waiting: HostInput[] = [];
  readonly #restart: Alarm = { at: undefined, fire: () => this.#start() };
  readonly #grace: Alarm = { at: undefined, fire: () => this.#endGrace() };

  constructor(code: Code, settings: HostSettings, boot: Boot<string>) {
    this.#settings = settings;
    this.#code = code;
    this.name = settings.names[settings.node - 1] ?? '';
    this.project = projectAt(code, settings.place);
    if (code.tellsReads === true) this.project.reads ??= [];
    this.now = boot.now;
    this.random = createRandom(boot.entropy);
    this.network = new Network(this, settings.node, settings.names, (to, segment) => this.#send(to, segment));
    this.network.exposed = settings.expose ?? [];
    this.network.forwards = settings.forwards ?? {};
    if (settings.tellsCauses === true) this.network.causes = new Causes();
    this.files = new FileSystem(this, boot.stored, settings.files);
    this.#children = new ProcessTable(
      this,
      {
        commands: settings.commands ?? {},
        preload: settings.preload,
        startNode: (child, start) => startProgram(child, code, { ...settings, ...start }),
      },
      () => this.#process,
    );
    this.#start();
  }

  /** The caller runs all pending promise jobs at each `yield`. */
  *turn({ now, events, splitsWrites }: HostTurn): Generator<void, HostStep> {
    invariant(
      now.monotonic >= this.now.monotonic,
      () => `The monotonic clock of ${this.name} goes back from ${this.now.monotonic} to ${now.monotonic} ms`,
    );
    this.now = now;
    this.#busy.advance(now.monotonic);
    this.network.splitsWrites = splitsWrites;
    for (const event of events) {
      if (event.type === 'TimerFired') this.#timerAt = Infinity;
      else if (event.type === 'WriteCompleted') this.#synced(event.write);
      else if (event.type !== 'WriteFailed') this.#waiting.push(event);
      else if (this.#isBlocked())
        this.#effects.push({ type: 'Halt', reason: 'a synchronous fsync has failed' });
      else this.files.disk.failed(event.reason === 'FullDisk' ? 'ENOSPC' : 'EIO');
    }
    if (this.#isBlocked() || this.#busy.isBusy) return this.#finishTurn();
    const listening =
      this.#waiting.some(isConnect) &&
      [...this.network.listeners].map(({ address, port }) => ({ address, port }));
    for (const event of this.#waiting) this.#take(event);
    this.#waiting.length = 0;
    for (let alarm; (alarm = this.alarms.takeDue(now.monotonic)) !== undefined;) alarm.fire();
    this.#children.catchUp();
    if (this.#process !== undefined) yield* this.#process.run();
    if (this.#children.children.size > 0) yield* this.#children.run(() => this.network.flush());
    this.#reap();
    this.network.flush();
    return listening === false ? this.#finishTurn() : { ...this.#finishTurn(), listening };
  }

  notify(notice: Notice): void {
    const cause = this.#origins?.causeOf(notice);
    this.#output(() =>
      cause === undefined ? this.#notices.push(notice) : this.#notices.push(cause, notice),
    );
  }

  /** If events have a cost, the process may be far ahead of its host. A check of times must not get its reports that early. */
  probe(value: unknown): void {
    if (this.#settings.eventUs === undefined) this.probes.push(value);
    else this.#inTime(() => this.probes.push(value));
  }

  persist(write: number, changes: readonly Change[]): void {
    this.#inTime(() => this.#effects.push({ type: 'Persist', write: writeNumber(write), changes }));
  }

  get aheadMs(): number {
    return (this.#processMs() ?? this.now.monotonic) - this.now.monotonic;
  }

  killNow(): void {
    this.#process?.stopBySignal('SIGKILL');
    this.#process?.step();
  }

  killChildren(): void {
    const main = this.#process;
    if (
      main?.isExiting === true &&
      this.#children.all().some((child) => !child.isGone && child.group !== main.pid)
    )
      this.notify({
        type: 'Warning',
        text: 'a detached child was killed when the main process exited, as in a container. To test a daemon, make its own file the program.',
      });
    this.#children.killAll();
  }

  block(inode: Inode): void {
    this.network.flush();
    let isDurable = false;
    this.files.sync(inode, () => (isDurable = true));
    if (!isDurable) this.#barrier = this.files.disk.lastWrite;
  }

  mapStack(text: string): string {
    return withRealPaths(this.project, text);
  }

  dispose(): void {
    this.#children.dispose();
    this.#process?.dispose();
    this.#process = undefined;
  }

  #take(event: HostInput): void {
    if (event.type === 'MessageReceived') this.network.receive(event.from, event.message);
    else if (event.type === 'RequestReceived') {
      const { request } = event;
      if (request.type === 'SendRequest')
        this.#report(request.order, { client: request.order.client, tab: request.order.tab ?? 1 });
      else if (request.type === 'Inspect') this.#report(request);
      else if (request.type === 'Steer') this.network.steer(request);
      else if (request.type === 'LastLook')
        ownFault('The last look at a database has reached the host of a program');
      else if (request.type === 'Restart') {
        this.#isFinished = false;
        this.#start();
      } else this.#applyFault(request.fault, request.type === 'FaultEnds');
    }
  }

  #isBlocked(): boolean {
    return this.#barrier > this.files.disk.durableWrite;
  }

  #synced(write: number): void {
    this.files.disk.completed(write);
    const count = this.#held.findLastIndex(({ barrier }) => barrier <= write) + 1;
    for (const { release } of this.#held.splice(0, count)) release();
  }

  #applyFault(fault: HostFault, isOver: boolean): void {
    switch (fault.type) {
      case 'Signal':
        return this.#signal(fault.signal, isOver);
      case 'Deploy':
        return this.#deploy();
      case 'KillChild':
        return void (this.#children.kill(fault.rank) && this.#faultEffects.push(fault.type));
      case 'FullDisk':
      case 'SlowDisk':
      case 'KillAtFileChange':
        return this.files.faults.applyFault(fault, isOver);
      case 'SlowReader':
      case 'BreakConnection':
      case 'FailLookups':
        return this.network.applyFault(fault, isOver);
      case 'ServiceFault':
        return this.#report({ fault: fault.kind, isOver } satisfies ServiceMessage);
      case 'SessionFault':
      case 'Failover':
        ownFault(`A ${fault.type} has reached the host of a program`);
    }
  }

  /** Sends a message to one of our built-in programs. */
  #report(message: unknown, trigger?: Trigger): void {
    const [process, origins] = [this.#process, this.#origins];
    const emit = (): void => {
      if (this.network.causes !== undefined) this.network.causes.now = trigger;
      process?.emitter.emit('message', message);
    };
    process?.post(origins === undefined || trigger === undefined ? emit : () => origins.obeys(trigger, emit));
  }

  /** Begins or ends a signal fault. The end may come after a power cut, when the host no longer knows of the start. */
  #signal(signal: string, isOver: boolean): void {
    const process = this.#process;
    if (!isOver && process !== undefined) this.#faultEffects.push('Signal');
    if (isOver && this.#kills === 0) return;
    if (!isOver) this.#kills += 1;
    if (process !== undefined) deliverSignal(process, isOver ? 'SIGKILL' : signal);
    this.#reap();
    if (isOver) this.#kills -= 1;
    this.#start();
  }

  #deploy(): void {
    if (this.#process === undefined || this.#isDeploying) return;
    this.#isDeploying = true;
    this.#faultEffects.push('Deploy');
    this.alarms.set(this.#grace, this.now.monotonic + this.#settings.graceMs);
    deliverSignal(this.#process, 'SIGTERM');
    this.#reap();
  }

  #endGrace(): void {
    const process = this.#process;
    invariant(
      process !== undefined && this.#isDeploying,
      () => `A grace period of ${this.name} ends without a deployment`,
    );
    this.notify({ type: 'GraceEnded', graceMs: this.#settings.graceMs });
    deliverSignal(process, 'SIGKILL');
    this.#reap();
  }

  #start(): void {
    if (this.#process !== undefined || this.#kills > 0 || this.#isFinished) return;
    const process = new Process(this, this.#settings);
    this.#process = process;
    this.#isDeploying = false;
    this.notify({ type: 'Started' });
    const { tells } = this.#settings;
    if (tells !== undefined)
      this.network.socketListener = this.#origins = new Origins(process, tells === 'requests and lines');
    process.post(() => startProgram(process, this.#code, this.#settings));
  }

  /**
   * Cleans up after the main process has ended, and schedules its restart. A program that exits with code 0 by itself stays down.
   */
  #reap(): void {
    const { end, startedAt = 0 } = this.#process ?? {};
    if (end === undefined) return;
    this.dispose();
    this.network.closeAll();
    this.alarms.clear(this.#grace);
    if (this.#kills > 0) return;
    if (this.#isDeploying) return this.alarms.set(this.#restart, this.now.monotonic + RESTART_MS);
    this.#isFinished = end.isClean;
    const isBrief = this.#settings.backsOff === true && this.now.monotonic - startedAt < BACKOFF.briefMs;
    this.#briefLives = isBrief ? this.#briefLives + 1 : 0;
    const delayMs = Math.min(BACKOFF.mostMs, RESTART_MS * 2 ** Math.max(0, this.#briefLives - BACKOFF.after));
    if (!end.isClean) this.alarms.set(this.#restart, this.now.monotonic + delayMs);
  }

  #send(to: number, segment: Segment): void {
    this.#output(() => this.#transmit(to, segment));
  }

  #output(add: () => void): void {
    if (this.#isBlocked()) this.#held.push({ barrier: this.#barrier, release: () => this.#inTime(add) });
    else this.#inTime(add);
  }

  #inTime(add: () => void): void {
    this.#busy.output(this.#processMs(), add);
  }

  /** The clock of the process that is running now. */
  #processMs(): number | undefined {
    return (this.#children.running ?? this.#process)?.clock.loopMs;
  }

  #transmit(to: number, segment: Segment): void {
    if (to === this.#settings.node) this.network.loopBack(segment);
    else this.#effects.push({ type: 'Send', to: nodeId(to), messages: [segment] });
  }

  #finishTurn(): HostStep {
    const effects = this.#effects;
    if (this.#settings.tells === 'requests') this.#notices.push(...unansweredIn(this.probes));
    const notices = this.#notices.length === 0 ? NO_NOTICES : this.#notices;
    this.#effects = [];
    if (notices.length > 0) this.#notices = [];
    const at =
      this.#isBlocked() || this.#busy.isBusy
        ? this.#busy.due()
        : Math.min(this.alarms.next(), this.#process?.due() ?? Infinity, this.#children.due());
    if (at !== Infinity && at !== this.#timerAt)
      effects.push({ type: 'SetTimer', at: monotonicMs((this.#timerAt = at)) });
    const fact = notices.findLast((notice) => notice.type === 'Fact')?.fact['type'];
    const status = this.#isBlocked() ? 'syncing' : this.#process === undefined ? 'ended' : 'running';
    const child = this.#children.takeActivity();
    const state = {
      name: this.name,
      status,
      fact: typeof fact === 'string' ? fact : '',
      notices,
      ...(child !== undefined && { child }),
      ...this.files.finishTurn(),
    } as const;
    const { probes, project } = this;
    const faultEffects = [
      this.#faultEffects,
      this.network.faults.faultEffects,
      this.files.faults.faultEffects,
    ].filter(({ length }) => length > 0);
    const writes = this.network.causes?.finishTurn();
    const step = {
      state,
      effects,
      ...(writes !== undefined && writes.length > 0 && { writes }),
      ...(probes.length > 0 && { probes: probes.splice(0) }),
      ...((this.#isDeploying || this.#waiting.some(isDeploy)) && { isDeploying: true as const }),
      ...(faultEffects.length > 0 && { felt: faultEffects.flatMap((each) => each.splice(0)) }),
    };
    return project.reads === undefined ? step : { ...step, realReads: project.reads.splice(0) };
  }
}
