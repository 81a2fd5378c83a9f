/** The options of the clients. Those of machines and replicated services take a part of them. */

import { ANY, type Known } from '../../../core/machine/known-options.js';
import { FLAG, FUNCTION, mustBe, NUMBER, TEXT } from '../../../core/machine/value-checks.js';
import type { TlsOptions } from './http.js';

/** The options of `createClient`. */
export interface ClientOptions extends CommonOptions {
  /** The base URLs of some nodes of the cluster. Any node accepts any operation. */
  readonly endpoints: readonly string[];
  /** The TLS options for `https:` endpoints. */
  readonly tls?: TlsOptions;
  /** The token for nodes with an access file, as `wavetank access token` prints it. A client certificate in `tls` also works. */
  readonly token?: string | undefined;
  /** The key for nodes with `--admin-api-key-file`. It is sent only with changes of key ranges and placement. */
  readonly adminApiKey?: string | undefined;
  /**
   * Whether an operation goes straight to the leader of its partition, once the client has learned that leader. The leader must
   * be in `endpoints`, under the same URL that it advertises. With false, the scripts of different clients do not meet on one node
   * either. Default true.
   */
  readonly routed?: boolean;
}

/** The options that the client of a cluster and an embedded node share. */
export interface CommonOptions {
  /** The timeout of one operation on keys or sequences, retries included. Default 10,000. */
  readonly timeoutMs?: number;
  /**
   * Called with errors that no caller awaits: from releasing a lock or rolling back a session on disposal, from extending a
   * lease, and from a mirror that ends. By default they are ignored.
   */
  readonly onBackgroundError?: (error: unknown) => void;
}

export const COMMON: Known<CommonOptions> = { timeoutMs: NUMBER, onBackgroundError: FUNCTION };

const TLS: Known<TlsOptions> = { ca: ANY, insecure: FLAG, cert: ANY, key: ANY };

/** The options that the clients of all kinds of cluster take. */
export const CONNECTION: Known<Pick<ClientOptions, 'endpoints' | 'tls' | 'token' | 'timeoutMs'>> = {
  endpoints: mustBe("an array of base URLs, such as ['http://127.0.0.1:2070']", Array.isArray),
  tls: TLS,
  token: TEXT,
  timeoutMs: NUMBER,
};

export const CLIENT: Known<ClientOptions> = { ...CONNECTION, ...COMMON, adminApiKey: TEXT, routed: FLAG };
