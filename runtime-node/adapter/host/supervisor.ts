/**
 * Supervises the user's code on a real node (`core/machine/supervision.ts`).
 *
 * Once a call was stopped, no supervisor of this process admits another one. That holds for other definitions too, because they may
 * use the same packages. `retirement.ts` then ends the node.
 */

import type { Admit, CallIdentity, Declined, Supervise } from '../../../core/machine/supervision.js';
import { StartRefused } from '../support/start-refused.js';
import {
  createNotedCalls,
  digestOfCall,
  type NamedCall,
  type NotedCall,
  type NotedCalls,
} from './noted-calls.js';
import { createRunningCalls } from './running-calls.js';
import { isDebugged } from './time-limit.js';
import { startWatchdog, type Watchdog } from './watchdog.js';

/** What a node tells its peers about its calls. */
export interface CallNews {
  /** It may be silent for this long. */
  readonly busyMs?: number;
  /** With `busyMs`: the call that keeps it busy, until it has `ended` (`running-calls.ts`). Release 0.7.0 ignores both. */
  readonly running?: NamedCall;
  readonly ended?: NamedCall;
  readonly slow?: NotedCall;
  readonly hung?: NotedCall;
}

export interface BatchOptions {
  /** After this time the batch begins no further call. */
  readonly shareMs: number;
  /** After this much processor time it is stopped. */
  readonly limitMs: number;
  /** Whether to decline a call that is known to be slow. Otherwise it is announced, and admitted. */
  readonly declinesSlow?: boolean;
  /** After a slow call, its kind rests for as long. So it takes at most half of the node's time. */
  readonly rests?: boolean;
  /** The peers are not told which call runs, so they run an equal one whatever becomes of this node. */
  readonly isUnnamed?: boolean;
}

export interface Peers {
  /**
   * Sends the news at once, without the event loop. That may interrupt the user's code at any instruction. So
   * it must not use the pool of small `Buffer`s, of which the user's code may just have filled a part.
   */
  tell(news: CallNews): void;
  /** False if only the first news of a batch leaves before the batch ends, as with TLS. */
  readonly canRepeat: boolean;
  /** Tells the node's own machine that this node, or the given peer, may be silent for this long. */
  report(forMs: number, peer?: number): void;
}

export interface PeerListener {
  heard(peer: number, news: CallNews): void;
  /** A peer has made a new connection. The old one may not have outlasted a long call. */
  connected(): void;
}

export interface Supervisor {
  supervise(options: BatchOptions): Supervise;
  connect(peers: Peers): PeerListener;
}

/** What all nodes of a process share. */
export interface Trust {
  readonly slow: NotedCalls;
  readonly hung: NotedCalls;
  /** Says which call was stopped. It never becomes undefined again. */
  lost: string | undefined;
  /** They are called once, after the turn that has stopped a call and before the next one. */
  readonly listeners: Set<(reason: string) => void>;
}

export function createTrust(): Trust {
  return { slow: createNotedCalls(), hung: createNotedCalls(), lost: undefined, listeners: new Set() };
}

export const PROCESS_TRUST: Trust = createTrust();

/** The silence that an announcement covers if it can be repeated, and that follows a slow call while the connections recover. */
const SHORT_SILENCE_MS = 2_000;
/** After a silence of this length, the peers may have stopped sending to this node. */
const LONG_SILENCE_MS = 1_000;
/** Only new notes are repeated, so that a node which restarts later with corrected code does not learn them again. */
const REPEAT_FOR_MS = 10_000;
/** An announcement names a call that has run this long. A batch of quick calls is announced too, but none of them is to blame. */
const NAMED_AFTER_MS = 25;

export interface SupervisorOptions {
  readonly trust?: Trust;
  readonly watchdog?: Watchdog;
  /** The processor time of the process. */
  readonly cpuMs?: () => number;
  readonly now?: () => number;
}

