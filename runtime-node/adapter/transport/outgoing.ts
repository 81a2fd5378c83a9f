/**
 * The link on which this node sends to one peer. It reconnects by itself. Messages sent while it is down are dropped, because the
 * protocol repeats what matters and old messages are worth little.
 *
 *     away: attempt, attempt … -> open -> silent: attempt, attempt … -> open …
 *
 * A silent connection is not closed before another one is made: the other process may only be paused, and then the first one
 * recovers. A hanging attempt does not hold up the next: in an outage packets vanish silently, and TCP retransmits them ever more
 * rarely.
 */

import { formatAddress, type Address } from '../support/address.js';
import type { Log } from '../support/log.js';
import { saySeldom } from '../support/rate-limited-log.js';
import { attempt, type Greeted } from './attempt.js';
import type { Load } from './bulk.js';
import { disagreement, type Hello } from './hello.js';
import { createNameLookup } from './name-lookup.js';
import type { Notice } from './packet.js';
import type { Pulse } from './pulse.js';
import { openSending, type Sending } from './sending.js';
import type { Handshake } from './node-auth.js';

export interface OutgoingOptions {
  /** The expected node id; undefined if any node is accepted. */
  readonly peer: number | undefined;
  readonly address: Address;
  readonly handshake?: Handshake | undefined;
  readonly hello: () => Hello;
  readonly pulse: Pulse;
  readonly silenceMs: number;
  readonly maxFrameBytes: number;
  readonly maxQueuedBytes: number;
  readonly firstDelayMs: number;
  readonly longestDelayMs: number;
  readonly log: Log;
  /** Called with the peer's hello when a connection is made. */
  readonly met?: (hello: Hello) => void;
  /** Called if the peer refuses this process because another one with the same node id is connected. `twin` is that one's address. */
  readonly rejected?: (twin: string) => void;
  readonly noticed?: (notice: Notice) => void;
}

export interface Outgoing {
  /** Whether the link is up, so that sending is useful. */
  isOpen(): boolean;
  /** Why the peer and this node do not accept each other, by the last attempt; undefined if they do, or it did not answer. */
  refusal(): string | undefined;
  /** Resolves when the first attempt has ended, or the link is closed. */
  readonly tried: Promise<void>;
  /** For how long the connection has been open; 0 when it is not open. */
  openMs(): number;
  holds(series: number): boolean;
  readonly queued: Sending['queued'];
  sendSmall(body: Uint8Array): void;
  sendLarge(series: number, load: Load): void;
  /** Makes the next attempt now instead of after the backoff, because the peer has shown that it is up. */
  tryNow(): void;
  close(): void;
}

/** If an attempt has no result after this time, another one is started in parallel. */
const HANGING_MS = 300;
/** `tryNow` starts no attempt if the last one is younger than this, because the last one is likely to succeed. */
const RECENT_MS = 50;
const COMPLAINT_INTERVAL_MS = 30_000;
const DROPPED_INTERVAL_MS = 1_000;
/** A connection that is lost again and again is logged this often. */
const LOST_INTERVAL_MS = 10_000;

