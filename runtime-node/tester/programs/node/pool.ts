/** Work of Node's thread pool. It is computed at once, and its result is delivered after the time that it would take. */

import { noticeOwnError } from '../own-fault.js';
import { checkType } from './arguments.js';
import { current } from './process.js';

type Call = (...args: never[]) => unknown;
type Callback = (error: unknown, result?: unknown) => void;

/** Node detects these errors before it starts the work, and throws them synchronously. */
const BAD_ARGUMENT =
  /^ERR_(INVALID_ARG|OUT_OF_RANGE|MISSING_|INCOMPATIBLE_|CRYPTO_(INVALID|INCOMPATIBLE|UNKNOWN|SIGN_KEY))/;

/** Makes the callback form of a synchronous function. `costMs` gets the same arguments. */
export function withCallback(
  call: Call,
  costMs: (...args: never[]) => number = () => 0,
): (...args: unknown[]) => void {
  return (...args) => {
    const done = args.pop() as Callback;
    checkType('callback', 'function', done);
    try {
      const result = call(...(args as never[]));
      current().soon(() => done(null, result), costMs(...(args as never[])));
    } catch (error) {
      noticeOwnError(error);
      if (BAD_ARGUMENT.test(String((error as NodeJS.ErrnoException).code))) throw error;
      current().soon(() => done(error));
    }
  };
}

export function withOrWithoutCallback(call: Call): (...args: unknown[]) => unknown {
  return (...args) =>
    typeof args.at(-1) === 'function' ? withCallback(call)(...args) : call(...(args as never[]));
}

/** Makes the synchronous form, which blocks the event loop for the cost of the work. */
export function blocking(call: Call, costMs: (...args: never[]) => number): Call {
  return (...args) => {
    const result = call(...args);
    current().clock.spend(costMs(...args));
    return result;
  };
}
