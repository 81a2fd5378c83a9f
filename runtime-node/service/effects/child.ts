/** The node's handle of one effect process: how it is started and killed, and why it has ended. */

import { fork } from 'node:child_process';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';

import { LAST_WORDS_FD, type Batch, type ChildSettings, type FromChild, type Trouble } from './messages.js';

export interface Child {
  send(batch: Batch): void;
  /** @param reason describes what the process did wrong. */
  kill(reason: string): void;
  /** Resolves with the reason why the process has ended, after its last message was delivered. */
  readonly ended: Promise<Trouble>;
}

export type StartChild = (onMessage: (message: FromChild) => void) => Child;

const HAS_GROUPS = process.platform !== 'win32';
/** The share of the memory limit for V8's old space. The rest is for the Node binary, the young generation and buffers. */
const SHARE_OF_HEAP = 0.6;
const MAX_LAST_WORDS = 64_000;
/** How long to wait for the pipes to close after the process has exited. A program that the process has started may keep them open. */
const CLOSE_MS = 1_000;

export function startChild(settings: ChildSettings, onMessage: (message: FromChild) => void): Child {
  const heapMegabytes = Math.ceil((settings.memoryBytes * SHARE_OF_HEAP) / 2 ** 20);
  const main = fileURLToPath(new URL('./child-main.js', import.meta.url));
  const child = fork(main, [JSON.stringify(settings)], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc', 'pipe'],
    serialization: 'advanced',
    // The child gets its own process group. So Ctrl-C reaches only the node, and killing the group also ends the programs that
    // effects have started.
    detached: HAS_GROUPS,
    env: { ...process.env, WAVETANK_EFFECT_PROCESS: '1' },
    execArgv: [
      ...inheritedFlags(process.execArgv),
      `--max-old-space-size=${heapMegabytes}`,
      '--max-semi-space-size=16',
    ],
  });
  let lastWords = '';
  let killedFor: string | undefined;
  let hasExited = false;
  const killGroup = (): void => {
    try {
      if (child.pid !== undefined && !hasExited) process.kill(HAS_GROUPS ? -child.pid : child.pid, 'SIGKILL');
    } catch {
      // The process is already gone.
    }
  };
  // A process that could not be started has no pipes.
  (child.stdio?.[LAST_WORDS_FD] as Readable | undefined)
    ?.setEncoding('utf8')
    .on('data', (text: string) => (lastWords = (lastWords + text).slice(0, MAX_LAST_WORDS)))
    .on('error', () => undefined);
  child.on('message', onMessage);
  const ended = new Promise<Trouble>((resolve) => {
    child.on('error', (error) => resolve({ reason: `could not be started: ${error.message}` }));
    child.once('exit', (code, signal) => {
      if (HAS_GROUPS) killGroup();
      hasExited = true;
      const end = (): void => {
        clearTimeout(timer);
        child.off('message', onMessage);
        resolve(troubleIn(lastWords) ?? { reason: killedFor ?? describeExit(code, signal, heapMegabytes) });
      };
      const timer = setTimeout(end, CLOSE_MS);
      child.once('close', end);
    });
  });
  const kill = (reason: string): void => {
    killedFor ??= reason;
    killGroup();
  };
  return {
    send: (batch) =>
      void child.send(batch, (error) => void (error && kill('has closed its channel to the node'))),
    kill,
    ended,
  };
}

/** Effects inherit flags such as `--import` and `--env-file`, but not the debugger, whose port is taken, or the node's `--eval` script. */
export function inheritedFlags(flags: readonly string[]): readonly string[] {
  const takesValue = (flag: string | undefined): boolean =>
    /^(-e|-p|-pe|--eval|--print|--input-type|--inspect-port)$/.test(flag ?? '');
  return flags.filter(
    (flag, i) =>
      !/^--(inspect|eval|print|input-type)/.test(flag) && !takesValue(flag) && !takesValue(flags[i - 1]),
  );
}

function troubleIn(lastWords: string): Trouble | undefined {
  try {
    const trouble = JSON.parse(lastWords.split('\n', 1)[0] ?? '') as Trouble;
    return typeof trouble.reason === 'string' ? trouble : undefined;
  } catch {
    return undefined;
  }
}

function describeExit(code: number | null, signal: NodeJS.Signals | null, heapMegabytes: number): string {
  if (signal === 'SIGABRT' || signal === 'SIGTRAP' || code === 134)
    return `has aborted, probably because its heap of ${heapMegabytes} MB was full (--effect-memory)`;
  return signal === null ? `has ended with exit code ${code}` : `was killed by ${signal}`;
}