export function openOutgoing(options: OutgoingOptions): Outgoing {
  const { peer, address, log } = options;
  const where = `${peer === undefined ? 'the node' : `node ${peer}`} at ${formatAddress(address)}`;
  const complaints = saySeldom(COMPLAINT_INTERVAL_MS);
  const dropping = saySeldom(DROPPED_INTERVAL_MS);
  const losing = saySeldom(LOST_INTERVAL_MS);
  const lookups = saySeldom(COMPLAINT_INTERVAL_MS);
  const lookup = createNameLookup((why) =>
    lookups.about('lookup', () => log.warn({ peer, event: 'name-lookup' }, `${where}: ${why}`)),
  );
  const attempts = new Set<() => void>();
  let sending: Sending | undefined;
  let isSilent = false;
  let openedAt = 0;
  let triedAt = 0;
  let retry: NodeJS.Timeout | undefined;
  let delayMs = options.firstDelayMs;
  let isClosed = false;
  /** The current problem, if any; `isLogged` says whether the log has a line about it. */
  let trouble: { readonly why: string; readonly since: number; readonly wasOpen: boolean } | undefined;
  let isLogged = false;
  let refusal: string | undefined;
  let endFirstAttempt: () => void;
  const tried = new Promise<void>((resolve) => (endFirstAttempt = resolve));

  function tryOnce(): void {
    clearTimeout(retry);
    triedAt = performance.now();
    const mine = options.hello();
    const cancel = attempt({
      address,
      lookup,
      handshake: options.handshake,
      hello: mine,
      refuse(theirs) {
        const why = disagreement(options.hello(), theirs, peer === undefined ? undefined : [peer]);
        if (why !== undefined || theirs.twin === undefined) return why;
        options.rejected?.(theirs.twin);
        return `it refuses this process: another one with the same node id is connected, at ${theirs.twin}`;
      },
      greeted(connection) {
        attempts.delete(cancel);
        opened(connection);
      },
      failed(why, isRefused) {
        attempts.delete(cancel);
        refusal = isRefused ? `${where}: ${why}` : undefined;
        endFirstAttempt();
        complain(why, false);
        if (attempts.size === 0) tryLater(delayMs);
      },
    });
    attempts.add(cancel);
    tryLater(Math.max(HANGING_MS, delayMs));
    delayMs = Math.min(delayMs * 2, options.longestDelayMs);
  }

  function tryLater(ms: number): void {
    clearTimeout(retry);
    if (isClosed || isOpen()) return;
    // Jitter between half and all of the delay, so that nodes that start together do not retry in step.
    retry = setTimeout(tryOnce, ms * (0.5 + Math.random() / 2));
  }

  function isOpen(): boolean {
    return sending !== undefined && !isSilent;
  }

  /** Cancels all attempts, because one connection works. */
  function settle(): void {
    clearTimeout(retry);
    for (const cancel of attempts) cancel();
    attempts.clear();
    isSilent = false;
    refusal = undefined;
    endFirstAttempt();
    delayMs = options.firstDelayMs;
    logOpened();
  }

  function opened(connection: Greeted): void {
    sending?.abandon();
    settle();
    openedAt = performance.now();
    sending = openSending(connection, {
      ...options,
      closed(why) {
        sending = undefined;
        complain(why, true);
        if (attempts.size === 0) tryLater(delayMs);
      },
      silent(why) {
        isSilent = true;
        complain(why, true);
        tryOnce();
      },
      resumed: settle,
      noticed: (notice) => options.noticed?.(notice),
      dropped: (queuedBytes) =>
        dropping.about('queue', (leftOut) =>
          log.warn(
            { peer, queuedBytes, dropped: leftOut + 1 },
            `${where} reads too slowly: ${leftOut + 1} frames dropped since the last notice, ${queuedBytes} bytes are waiting`,
          ),
        ),
    });
    options.met?.(connection.theirs);
  }

  function logOpened(): void {
    const before = trouble;
    trouble = undefined;
    if (before === undefined || !before.wasOpen) return log.info({ peer }, `connected to ${where}`);
    const awayMs = Math.round(performance.now() - before.since);
    const text = `connected to ${where} again, after ${(awayMs / 1_000).toFixed(1)} s: ${before.why}`;
    if (isLogged) log.warn({ peer, awayMs, reason: before.why }, text);
    else log.debug({ peer, awayMs, reason: before.why }, text);
  }

  function complain(why: string, wasOpen: boolean): void {
    if (isClosed) return;
    if (trouble === undefined) {
      trouble = { why, since: performance.now(), wasOpen };
      isLogged = false;
    }
    if (isLogged) {
      complaints.about(why, () => log.info({ peer }, `still cannot reach ${where}: ${why}`));
      return;
    }
    const { why: first } = trouble;
    losing.about(trouble.wasOpen ? 'lost' : 'cannot reach', () => {
      isLogged = true;
      const what = trouble?.wasOpen === true ? 'lost the connection to' : 'cannot reach';
      log.warn({ peer, reason: first }, `${what} ${where}: ${first}; trying again`);
    });
  }

  tryOnce();
  return {
    isOpen,
    refusal: () => refusal,
    tried,
    openMs: () => (isOpen() ? performance.now() - openedAt : 0),
    holds: (series) => sending?.holds(series) === true,
    queued: (series) => sending?.queued(series) ?? [],
    sendSmall: (body) => sending?.sendSmall(body),
    sendLarge: (series, load) => sending?.sendLarge(series, load),
    tryNow() {
      const isTrying = attempts.size > 0 && performance.now() - triedAt < RECENT_MS;
      if (!isOpen() && !isClosed && !isTrying) tryOnce();
    },
    close() {
      isClosed = true;
      endFirstAttempt();
      clearTimeout(retry);
      for (const cancel of attempts) cancel();
      sending?.close();
      sending = undefined;
    },
  };
}
