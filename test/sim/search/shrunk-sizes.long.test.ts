/** `npm run bench -- shrunk-sizes` measures all bugs. */

import { expect, it } from 'vitest';
import { defined } from '../../support/defined.js';
import type * as Sizes from '../../tools/planted/shrunk-size.js';

// The examples import the built package.
const { PROTOCOL_BUGS, SHRUNK_EVENTS, shrunkSizeOf } = (await import(
  new URL('../../../dist/test/tools/planted/shrunk-size.js', import.meta.url).href
)) as typeof Sizes;

it.each(['raft/always-truncate', 'kafka-isr/kip-101', 'redlock/no-delayed-restart'])(
  '%s shrinks to a short schedule that passes without the bug',
  async (name) => {
    const { events, withoutBug } = await shrunkSizeOf(
      defined(PROTOCOL_BUGS.find((bug) => bug.name === name)),
    );

    expect(events).toBeLessThanOrEqual(SHRUNK_EVENTS.most);
    expect(withoutBug).toBe('valid');
  },
);
