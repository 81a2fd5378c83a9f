/** `--page` of `serve` and `up`. */

import type { Address } from '../../adapter/support/address.js';

/** The page is on loopback, wherever the API listens, and one port above the API. */
export function defaultPageAddress({ port }: Address): Address {
  return { host: '127.0.0.1', port: port === 0 ? 0 : port + 1 };
}
