/** Clients are upgraded last, and the current one takes no lock from a cluster before 0.8.0. So old data comes from this one. */

import type * as Client from '../../runtime-node/client/index.js';
import { importRelease, NEWEST_RELEASE } from './release.js';

export const { createClient: createReleasedClient } = await importRelease<typeof Client>(
  NEWEST_RELEASE,
  'runtime-node/client/index.js',
);
