/**
 * Acts as the operating system of a real database server, from one start to its end. It decides which process runs next, and
 * gives it the clocks, timers, connections and disk of the simulated host. It knows no wire protocol.
 */

import type { ServerAnswer } from '../../../sim/tester/processes/protocol.js';
import type { Alarm } from '../programs/kernel/alarms.js';
import type { KernelBasics } from '../programs/kernel/basics.js';
import { invariant } from '../programs/own-fault.js';
import { RECORD, WAIT, type ServerRecord } from './records.js';

export const SIGNALS = { interrupt: 2, alarm: 14, terminate: 15, childEnded: 16 } as const;
/** The server sees this number plus the id of a process as its pid. */
export const PID_BASE = 5_000_000;
/** The process that starts all others. */
export const MAIN = 1;
/** The maximum number of client connections. The table in the preloaded library holds these, plus the simulator's own. */
export const MAX_LINKS = 1_000;

const LOOPBACK = 0x7f_00_00_01;
const STEADY_START_US = 1e9;
const MAX_STEPS_AT_ONCE = 100_000;
/** One in `oneIn` statements takes simulated time, up to 2 ** `doublings` milliseconds. The others take none. */
const PAUSE = { oneIn: 2, doublings: 4 };

export interface ServerProcess {
  readonly id: number;
  readonly parent: ServerProcess | undefined;
  /** The process serves the simulator's own queries. So it runs first, and its statements take no time. */
  readonly isInner: boolean;
  /** The process serves no connection, and has had no turn yet. It runs first, because Postgres spins until a parallel worker has begun. */
  isNewWorker: boolean;
  /** Why the process waits: one of `WAIT`. */
  why: number;
  isReady: boolean;
  syncError: number;
  /** How often the process has waited for the log. It is raised before the output after the wait is delivered. */
  syncs: number;
  readonly inbox: ServerRecord[];
  readonly signals: ServerRecord[];
  readonly timeout: Alarm;
  readonly alarm: Alarm;
}

/** The other end of a connection. */
export interface Peer {
  /** May change the real server's data before it is recorded. */
  amend?(data: string): string;
  receive(data: string): void;
  /** Called when the server has closed the connection. */
  ended(): void;
  keepAlive?(ms: number): void;
}

export interface Link {
  /** The process that serves the connection. */
  readonly process: ServerProcess | undefined;
  write(data: string): void;
  end(): void;
}

interface LinkState {
  readonly id: number;
  readonly address: number;
  readonly peer: Peer;
  readonly holders: ServerProcess[];
  /** The records that wait until a process has the connection. */
  readonly queue: ServerRecord[];
  hasInput: boolean;
}

export interface Surroundings extends KernelBasics {
  /** @param amend is applied to each record of the real server. */
  step(
    from: string,
    id: number,
    input: readonly ServerRecord[],
    amend: (record: ServerRecord) => ServerRecord,
  ): ServerAnswer;
  /** Makes the state durable, and calls `done` with an error number or 0. */
  sync(state: string, done: (error: number) => void): void;
  listens(): void;
  refuses(what: string): void;
  stepped(process: ServerProcess, hasSynced: boolean): void;
  exited(log: string): void;
}

export class Scheduler {
  readonly #processes = new Map<number, ServerProcess>();
  readonly #links = new Map<number, LinkState>();
  readonly #unaccepted: LinkState[] = [];
  #listener: ServerProcess | undefined;
  #nextProcess = MAIN;
  #nextLink = 1;
  /** Reading the clock takes time, so the server's clocks are ahead of the host's by this much. */
  #aheadUs = 0;
  #lastMs = 0;

  constructor(
    readonly host: Surroundings,
    public state: string,
  ) {
    this.#add(0, undefined, false);
  }

  get isAlive(): boolean {
    return this.#processes.size > 0;
  }

  get linkCount(): number {
    return this.#links.size;
  }

