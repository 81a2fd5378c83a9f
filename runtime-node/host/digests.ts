/** Leaves the digests of large values to OpenSSL. Imported for its effect, once, by whatever starts a node. */

import { createHash } from 'node:crypto';

import { useSha256OfPlatform } from '../../core/collections/sha256.js';

useSha256OfPlatform((bytes) => createHash('sha256').update(bytes).digest('hex'));
