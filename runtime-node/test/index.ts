/** `wavetank/test`: the sweep of `wavetank sim`, for Vitest, Jest and `node:test`. */

import { cloneIntoThisRealm } from '../support/realm.js';
import { raiseDefaultTimeout } from './runner-timeout.js';

export { check } from './check.js';
export type { CheckOptions } from './options.js';

raiseDefaultTimeout();
cloneIntoThisRealm();
