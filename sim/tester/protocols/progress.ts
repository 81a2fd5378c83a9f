/** What the readers of a stream rely on, whatever its bytes are. */

import { assert } from '../../../core/machine/assert.js';

/** An empty message would be read for ever. One that ends beyond the data would shift all later offsets. */
export function assertProgress(data: string, start: number, end: number): void {
  assert(
    start < end && end <= data.length,
    () => `a message is read from offset ${start} to ${end}, in a stream of ${data.length} bytes`,
  );
}
