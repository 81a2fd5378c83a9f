/**
 * Drives a machine with real time, sockets and disks. Any machine that keeps the contract will do.
 *
 * The events of one turn of the event loop (messages, requests, the timer, finished writes) are handed over as one `Turn`, in the
 * check phase, after all ready sockets have been read. So one write and one frame per destination serve all requests that
 * arrived. Effects are performed in order, at once. An event that the machine lets wait (`Machine.mayWait`) starts no turn, and
 * is part of the next one.
 *
 * If a machine throws, halts or cannot write, no further effect is performed, all waiting requests are rejected, and `onFatal`
 * ends the process. The next start reads back the durable state.
 */

import { unreachable } from '../../../core/machine/assert.js';
import { takeDurable } from '../../../core/machine/held-sends.js';
import type {
  Clocks,
  HostEffect,
  HostEvent,
  Machine,
  Persist,
  Send,
  StoredRecord,
} from '../../../core/machine/machine.js';
import type { MonotonicMs, NodeId, WriteNumber } from '../../../core/machine/units.js';
import { yieldingToAccepts } from '../support/accepting.js';
import type { Log } from '../support/log.js';
import { realEnvironment, type HostEnvironment } from './environment.js';
import { TokenTable } from './token-table.js';
import { knownByName, refuseUnknown, REQUIRED, type Known } from '../../../core/machine/known-options.js';
import { StartRefused } from '../support/start-refused.js';

/** The storage that carries out a machine's `Persist` effects. */
export interface StoragePort<Stored> {
  /** Called once, before the first write. */
  start(listener: WriteListener): void;
  write(persist: Persist<Stored>): void;
  /** Reads the durable record under a key; undefined if there is none. Rejects if the read fails. */
  read(key: string): Promise<Stored | undefined>;
}

/** Receives the outcome of each write of a storage. */
export interface WriteListener {
  /** This write and every earlier one is durable. */
  completed(write: WriteNumber): void;
  /**
   * Like `completed`, but the Puts with `inBackground` are durable only up to the earlier write `background`. A later call of
   * this or of `completed` reports their progress. If this function is absent, such Puts are written like all others.
   */
  partlyCompleted?(write: WriteNumber, background: WriteNumber): void;
  /** Called at most once; no other call follows it. */
  failed(write: WriteNumber, reason: string): void;
}

/** The transport that carries out a machine's `Send` effects. */
export interface TransportPort<Message> {
  /** Called once, before the first send. */
  start(receive: (from: NodeId, messages: readonly Message[]) => void): void;
  send(to: NodeId, messages: readonly Message[]): void;
}

/** The options of `startHost`. */
export interface HostOptions<State, Message, Request, Answer, Stored> {
  readonly machine: Machine<State, Message, Request, Answer, Stored>;
  /** All stored records except the cold ones, in ascending order of keys. */
  readonly stored: readonly StoredRecord<Stored>[];
  readonly storage: StoragePort<Stored>;
  readonly transport: TransportPort<Message>;
  readonly log: Log;
  /** Ends the process. Called at most once, with everything already stopped. */
  readonly onFatal: (reason: string) => void;
  readonly senses?: HostEnvironment;
  /** Called with the state after the start and after every turn, for outside observers. It must be quick. */
  readonly watch?: (state: State) => void;
}

const OPTIONS: Known<HostOptions<never, never, never, never, never>> = {
  ...knownByName(['machine', 'stored', 'storage', 'transport', 'log', 'onFatal', 'senses', 'watch']),
  [REQUIRED]: ['machine', 'stored', 'storage', 'transport', 'log', 'onFatal'],
};

/** A running machine, as `startHost` returns it. */
export interface Host<State, Request, Answer> {
  /** The answer of the machine; rejects with `HostStopped` when there will be none, or with the signal's reason. */
  request(request: Request, signal?: AbortSignal): Promise<Answer>;
  /** The machine's newest state. It must not be modified. */
  state(): State;
  /** The machine's monotonic time. */
  now(): MonotonicMs;
  /** The number of requests that have no answer yet. */
  waiting(): number;
  /** Stops the machine, and rejects all waiting requests. Calling it again is safe. */
  stop(): void;
}

/** Thrown for a request that got no answer because the host stopped. The request may have taken effect. */
export class HostStopped extends Error {
  override readonly name = 'HostStopped';
}

interface Waiting<Answer> {
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: Error) => void;
}

/** A `setTimeout` cannot be set further ahead; an early timer is only a needless turn. */
const LONGEST_TIMEOUT_MS = 2 ** 31 - 1;

/**
 * Runs a machine with real timers, and with the given storage and transport.
 *
 * @throws StartRefused for an unknown or a missing option.
 * @throws whatever the machine throws at its start, such as `ImpossibleState` for records that contradict themselves.
 */
