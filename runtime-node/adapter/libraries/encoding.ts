/** The reader of byte order marks of the Encoding Standard. The build bundles it into this file. */

export { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
