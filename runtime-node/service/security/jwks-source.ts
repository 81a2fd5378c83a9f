/**
 * The keys that an issuer publishes at a URL. They outlast reloads of the access file, and an outage of the issuer for `keepKeysMs`.
 *
 * Nothing that clients send makes the node ask more often than every `MIN_PAUSE_MS`. jose's `createRemoteJWKSet` is not used, because it
 * pauses only after a success, and drops old keys when it cannot renew them.
 */

import type { JsonWebKey } from 'node:crypto';

export interface JwksSource {
  readonly url: string;
  /**
   * The issuer's keys; undefined before the first successful fetch, and when they are too old. Returns the same array until the
   * issuer changes them.
   */
  keys(): readonly JsonWebKey[] | undefined;
  /** Begins a fetch if the keys are missing or old, and the pause is over. */
  renew(): void;
  /**
   * Fetches the keys for a token that matches no known key, if the pause is over. Never rejects.
   *
   * @returns the reason why a key for the token may still exist; undefined if the issuer was asked after the token was first
   * seen.
   */
  lookFor(tokenHash: string): Promise<string | undefined>;
  /** @param ms from the last success; undefined for the default. */
  keepFor(ms: number | undefined): void;
  status(): JwksStatus;
  close(): void;
}

export interface JwksStatus {
  /** Why the last fetch has failed; undefined after a success. */
  readonly problem: string | undefined;
  readonly failures: number;
  /** When the keys expire, in milliseconds since 1970; undefined without keys. */
  readonly keptUntil: number | undefined;
}

export const MAX_SOUGHT: number = 1_000;
const DEFAULT_KEEP_MS = 3_600_000;
const RENEW_AFTER_MS = 600_000;
const MIN_PAUSE_MS = 5_000;
const MAX_PAUSE_MS = 30_000;
const TIMEOUT_MS = 4_000;
const MAX_BYTES = 1 << 20;

interface Fetched {
  readonly keys: readonly JsonWebKey[];
  /** The sequence number of the fetch, and its time by the monotonic clock and by the wall clock. */
  readonly number: number;
  readonly at: number;
  readonly date: number;
}

export function createJwksSource(url: string): JwksSource {
  const closing = new AbortController();
  /** For each token hash, the number of fetches that had begun when the token was first seen. */
  const sought = new Map<string, number>();
  let keepMs = DEFAULT_KEEP_MS;
  let fetched: Fetched | undefined;
  let fetching: Promise<void> | undefined;
  let problem: string | undefined;
  let [begun, failures, failuresInRow, pausedUntil] = [0, 0, 0, -Infinity];

  const age = (): number => (fetched === undefined ? Infinity : performance.now() - fetched.at);
  const current = (): Fetched | undefined => (age() < keepMs ? fetched : undefined);

  async function fetchOnce(number: number): Promise<void> {
    try {
      const found = await download(url, closing.signal);
      const keys = JSON.stringify(found) === JSON.stringify(fetched?.keys) ? (fetched?.keys ?? found) : found;
      fetched = { keys, number, at: performance.now(), date: Date.now() };
      [problem, failuresInRow] = [undefined, 0];
    } catch (error) {
      problem = reasonOf(error);
      failures += 1;
      failuresInRow += 1;
    }
    pausedUntil =
      performance.now() + Math.min(MAX_PAUSE_MS, MIN_PAUSE_MS * 2 ** Math.max(0, failuresInRow - 1));
    fetching = undefined;
  }

  function fetchUnlessPaused(): void {
    if (fetching === undefined && performance.now() >= pausedUntil) fetching = fetchOnce((begun += 1));
  }

  return {
    url,
    keys: () => current()?.keys,
    renew() {
      if (age() >= Math.min(RENEW_AFTER_MS, keepMs / 2)) fetchUnlessPaused();
    },
    async lookFor(tokenHash) {
      const before = sought.get(tokenHash) ?? begun;
      if (!sought.has(tokenHash) && sought.size === MAX_SOUGHT)
        sought.delete(sought.keys().next().value as string);
      sought.set(tokenHash, before);
      fetchUnlessPaused();
      await fetching;
      if (problem !== undefined) return `the keys of JWTs cannot be fetched from jwt.jwksUrl (${problem})`;
      return (current()?.number ?? 0) > before
        ? undefined
        : `the key of the JWT is not known yet, and jwt.jwksUrl is asked at most every ${MIN_PAUSE_MS / 1_000} s`;
    },
    keepFor(ms = DEFAULT_KEEP_MS) {
      keepMs = ms;
    },
    status() {
      const kept = current();
      return { problem, failures, keptUntil: kept && kept.date + keepMs };
    },
    close: () => closing.abort(),
  };
}

async function download(url: string, closed: AbortSignal): Promise<readonly JsonWebKey[]> {
  const timeout = new AbortController();
  const timer = setTimeout(() => timeout.abort(new Error(`no answer within ${TIMEOUT_MS} ms`)), TIMEOUT_MS);
  try {
    // A redirect could lead away from HTTPS.
    const { status, body } = await fetch(url, {
      headers: { accept: 'application/json, application/jwk-set+json' },
      redirect: 'manual',
      signal: AbortSignal.any([closed, timeout.signal]),
    });
    if (status !== 200 || body === null) throw new Error(`it answers with status ${status}`);
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of body as AsyncIterable<Uint8Array>) {
      if ((bytes += chunk.length) > MAX_BYTES) throw new Error(`its answer has more than ${MAX_BYTES} bytes`);
      chunks.push(chunk);
    }
    return keysIn(new TextDecoder().decode(Buffer.concat(chunks)));
  } finally {
    clearTimeout(timer);
    // Aborting frees the connection of a response that was not read.
    timeout.abort();
  }
}

function keysIn(text: string): readonly JsonWebKey[] {
  let keys: unknown;
  try {
    ({ keys } = JSON.parse(text) as { readonly keys?: unknown });
  } catch {
    throw new Error('its answer is no JSON object');
  }
  if (
    Array.isArray(keys) &&
    keys.every((key) => typeof key === 'object' && key !== null && !Array.isArray(key))
  )
    return keys as readonly JsonWebKey[];
  throw new Error('its answer has no list "keys": use the "jwks_uri" of the issuer\'s OpenID configuration');
}

/** `fetch` has the same message for all errors of the network, and their reason in `cause`. */
function reasonOf(error: unknown): string {
  const { message, cause } = error as Error & { readonly cause?: NodeJS.ErrnoException };
  return cause?.message || cause?.code || message;
}