export function startHost<State, Message, Request, Answer, Stored>(
  options: HostOptions<State, Message, Request, Answer, Stored>,
): Host<State, Request, Answer> {
  refuseUnknown('startHost', options, OPTIONS, StartRefused);
  // No closure may refer to the options or the first state: they would keep all that was read from the disk in memory.
  const { machine, storage, transport, log, watch, onFatal } = options;
  const senses = options.senses ?? realEnvironment();
  const waiting = new TokenTable<Waiting<Answer>>();
  let events: HostEvent<Message, Request, Stored>[] = [];
  const mustYield = yieldingToAccepts();
  const held: Send<Message>[] = [];
  let durableWrite = 0;
  let turnIsDue = false;
  let timerFired = false;
  let stopped = false;
  let lastToken = 0;
  let timer: NodeJS.Timeout | undefined;

  function happened(event: HostEvent<Message, Request, Stored>): void {
    if (stopped) return;
    events.push(event);
    if (!turnIsDue && machine.mayWait?.(state, event) !== true) takeTurnSoon();
  }

  function writeCompleted(write: WriteNumber, background?: WriteNumber): void {
    if (stopped) return;
    durableWrite = write;
    for (const { to, messages } of takeDurable(held, write)) transport.send(to, messages);
    happened(
      background === undefined
        ? { type: 'WriteCompleted', write }
        : { type: 'WriteCompleted', write, background },
    );
  }

  function takeTurnSoon(): void {
    if (turnIsDue) return;
    turnIsDue = true;
    setImmediate(takeTurn);
  }

  function takeTurn(): void {
    turnIsDue = false;
    if (stopped) return;
    if (mustYield()) return takeTurnSoon();
    // After a pause, Node fires timers before it reads sockets. So the timer goes last in the turn, after the messages that
    // arrived meanwhile: a follower must not start an election while its leader's heartbeats are unread.
    if (timerFired) events.push({ type: 'TimerFired' });
    const gathered = events;
    events = [];
    timerFired = false;
    try {
      const turn = { now: senses.clocks(), entropy: senses.entropy(), events: gathered };
      const next = machine.step(state, turn);
      state = next.state;
      watch?.(state);
      perform(next.effects, turn.now);
    } catch (error) {
      fail(error, gathered);
    }
  }

  function perform(effects: readonly HostEffect<Message, Answer, Stored>[], now: Clocks): void {
    for (const effect of effects) {
      if (stopped) return;
      switch (effect.type) {
        case 'Send':
          if ((effect.after ?? 0) > durableWrite) held.push(effect);
          else transport.send(effect.to, effect.messages);
          break;
        case 'Persist':
          storage.write(effect);
          break;
        case 'Read':
          void read(effect.read, effect.key);
          break;
        case 'SetTimer':
          setTimer(effect.at, now);
          break;
        case 'Reply':
          waiting.take(effect.token)?.resolve(effect.answer);
          break;
        case 'Halt':
          die(`the machine halted: ${effect.reason}`, {});
          break;
        default:
          unreachable(effect);
      }
    }
  }

  async function read(number: number, key: string): Promise<void> {
    try {
      happened({ type: 'ReadCompleted', read: number, value: await storage.read(key) });
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      happened({ type: 'ReadFailed', read: number, reason: `${key}: ${reason}` });
    }
  }

  function setTimer(at: MonotonicMs, now: Clocks): void {
    clearTimeout(timer);
    const delayMs = at <= now.monotonic ? 0 : Math.min(senses.until(at), LONGEST_TIMEOUT_MS);
    timer = setTimeout(timerIsDue, delayMs, at);
  }

  function timerIsDue(at: MonotonicMs): void {
    // Node's timer may be a fraction of a millisecond early. Setting it again is cheaper than a useless turn.
    const now = senses.clocks();
    if (now.monotonic < at) return setTimer(at, now);
    timerFired = true;
    takeTurnSoon();
  }

  function fail(error: unknown, gathered: readonly HostEvent<Message, Request, Stored>[]): void {
    const reason = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
    const origin = error instanceof Error && error.cause instanceof Error ? error.cause : error;
    const stack = origin instanceof Error ? origin.stack : undefined;
    const counts: Record<string, number> = {};
    for (const { type } of gathered) counts[type] = (counts[type] ?? 0) + 1;
    die(`a turn failed: ${reason}`, { stack, events: counts });
  }

  function die(reason: string, fields: Readonly<Record<string, unknown>>): void {
    if (stopped) return;
    log.fatal(fields, `${reason}. This node stops; started again, it goes on from what is durable`);
    stop(reason);
    onFatal(reason);
  }

  function stop(reason: string): void {
    if (stopped) return;
    stopped = true;
    clearTimeout(timer);
    events = [];
    for (const { reject } of waiting.takeAll()) reject(new HostStopped(reason));
  }

  const now = senses.clocks();
  const { incarnation, entropy } = { incarnation: senses.incarnation(), entropy: senses.entropy() };
  const start = machine.start({ now, entropy, incarnation, stored: options.stored });
  let state = start.state;
  storage.start({
    completed: writeCompleted,
    partlyCompleted: writeCompleted,
    // Stop without a turn: the machine could only halt, and none of its further effects may be performed.
    failed: (write, reason) => die(`write ${write} failed: ${reason}`, {}),
  });
  transport.start((from, messages) => {
    for (const message of messages) happened({ type: 'MessageReceived', from, message });
  });
  watch?.(state);
  perform(start.effects, now);

  return {
    request(request, signal) {
      if (stopped) return Promise.reject(new HostStopped('this node is stopping'));
      lastToken += 1;
      const token = lastToken;
      return new Promise<Answer>((resolve, reject) => {
        waiting.set(token, { resolve, reject });
        signal?.addEventListener('abort', () => {
          waiting.take(token);
          reject(signal.reason);
        });
        happened({ type: 'RequestReceived', token, request });
      });
    },
    state: () => state,
    now: () => senses.clocks().monotonic,
    waiting: () => waiting.size,
    stop: () => stop('this node is stopping'),
  };
}
