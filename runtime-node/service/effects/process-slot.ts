/** A slot holds one effect process. It queues the attempts that wait for the process, and restarts it after a pause. */

import type { Abort, Outcome, Task } from '../../adapter/host/effect-executor.js';
import type { Child, StartChild } from './child.js';
import type { FromChild, Trouble } from './messages.js';

export interface Job {
  readonly number: number;
  readonly task: Task;
  /**
   * The maximum number of attempts that may run in the process while this job runs. The job waits until there are few enough, and
   * later jobs queue behind it.
   */
  readonly atOnce: number;
  readonly done: (outcome: Outcome) => void;
}

export interface ProcessSlot {
  run(job: Job): void;
  abort(number: number): ReturnType<Abort>;
  /** Starts the process. Resolves when it has loaded the user's file, or has ended. */
  warm(): Promise<void>;
  /** To be called once a second. */
  tick(): void;
  stop(): Promise<void>;
}

export interface ProcessSlotOptions {
  readonly start: StartChild;
  /** If false, the process is started on demand, and ends when it is idle. */
  readonly isPermanent: boolean;
  readonly longestPauseMs: number;
  readonly onStray: (stray: Extract<FromChild, { readonly type: 'Stray' }>) => void;
  /** @param begun the attempts that the process has not finished, including aborted ones. */
  readonly onCrash: (trouble: Trouble, begun: readonly Job[]) => void;
}

const FIRST_PAUSE_MS = 50;
export const LONGEST_PAUSE_MS = 10_000;
/** A process that lives for this many ticks (seconds) resets the restart backoff. */
const STABLE = 10;
const IDLE = 60;
/**
 * A process is killed if it sends no message for this many ticks (seconds) while it loads the user's file or has an
 * unacknowledged batch. This also covers a watchdog that hangs.
 */
const SILENT = 60;
/**
 * The maximum number of aborted attempts that are remembered, because an attempt that ignores its signal may never end. The
 * newest are kept, to accept their late results and to blame them for a crash.
 */
export const MAX_ABORTED = 1_024;
const MAX_BATCH_BYTES = 8 * 2 ** 20;

interface Running {
  readonly child: Child;
  phase: 'loading' | 'ready' | 'sending' | 'retired';
  /** The attempts of the batch that the process has not acknowledged yet. */
  readonly sent: Map<number, Job>;
  readonly begun: Map<number, Job>;
  readonly aborted: Map<number, Job>;
  toAbort: number[];
  /** The age of the process, in ticks. */
  age: number;
  silence: number;
}

