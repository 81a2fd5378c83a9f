/** The final output of a sweep whose run hangs. A system's watchdog asks for it from another thread, and then ends the process. */

import process from 'node:process';

/** The name of the registered symbol under which the global object has the hook. */
export const LAST_WORDS = 'wavetank.lastWords';

export interface StuckTurn {
  readonly seed: number;
  readonly detail: string;
}

/** Where programs run in a thread of their own, that thread is ended instead of the process. */
export class TurnStopped extends Error {}

/** The final output of the process. The watchdog writes it, because the guards of the turn are still in place on the main thread. */
export interface LastWords {
  readonly stdout?: string;
  readonly stderr?: string;
  readonly files?: readonly (readonly [path: string, text: string])[];
  /** The exit code of the real process. Without one, the process is killed. */
  readonly exitCode?: number;
}

type Speaker = (stuck: StuckTurn) => LastWords;

/**
 * The global hook that the watchdog calls. It is unchangeable, because only such globals stay visible during a turn. All copies
 * of this module share it.
 */
function hook(): { readonly speakers: Set<Speaker> } {
  const key = Symbol.for(LAST_WORDS);
  if (!Object.hasOwn(globalThis, key)) {
    const speakers = new Set<Speaker>();
    const say = (stuck: StuckTurn): readonly LastWords[] => [...speakers].map((each) => each(stuck));
    // Use `reallyExit`: `process.exit` would call listeners, and is replaced while a program runs.
    const exit = Reflect.get(process, 'reallyExit') as unknown;
    Object.defineProperty(globalThis, key, { value: { speakers, say, exit } });
  }
  return Reflect.get(globalThis, key) as ReturnType<typeof hook>;
}

/** If the watchdog of any thread ends the process while `work` lasts, it first calls `say`. That works only in the main thread. */
export async function withLastWords<Result>(say: Speaker, work: () => Promise<Result>): Promise<Result> {
  const { speakers } = hook();
  speakers.add(say);
  try {
    return await work();
  } finally {
    speakers.delete(say);
  }
}