  /** Gives turns until all processes wait. */
  run(): void {
    for (let steps = 0; steps < MAX_STEPS_AT_ONCE; steps += 1) {
      const ready = [...this.#processes.values()].filter((process) => this.#canRun(process));
      const next =
        ready.find(({ isNewWorker }) => isNewWorker) ??
        ready.find(({ isInner }) => isInner) ??
        ready[ready.length > 1 ? this.#below(ready.length) : 0];
      if (next === undefined) return;
      this.#turn(next);
    }
    throw new Error(`the database has taken ${MAX_STEPS_AT_ONCE} steps without waiting for time or a client`);
  }

  signal(id: number, number: number): void {
    this.#processes.get(id)?.signals.push([RECORD.signal, number, 0]);
  }

  /** @param address the client's address; the simulator's own sessions have none. */
  connect(peer: Peer, address: number = LOOPBACK): Link {
    const link: LinkState = { id: this.#nextLink++, address, peer, holders: [], queue: [], hasInput: false };
    this.#links.set(link.id, link);
    this.#unaccepted.push(link);
    const send = (record: ServerRecord): void => {
      link.queue.push(record);
      deliver(link);
    };
    return {
      get process() {
        return link.holders[0];
      },
      write: (data) => send([RECORD.data, link.id, data]),
      end: () => send([RECORD.end, link.id, 0]),
    };
  }

  /** Ends all processes at once. */
  kill(): void {
    for (const process of this.#processes.values()) this.#remove(process);
    this.#listener = undefined;
    for (const { peer } of this.#links.values()) peer.ended();
    this.#links.clear();
  }

  #add(id: number, parent: ServerProcess | undefined, isInner: boolean): ServerProcess {
    const process: ServerProcess = {
      id,
      parent,
      isInner,
      isNewWorker: false,
      why: WAIT.sleep,
      isReady: true,
      syncError: 0,
      syncs: 0,
      inbox: id === 0 ? [] : [[RECORD.seed, 0, this.#below(2 ** 53)]],
      signals: [],
      timeout: { at: undefined, fire: () => (process.isReady = true) },
      alarm: { at: undefined, fire: () => this.signal(id, SIGNALS.alarm) },
    };
    invariant(!this.#processes.has(id), () => `A database has two processes with the number ${id}`);
    this.#processes.set(id, process);
    return process;
  }

  #remove(process: ServerProcess): void {
    this.#processes.delete(process.id);
    for (const alarm of [process.timeout, process.alarm]) this.host.alarms.clear(alarm);
  }

  #canRun(process: ServerProcess): boolean {
    const { isReady, why, signals, inbox } = process;
    if (isReady || (signals.length > 0 && why < WAIT.sync)) return true;
    return (
      why === WAIT.poll && (inbox.length > 0 || (process === this.#listener && this.#unaccepted.length > 0))
    );
  }

  #turn(process: ServerProcess): void {
    const { id, why, inbox, signals, isInner } = process;
    const input = [...inbox.splice(0), ...signals.splice(0)];
    // A new connection is delivered without other input, so that the process that is forked for it can be identified.
    const accepts = process === this.#listener && why === WAIT.poll && input.length === 0;
    const fresh = accepts ? this.#unaccepted.shift() : undefined;
    if (fresh !== undefined) {
      input.push([RECORD.connect, fresh.id, fresh.address]);
      fresh.holders.push(process);
    }
    if (!isInner && input.some(([type]) => type === RECORD.data) && this.#below(PAUSE.oneIn) === 0)
      input.push([RECORD.pause, 0, 0]);
    this.host.alarms.clear(process.timeout);
    process.isReady = process.isNewWorker = false;
    const go: ServerRecord = [RECORD.go, this.#nextProcess, process.syncError];
    const { state, output } = this.host.step(
      this.state,
      id,
      id === 0 ? [go] : [...this.#clocks(), ...input, go],
      this.#amend,
    );
    this.state = state;
    // A wait for a semaphore counts as a sync, because another process may have synced this one's commit meanwhile.
    const hasSynced = why === WAIT.sync || why === WAIT.semaphore;
    if (hasSynced) process.syncs += 1;
    for (const record of output) this.#carryOut(process, record, fresh);
    if (fresh !== undefined) deliver(fresh);
    if (this.#listener !== undefined) this.host.stepped(process, hasSynced);
  }

  readonly #amend = (record: ServerRecord): ServerRecord => {
    const [type, id, value] = record;
    return type === RECORD.data
      ? [type, id, this.#links.get(id)?.peer.amend?.(String(value)) ?? value]
      : record;
  };

  #clocks(): readonly ServerRecord[] {
    const { monotonic, wall } = this.host.now;
    invariant(
      monotonic >= this.#lastMs,
      () => `The monotonic clock of a database goes back from ${this.#lastMs} to ${monotonic} ms`,
    );
    this.#aheadUs = Math.max(0, this.#aheadUs - (monotonic - this.#lastMs) * 1_000);
    this.#lastMs = monotonic;
    return [
      [RECORD.wall, 0, wall * 1_000 + this.#aheadUs],
      [RECORD.steady, 0, STEADY_START_US + monotonic * 1_000 + this.#aheadUs],
    ];
  }

  #carryOut(process: ServerProcess, [type, id, value]: ServerRecord, fresh: LinkState | undefined): void {
    const link = this.#links.get(id);
    switch (type) {
      case RECORD.data:
        return link?.peer.receive(String(value));
      case RECORD.end:
        return link && this.#release(link, process);
      case RECORD.keepAlive:
        return link?.peer.keepAlive?.(Number(value) * 1_000);
      case RECORD.ticks:
        return void (this.#aheadUs += Number(value));
      case RECORD.signal:
        return id > 0 ? this.signal(id, Number(value)) : undefined;
      case RECORD.listen:
        this.#listener = process;
        return this.host.listens();
      case RECORD.refused:
        return this.host.refuses(Buffer.from(String(value), 'latin1').toString());
      case RECORD.post:
        for (const other of this.#processes.values())
          other.isReady ||= other.why === WAIT.semaphore && other !== process;
        return;
      case RECORD.alarm:
        return value === 0
          ? this.host.alarms.clear(process.alarm)
          : this.#setIn(process.alarm, Number(value));
      case RECORD.fork: {
        this.#nextProcess = id + 1;
        const child = this.#add(id, process, fresh?.address === LOOPBACK);
        child.isNewWorker = fresh === undefined;
        for (const { holders, hasInput } of this.#links.values())
          if (!hasInput && holders.includes(process)) holders.push(child);
        return;
      }
      case RECORD.wait:
        return this.#wait(process, id, Number(value));
      case RECORD.dead:
        return this.#removeDead(process, String(value));
    }
  }

  #wait(process: ServerProcess, why: number, us: number): void {
    invariant(
      this.#processes.get(process.id) === process,
      () => `Process ${process.id} of a database waits after its end`,
    );
    process.why = why;
    if (why === WAIT.busy)
      this.#setIn(process.timeout, 1_000 << this.#below(1 + this.#below(PAUSE.doublings + 1)));
    else if (us >= 0 && this.#listener !== undefined) this.#setIn(process.timeout, us);
    else if (us >= 0) {
      // Until the server listens, skip its sleeps by advancing its clock. Valkey sleeps at startup to measure the processor.
      this.#aheadUs += us;
      process.isReady = true;
    }
    if (why === WAIT.sync)
      this.host.sync(this.state, (error) => Object.assign(process, { syncError: error, isReady: true }));
  }

  #removeDead(process: ServerProcess, log: string): void {
    this.#remove(process);
    for (const link of this.#links.values()) this.#release(link, process);
    if (process.id === MAIN) return this.host.exited(log);
    process.parent?.signals.push([RECORD.dead, process.id, 0], [RECORD.signal, SIGNALS.childEnded, 0]);
  }

  #release(link: LinkState, process: ServerProcess): void {
    const place = link.holders.indexOf(process);
    if (place < 0) return;
    link.holders.splice(place, 1);
    // The process must get no more records for a connection that it has closed.
    const others = process.inbox.filter(([type, id]) => id !== link.id || type > RECORD.end);
    process.inbox.splice(0, Infinity, ...others);
    if (link.holders.length > 0) return;
    this.#links.delete(link.id);
    link.peer.ended();
  }

  #setIn(alarm: Alarm, us: number): void {
    this.host.alarms.set(alarm, this.host.now.monotonic + Math.ceil(us / 1_000));
  }

  #below(count: number): number {
    return Math.floor(this.host.random() * count);
  }
}

function deliver(link: LinkState): void {
  const [holder] = link.holders;
  if (holder === undefined) return;
  link.hasInput ||= link.queue.some(([type]) => type === RECORD.data);
  holder.inbox.push(...link.queue.splice(0));
}
