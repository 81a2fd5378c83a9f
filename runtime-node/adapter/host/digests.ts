/** Makes OpenSSL compute the digests of large values. The code that starts a node imports this once, for its side effect. */

import { createHash } from 'node:crypto';

import { useSha256OfPlatform } from '../../../core/collections/sha256.js';

useSha256OfPlatform((bytes) => createHash('sha256').update(bytes).digest('hex'));