export function createProcessSlot(options: ProcessSlotOptions): ProcessSlot {
  let waiting = new Map<number, Job>();
  let running: Running | undefined;
  let pause: NodeJS.Timeout | undefined;
  let pauseMs = FIRST_PAUSE_MS;
  let isDue = false;
  let isStopped = false;
  let onWarm: () => void = () => undefined;

  /** Schedules `advance` for later, so that one batch collects the attempts from several steps of the node. */
  function advanceSoon(): void {
    if (!isDue) setImmediate(advance);
    isDue = true;
  }

  function advance(): void {
    isDue = false;
    if (isStopped || pause !== undefined) return;
    if (running?.phase === 'ready') sendBatch(running);
    else if (running === undefined && (options.isPermanent || waiting.size > 0)) start();
  }

  function start(): void {
    let child: Child;
    try {
      child = options.start((message) => receive(own, message));
    } catch (error) {
      const ended = Promise.resolve({ reason: `could not be started: ${String(error)}` });
      child = { ended, send: () => undefined, kill: () => undefined };
    }
    const own: Running = {
      child,
      phase: 'loading',
      sent: new Map(),
      begun: new Map(),
      aborted: new Map(),
      toAbort: [],
      age: 0,
      silence: 0,
    };
    running = own;
    void child.ended.then((trouble) => ended(own, trouble));
  }

  function sendBatch(own: Running): void {
    let [bytes, atOnce] = [0, Infinity];
    if (waiting.size > 0) for (const job of own.begun.values()) atOnce = Math.min(atOnce, job.atOnce);
    for (const [number, job] of waiting) {
      atOnce = Math.min(atOnce, job.atOnce);
      if (own.begun.size + own.sent.size >= atOnce) break;
      waiting.delete(number);
      own.sent.set(number, job);
      if ((bytes += job.task.input.length) > MAX_BATCH_BYTES) break;
    }
    if (own.sent.size === 0 && own.toAbort.length === 0) return;
    own.child.send({ start: [...own.sent].map(([number, { task }]) => [number, task]), abort: own.toAbort });
    own.toAbort = [];
    own.phase = 'sending';
    own.silence = 0;
  }

  function receive(own: Running, message: FromChild): void {
    if (message.type === 'Stray') return options.onStray(message);
    if (own.phase === 'retired') return;
    own.silence = 0;
    if (message.type === 'Ended') {
      for (const [number, outcome] of message.outcomes) {
        (own.begun.get(number) ?? own.aborted.get(number))?.done(outcome);
        if (!own.begun.delete(number)) own.aborted.delete(number);
      }
      return advanceSoon();
    }
    for (const [number, job] of own.sent) own.begun.set(number, job);
    own.sent.clear();
    own.phase = 'ready';
    onWarm();
    advanceSoon();
  }

  function ended(own: Running, trouble: Trouble): void {
    running = undefined;
    onWarm();
    if (own.phase === 'retired') return advance();
    const hasLoaded = own.phase !== 'loading';
    if (hasLoaded && own.age >= STABLE) pauseMs = FIRST_PAUSE_MS;
    pause = setTimeout(() => ((pause = undefined), advance()), pauseMs);
    pauseMs = Math.min(2 * pauseMs, hasLoaded ? options.longestPauseMs : LONGEST_PAUSE_MS);
    waiting = new Map([...own.sent, ...waiting]);
    options.onCrash(trouble, [...own.begun.values(), ...own.aborted.values()]);
    if (hasLoaded) return;
    // The process could not load the user's file. The waiting attempts fail now with that cause; otherwise they would time out
    // without it.
    const failed = [...waiting.values()];
    waiting.clear();
    for (const { done } of failed) done({ reason: `it has not run, because its process ${trouble.reason}` });
  }

  function retire(own: Running): void {
    own.phase = 'retired';
    own.child.kill('is no longer needed');
  }

  return {
    run(job) {
      waiting.set(job.number, job);
      advanceSoon();
    },
    abort(number) {
      advanceSoon();
      if (waiting.delete(number) || running === undefined) return 'dropped';
      const { sent, begun, aborted, toAbort } = running;
      const job = sent.get(number) ?? begun.get(number);
      if (job === undefined) return undefined;
      if (!sent.delete(number)) begun.delete(number);
      aborted.set(number, job);
      for (const oldest of aborted.keys()) if (aborted.size <= MAX_ABORTED || !aborted.delete(oldest)) break;
      toAbort.push(number);
      return undefined;
    },
    warm: () =>
      new Promise((resolve) => {
        onWarm = resolve;
        advance();
      }),
    tick() {
      if (running === undefined) return;
      running.age += 1;
      running.silence += 1;
      const { phase, silence, begun, child } = running;
      if (phase === 'loading' && silence > SILENT) child.kill(`has not loaded its file in ${SILENT} s`);
      else if (phase === 'sending' && silence > SILENT) child.kill(`has not answered for ${SILENT} s`);
      else if (!options.isPermanent && silence > IDLE && begun.size + waiting.size === 0) retire(running);
    },
    async stop() {
      isStopped = true;
      clearTimeout(pause);
      if (running === undefined) return;
      retire(running);
      await running.child.ended;
    },
  };
}
