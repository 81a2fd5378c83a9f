/** Hosts in a worker thread, which can wait for its promise jobs. This thread blocks until each turn is over. */

import { MessageChannel, receiveMessageOnPort, Worker, type MessagePort } from 'node:worker_threads';
import type { Boot } from '../../../../core/machine/machine.js';
import type { HostStep } from '../../../../sim/tester/processes/protocol.js';
import { intoThisRealm } from '../../../adapter/support/realm.js';
import { TurnStopped } from '../../../service/sweep/last-words.js';
import type { Code } from '../loader/code.js';
import type { HostSettings, HostTurn } from './host.js';
import { TURN_LIMIT_MS } from './watchdog.js';

export type Order =
  | { readonly type: 'Load'; readonly program: number; readonly code: Code }
  | { readonly type: 'Unload'; readonly program: number }
  | {
      readonly type: 'Open';
      readonly host: number;
      readonly program: number;
      readonly settings: HostSettings;
      readonly boot: Boot<string>;
    }
  | { readonly type: 'Turn'; readonly host: number; readonly turn: HostTurn }
  | { readonly type: 'Dispose'; readonly host: number };

/** The worker's reply to a message that asks for a turn. Other messages get no reply. */
export type TurnResult = { readonly step: HostStep } | { readonly error: unknown };

export interface ThreadData {
  readonly port: MessagePort;
  /** Becomes 1 when a reply is waiting. */
  readonly signal: Int32Array;
  /** The counter of file loads; see `watchdog.ts`. */
  readonly loads: Int32Array;
}

interface Thread extends ThreadData {
  readonly worker: Worker;
  readonly programs: WeakMap<Code, number>;
}

let thread: Thread | undefined;
let numbers = 0;
const unloading = new FinalizationRegistry<number>((program) =>
  thread?.port.postMessage({ type: 'Unload', program } satisfies Order),
);

function startThread(): Thread {
  const { port1, port2 } = new MessageChannel();
  const signal = new Int32Array(new SharedArrayBuffer(4));
  const loads = new Int32Array(new SharedArrayBuffer(4));
  const workerData: ThreadData = { port: port2, signal, loads };
  const worker = new Worker(new URL('./thread.js', import.meta.url), {
    workerData,
    transferList: [port2],
    execArgv: [],
  });
  worker.unref();
  return { worker, port: port1, signal, loads, programs: new WeakMap() };
}

export function openInThread(
  code: Code,
  settings: HostSettings,
  boot: Boot<string>,
): { turn(turn: HostTurn): HostStep; dispose(): void } {
  const { worker, port, signal, loads, programs } = (thread ??= startThread());
  const order = (what: Order): void => port.postMessage(what);
  let program = programs.get(code);
  if (program === undefined) {
    programs.set(code, (program = numbers += 1));
    unloading.register(code, program);
    order({ type: 'Load', program, code });
  }
  const host = (numbers += 1);
  order({ type: 'Open', host, program, settings, boot });
  return {
    turn(turn) {
      Atomics.store(signal, 0, 0);
      order({ type: 'Turn', host, turn });
      // Wait in a loop, because a late `Atomics.notify` for the previous turn can wake this thread too early.
      while (Atomics.load(signal, 0) === 0) {
        const before = Atomics.load(loads, 0);
        if (Atomics.wait(signal, 0, 0, TURN_LIMIT_MS) !== 'timed-out') continue;
        if (before % 2 !== 0 || Atomics.load(loads, 0) !== before) continue;
        thread = undefined;
        void worker.terminate();
        throw new TurnStopped(
          `one turn of ${code.file} in seed ${settings.seed} took more than ${TURN_LIMIT_MS / 1_000} real seconds, and was stopped`,
        );
      }
      const result = receiveMessageOnPort(port)?.message as TurnResult;
      if ('error' in result) throw result.error;
      return intoThisRealm(result.step);
    },
    dispose: () => order({ type: 'Dispose', host }),
  };
}
