import { expect, it } from 'vitest';

import { sourcesOf, tidy } from '../../../core/feed/feed.js';
import type { Source } from '../../../core/feed/source.js';
import { feeding, LIMITS } from './feeding.js';

it.each([10, 1_000, 9_000])(
  'the history stays within its limit between trims, with values of %i bytes',
  (bytes) => {
    const { feed, write } = feeding({ ...LIMITS, watchHistoryBytes: 100_000 });
    const source = sourcesOf(feed)[0] as Source;

    const sizes = Array.from({ length: 1_000 }, () => {
      write('k', bytes);
      tidy(feed, source);
      return source.history.bytes;
    });

    expect(Math.max(...sizes)).toBeLessThanOrEqual(100_000);
    expect(Math.min(...sizes.slice(500))).toBeGreaterThan(90_000);
  },
);
