import { test } from 'vitest';

import { ALL_RELEASES } from '../release.js';
import { OPENS_WHOLE, opensWhole } from './opens-whole.js';

test.each(ALL_RELEASES.slice(3, 6))(OPENS_WHOLE, opensWhole);
