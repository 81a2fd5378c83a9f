/**
 * Carries out file system calls, either at once or as Node's thread pool does. In the pool a call takes effect some time after it
 * was made, and its callback runs some time after that. So calls that do not wait for each other overlap in any order.
 */

import { fileError } from '../../kernel/basics.js';
import { FileFailure } from '../../kernel/files/inode.js';
import type { Process } from '../../node/process.js';
import { noticeOwnError } from '../../own-fault.js';
import { openFiles, type OpenFiles } from './open-files.js';

/** The name and paths of a call, for its errors. */
export type CallName = readonly [syscall: string, path?: string, dest?: string];
/** A call with several steps yields between them. */
export type Steps<Result = unknown> = Generator<void, Result>;
type Done = (error: Error | null, result?: unknown) => void;

/** Node passes one of these two as the last argument of an asynchronous call. */
export const kUsePromises = Symbol('use promises');
export class FSReqCallback {
  oncomplete: Done | undefined;
}

/** For each call in the pool, the function that takes its next step and returns whether that was the last. */
function callsInPool(process: Process): Set<() => boolean> {
  const calls = new Set<() => boolean>();
  // At an exit, Node lets the calls in its thread pool finish, but does not run their callbacks.
  process.cleanups.add(() => {
    if (process.end?.status.code !== undefined) for (const advance of calls) while (!advance());
  });
  return calls;
}

/** Converts the failures of `call` to Node's errors. */
export function named<Result>([syscall, path, dest]: CallName, call: () => Result): Result {
  try {
    return call();
  } catch (error) {
    throw error instanceof FileFailure ? fileError(error.code, syscall, path, dest) : error;
  }
}

export function finished<Result>(steps: Steps<Result>): Result {
  for (let next = steps.next(); ; next = steps.next()) if (next.done === true) return next.value;
}

export function callNow<Result>(name: CallName, call: (files: OpenFiles) => Result): Result {
  const files = openFiles();
  const result = named(name, () => call(files));
  const { toSync } = files;
  files.toSync = undefined;
  if (toSync !== undefined) files.process.kernel.block(toSync);
  return result;
}

export function request(how: unknown, name: CallName, call: (files: OpenFiles) => unknown): unknown {
  if (how === undefined) return callNow(name, call);
  return inPool(how, name, (files) => ({ done: true, value: call(files) }));
}

export function requestSteps(how: unknown, name: CallName, call: (files: OpenFiles) => Steps): unknown {
  const steps = call(openFiles());
  return how === undefined ? callNow(name, () => finished(steps)) : inPool(how, name, () => steps.next());
}

function inPool(
  how: unknown,
  name: CallName,
  step: (files: OpenFiles) => IteratorResult<void, unknown>,
): unknown {
  if (how instanceof FSReqCallback)
    return submit(name, step, (error, result) =>
      result === undefined ? how.oncomplete?.(error) : how.oncomplete?.(error, result),
    );
  return new Promise((resolve, reject) =>
    submit(name, step, (error, result) => (error === null ? resolve(result) : reject(error))),
  );
}

function submit(name: CallName, step: (files: OpenFiles) => IteratorResult<void, unknown>, done: Done): void {
  const files = openFiles();
  const { process, system } = files;
  const { kernel } = process;
  const calls = process.local(callsInPool);
  let failure: Error | null = null;
  let result: unknown;
  const finish = process.bind(() => done(failure, failure === null ? result : undefined));

  function advance(): boolean {
    try {
      const next = named(name, () => step(files));
      result = next.value;
      return next.done === true;
    } catch (error) {
      noticeOwnError(error);
      failure = error as Error;
      return true;
    }
  }

  function work(mayFinish: boolean): void {
    const isOver = advance();
    if (process.end !== undefined) process.step();
    if (!isOver) return schedule();
    calls.delete(advance);
    const { toSync } = files;
    files.toSync = undefined;
    if (toSync === undefined) return mayFinish && kernel.random() < 0.5 ? finish() : process.post(finish);
    const handle = { hasRef: () => true };
    process.handles.add(handle);
    system.sync(toSync, (code) => {
      if (code !== undefined) failure = fileError(code, name[0]);
      process.handles.delete(handle);
      process.post(finish);
    });
  }

  // While the disk is slow, some calls take long, and some take effect before the next statement of the program.
  function schedule(): void {
    const { delayMs } = system.faults;
    const luck = delayMs === 0 ? 1 : kernel.random();
    const fire = (): void => work(true);
    if (luck <= 0.5) system.faults.faultEffects.push('SlowDisk');
    if (luck > 0.5) process.soon(fire);
    else if (luck > 0.25) work(false);
    else
      process.timers.set(
        { at: undefined, fire, hasRef: () => true },
        kernel.now.monotonic + Math.ceil(delayMs * kernel.random()),
      );
  }

  calls.add(advance);
  schedule();
}
