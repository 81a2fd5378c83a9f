/** Detects a test that does not await `check`. Such a test ends before the simulations do, and passes whatever they would find. */

import { runInThisContext } from 'node:vm';
import { hideInError } from '../../adapter/support/hiding.js';

/**
 * How many microtasks to wait for an `await`. An async function that returns the promise, and a test runner that wraps it, each
 * take a few.
 */
const TURNS_TO_WAIT = 20;

/** A promise that notices when it is awaited. `await` calls the `then` of a subclass, but not that of a plain promise. */
class WatchedPromise extends Promise<void> {
  static override readonly [Symbol.species] = Promise;
  isAwaited = false;
  notAwaited = '';

  override then<Fulfilled = void, Rejected = never>(
    onFulfilled?: ((value: void) => Fulfilled | PromiseLike<Fulfilled>) | null,
    onRejected?: ((reason: unknown) => Rejected | PromiseLike<Rejected>) | null,
  ): Promise<Fulfilled | Rejected> {
    this.isAwaited = true;
    return super.then(onFulfilled, onRejected);
  }
}

interface VitestWorker {
  readonly current?: {
    readonly concurrent?: boolean;
    readonly context?: { readonly onTestFinished?: (hook: () => void) => void };
  };
}

/**
 * Under Vitest, the test fails if it ends and nothing has awaited the result. Other runners have no such hook, so their
 * process ends with the exit code 1. Every error of `check` passes here, so its private values are hidden here too.
 */
export function mustBeAwaited(sweep: Promise<void>, call: 'check' | 'drive' = 'check'): Promise<void> {
  const result = new WatchedPromise((resolve, reject) => {
    sweep.then(resolve, (error: Error) => {
      hideInError(error);
      reject(error);
    });
  });
  result.notAwaited = `nothing waits for ${call}(), so the test can pass before the ${call === 'check' ? 'sweep' : 'run'} has ended. Write \`await ${call}(…)\`, or return its promise`;
  const { current } = (Reflect.get(globalThis, '__vitest_worker__') ?? {}) as VitestWorker;
  // Among concurrent tests, Vitest's current test may not be the caller.
  if (current?.concurrent !== true && current?.context?.onTestFinished !== undefined)
    current.context.onTestFinished(() => {
      if (!result.isAwaited) throw new Error(result.notAwaited);
    });
  else void failUnlessAwaited(result);
  return result;
}

const unawaited = new Set<WatchedPromise>();

/** A test may still await the result after other work, so only the end of the process decides. */
async function failUnlessAwaited(result: WatchedPromise): Promise<void> {
  for (let turn = 0; turn < TURNS_TO_WAIT; turn += 1) await Promise.resolve();
  if (result.isAwaited) return;
  process.stderr.write(`warning: ${result.notAwaited}\n`);
  // Jest gives a test a copy of `process`.
  const real = runInThisContext('process') as NodeJS.Process;
  if (unawaited.size === 0)
    real.once('exit', () => {
      if ([...unawaited].every(({ isAwaited }) => isAwaited)) return;
      real.stderr.write(`error: ${result.notAwaited}\n`);
      real.exitCode ||= 1;
    });
  for (const each of unawaited) if (each.isAwaited) unawaited.delete(each);
  unawaited.add(result);
}
