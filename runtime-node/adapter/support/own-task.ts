import timers from 'node:timers';

/** Taken before a test can install fake timers. */
const { setImmediate } = timers;

type Around = <Result>(run: () => Result) => Result;

let around: Around | undefined;

/** All later tasks run inside `given`. */
export function surroundTasks(given: Around | undefined): void {
  around = given;
}

/** Calls `run` from a new task of the event loop. Simulated programs run faster there than inside a promise job, that is after an `await`. */
export function inOwnTask<Result>(run: () => Result | Promise<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    setImmediate(() => {
      try {
        resolve(around === undefined ? run() : around(run));
      } catch (error) {
        reject(error as Error);
      }
    });
  });
}
