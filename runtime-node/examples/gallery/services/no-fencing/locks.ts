/** One lock with a lease of a second. Each grant has a higher fencing token than the one before. */

import { serve } from '../serve.js';

let token = 0;
let freeAtMs = 0;

serve(() => {
  if (performance.now() < freeAtMs) return {};
  freeAtMs = performance.now() + 1_000;
  token += 1;
  return { token };
});
