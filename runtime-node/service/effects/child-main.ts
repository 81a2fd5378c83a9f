/** The main program of an effect process. It loads the user's file, and runs the attempts that its node sends. */

import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { closeSync, existsSync, fstatSync, readdirSync, readlinkSync, realpathSync } from 'node:fs';
import { Worker } from 'node:worker_threads';

import { isEffect, type Effect } from '../../../core/machine/effect.js';
import { effectsFrom } from '../../../core/replicated/calls.js';
import { codeIn } from '../../../core/replicated/carried.js';
import { ABORTED, failureIn, perform, type Outcome, type Task } from '../../adapter/host/effect-executor.js';
import { saySeldom } from '../../adapter/support/rate-limited-log.js';
import { guardOutput } from '../../adapter/support/terminal.js';
import { loadService } from '../modules/service-file.js';
import { endProcess } from './end-process.js';
import {
  LAST_WORDS_FD,
  WHERE,
  type Batch,
  type ChildSettings,
  type FromChild,
  type Origin,
  type Trouble,
} from './messages.js';
import type { WatchdogData } from './watchdog.js';

const BEAT_EVERY_MS = 100;
const STRAY_EVERY_MS = 10_000;
const OPEN_FILES = '/proc/self/fd';

const settings = JSON.parse(process.argv[2] ?? '') as ChildSettings;
const channel = process.send?.bind(process);
// Some programs call `process.send` to tell a process manager that they are ready. That must not reach the node.
delete process.send;
const origins = new AsyncLocalStorage<Origin>();
const controllers = new Map<number, AbortController>();
const seldom = saySeldom(STRAY_EVERY_MS);
let outcomes: (readonly [number, Outcome])[] = [];

/**
 * Sends a message to the node. A send error is ignored: it means that the node is gone, and the `disconnect` handler then ends
 * this process.
 */
function send(message: FromChild, then: () => void = () => undefined): void {
  channel?.(message, undefined, undefined, (error) => void (error || then()));
}

function start(effects: readonly Effect[], number: number, task: Task): void {
  const controller = new AbortController();
  controllers.set(number, controller);
  const origin = { number, effect: task.effect, caller: task.caller };
  void origins.run(origin, perform, effects, task, controller.signal).then((outcome) => {
    controllers.delete(number);
    if (outcomes.push([number, outcome]) === 1) setImmediate(sendOutcomes);
  });
}

function abort(number: number): void {
  const controller = controllers.get(number);
  controllers.delete(number);
  controller?.abort(new Error(ABORTED));
}

function sendOutcomes(): void {
  if (outcomes.length > 0) send({ type: 'Ended', outcomes });
  outcomes = [];
}

/** Reports an uncaught error. The process holds no state of the node, so it can go on; exiting would fail all other attempts. */
function onStray(what: string, thrown: unknown): void {
  const { reason, stack } = failureIn(thrown);
  const origin = origins.getStore();
  seldom.about(`${origin?.effect} ${stack?.match(/^\s+at .*/m)?.[0]}`, (leftOut) =>
    send({ type: 'Stray', reason: `${what}: ${reason}`, stack, origin, leftOut }),
  );
}

function where(): Omit<Trouble, 'reason'> {
  return { origin: origins.getStore(), stack: new Error('here').stack };
}

/** Resolves when the watchdog runs. It must run first, because loading the user's file may already block. */
async function startWatchdog(): Promise<Int32Array> {
  const data: WatchdogData = { ...settings, beats: new Int32Array(new SharedArrayBuffer(4)) };
  // The empty `execArgv` and `env` keep the watchdog thread from loading the modules that the node's command line preloads.
  const worker = new Worker(new URL('./watchdog.js', import.meta.url), {
    workerData: data,
    execArgv: [],
    env: {},
  });
  worker.on('error', (error) => fail('has lost its watchdog', error));
  await once(worker, 'message');
  Reflect.set(globalThis, Symbol.for(WHERE), () => JSON.stringify(where()));
  return data.beats;
}

function fail(what: string, thrown: unknown): never {
  const { reason, stack } = failureIn(thrown);
  return endProcess({ reason: `${what}: ${reason}`, stack });
}

function onExit(code: number): void {
  sendOutcomes();
  endProcess({ reason: `was ended by process.exit(${code})`, ...where() });
}

async function load(): Promise<(task: Task) => readonly Effect[]> {
  closeFilesIn(settings.dataFolder);
  const beats = await startWatchdog();
  const { system, effects } = await loadService(settings.file);
  // Moves our exit listener behind those of the user's file, because ours does not return.
  process.off('exit', onExit).on('exit', onExit);
  const beat = (): void => void Atomics.add(beats, 0, 1);
  beat();
  setInterval(beat, BEAT_EVERY_MS);
  const code = codeIn(system);
  return ({ version }) => (code === undefined ? effects.filter(isEffect) : effectsFrom(code, version));
}

/** Closes the inherited files of LevelDB. Otherwise the files that it deletes would keep their disk space while this process lives. */
function closeFilesIn(folder: string): void {
  if (process.platform !== 'linux' || !existsSync(folder) || !existsSync(OPEN_FILES)) return;
  const prefix = `${realpathSync(folder)}/`;
  for (const fd of readdirSync(OPEN_FILES)) {
    try {
      if (
        Number(fd) > LAST_WORDS_FD &&
        readlinkSync(`${OPEN_FILES}/${fd}`).startsWith(prefix) &&
        fstatSync(Number(fd)).isFile()
      )
        closeSync(Number(fd));
    } catch {
      // The list includes the descriptor that was used to read it, which is closed by now.
    }
  }
}

guardOutput();
// These signals are ignored, because a service manager sends them to all processes of a service at once. The node ends this
// process itself, after the running attempts have finished.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => undefined);
process.on('unhandledRejection', (error) => onStray('a promise was rejected without a handler', error));
process.on('uncaughtException', (error) => onStray('an error was thrown and not caught', error));
process.on('exit', onExit);
// The watchdog thread also notices that the node is gone, but it may not have started yet.
process.on('disconnect', () => endProcess({ reason: 'has closed its channel to the node' }));
const effectsFor = await load().catch((error: unknown) => fail('could not start', error));
process.on('message', (batch: Batch) =>
  send({ type: 'Taken' }, () => {
    batch.abort.forEach(abort);
    for (const [number, task] of batch.start) start(effectsFor(task), number, task);
  }),
);
send({ type: 'Loaded' });