/** @throws StartRefused if this process has stopped a call. */
export function createSupervisor(options: SupervisorOptions = {}): Supervisor {
  const { trust = PROCESS_TRUST, cpuMs = processorMs, now = () => performance.now() } = options;
  if (trust.lost !== undefined) throw new StartRefused(trust.lost);
  // Under a debugger, the code may be paused for any time.
  const { watchdog = isDebugged() ? unwatched : startWatchdog() } = options;
  /** By kind. The user's definitions bound their number. */
  const restsUntil = new Map<string, number>();
  let peers: Peers | undefined;
  let lastNote: { readonly news: CallNews; readonly at: number } | undefined;
  let lastEnded: NamedCall | undefined;
  const ofPeers = createRunningCalls(now);

  const tell = (news: CallNews): void => peers?.tell(news);

  function tellNote(news: CallNews): void {
    lastNote = { news, at: now() };
    tell(news);
  }

  function runBatch(times: BatchOptions, batch: (admit: Admit) => void): boolean {
    const { shareMs, limitMs, declinesSlow = false, rests = false, isUnnamed = false } = times;
    const startedAt = now();
    const cpuBefore = cpuMs();
    let last:
      { readonly kind: string; readonly identity: () => CallIdentity; readonly at: number } | undefined;
    let running: NamedCall | undefined;
    let isAnnounced = false;
    let isSending = false;

    function announce(): void {
      isAnnounced = true;
      if (isSending) return;
      if (last !== undefined && !isUnnamed && now() - last.at >= NAMED_AFTER_MS)
        running ??= { kind: last.kind, digest: digestOfCall(last.kind, last.identity()) };
      const busyMs = SHORT_SILENCE_MS + (peers?.canRepeat === true ? 0 : limitMs);
      tell({ busyMs, ...(running && { running }) });
    }

    /** The watchdog cannot announce a long native call. */
    function announceAhead(): void {
      isAnnounced = true;
      isSending = true;
      tell({ busyMs: SHORT_SILENCE_MS + limitMs });
      isSending = false;
    }

    function admit(kind: string, identity: () => CallIdentity): Declined | undefined {
      if (trust.hung.has(kind, identity)) return 'hung';
      if (trust.lost !== undefined) return 'untrusted';
      const at = now();
      // The peers must soon learn that a named call has ended, and under TLS that news leaves only after the batch.
      if (running !== undefined || (last !== undefined && at - startedAt >= shareMs)) return 'late';
      const ofPeer = ofPeers.whyNotHere(kind, identity);
      if (ofPeer !== undefined) return ofPeer;
      if (startedAt < (restsUntil.get(kind) ?? startedAt)) return 'late';
      if (trust.slow.has(kind, identity)) {
        if (declinesSlow) return 'slow';
        announceAhead();
      }
      last = { kind, identity, at };
      return undefined;
    }

    const hasReturned = watchdog(() => batch(admit), limitMs, announce);
    const tookMs = now() - startedAt;
    // The end of a stopped call is told by its note, or a peer could begin it between the two.
    const ended = hasReturned ? running : undefined;
    lastEnded = ended ?? lastEnded;
    if (isAnnounced) tell({ busyMs: SHORT_SILENCE_MS, ...(ended && { ended }) });
    if (tookMs >= LONG_SILENCE_MS) peers?.report(SHORT_SILENCE_MS);
    if (!hasReturned) loseTrust(last?.kind ?? 'a call', limitMs);
    if (last === undefined) return hasReturned;
    if (!hasReturned) {
      tellNote({ hung: trust.hung.note(last.kind, last.identity()) });
      return false;
    }
    // The last call began within the share, so it has taken the rest. A pause of the process does not count.
    const overMs = tookMs <= 2 * shareMs ? 0 : Math.min(tookMs, cpuMs() - cpuBefore) - shareMs;
    if (overMs > shareMs) {
      tellNote({ slow: trust.slow.note(last.kind, last.identity()) });
      if (rests) restsUntil.set(last.kind, now() + overMs + shareMs);
    }
    return true;
  }

  function loseTrust(kind: string, limitMs: number): void {
    if (trust.lost !== undefined) return;
    const reason =
      `${kind} did not return within ${limitMs} ms, and was stopped halfway. ` +
      'That may have damaged variables of your modules and packages, so only a new process can run your code again';
    trust.lost = reason;
    process.nextTick(() => {
      for (const listener of trust.listeners) listener(reason);
    });
  }

  return {
    supervise: (times) => (batch) => runBatch(times, batch),
    connect(given) {
      peers = given;
      return {
        heard(peer, { busyMs, running, ended, slow, hung }) {
          if (busyMs !== undefined) given.report(busyMs, peer);
          if (running !== undefined) ofPeers.runs(peer, running, busyMs ?? 0);
          if (ended !== undefined) ofPeers.ended(peer, ended, true);
          if (hung !== undefined) ofPeers.ended(peer, hung, false);
          if (slow !== undefined) trust.slow.add(slow);
          if (hung !== undefined) trust.hung.add(hung);
        },
        connected() {
          if (lastEnded !== undefined) tell({ ended: lastEnded });
          if (lastNote !== undefined && now() - lastNote.at < REPEAT_FOR_MS) tell(lastNote.news);
        },
      };
    },
  };
}

function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

function unwatched(work: () => void): boolean {
  work();
  return true;
}
