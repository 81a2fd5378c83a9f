/**
 * What a leader keeps for one term. None of it is on the disk, and all of it goes when the node steps down, because another leader
 * may replace the entries from which it was computed. Files of the flight recorder have these fields, so keep their names.
 *
 * Only the leader runs the user's code. An entry has the results, and the followers copy them. A request moves like this:
 *
 *     queue --(its commands run)--> ahead --(the entry is committed)--> answered
 *       `--(a command writes more than one entry holds)--> large --(its last entry is proposed)--> ahead
 *
 * So a request is in exactly one of `queue`, `large.answers` and the `answers` in `ahead`. Whoever drops one of them must tell its
 * clients to retry. A request with several commands stays first in `queue` until the last has run, even if the log has the others.
 *
 * `queuedBytes`, `newest` and `watchers` follow from other fields, and only save a walk over them. `assertLead` checks the relations
 * that cost constant time.
 */

import { fifoPeek, type Fifo } from '../collections/fifo.js';
import type { OrderedMap } from '../collections/ordered-map.js';
import { assert } from '../machine/assert.js';
import type { Term } from '../machine/units.js';
import type { Agenda, EffectCall, Times } from './agenda.js';
import type { Contents } from './contents.js';
import type { Edit } from './patch.js';
import type { Asker, Session } from './protocol.js';
import type { Replica } from './replica.js';
import type { Handled, Heading } from './results.js';
import type { Use } from './uses.js';

export interface Lead {
  /** The record is valid only while the node leads in this term. */
  readonly term: Term;

  /** The requests whose commands have not all run yet, in the order of their arrival. */
  readonly queue: Fifo<Queued>;
  /** The sum of `bytes` in `queue`. Above a limit, new requests are turned away. */
  readonly queuedBytes: number;

  /**
   * This term's entries with results that are not applied yet, each with the state after it:
   *
   *     applied index < first index < ... < last index <= last index of the log
   *
   * The gaps are entries without results, such as changes of the members. Only further commands see these states. Reads, watches and
   * effects use the committed state, because these entries may still be lost.
   */
  readonly ahead: Fifo<Ahead>;
  /** The last of `ahead`. So undefined means that all of this term's results are committed. */
  readonly newest: Ahead | undefined;
  /** When it made its last entry, or else when it began to lead. Times are by the node's monotonic clock, unless they say otherwise. */
  readonly proposedAt: number;
  /** Undefined until all entries of earlier terms are applied. Until then it makes no entry with results, and begins no effect. */
  readonly clock: Clock | undefined;

  /** The last turn has left work that can go on at once, so the next turn must not wait for an event. `advanceClock` resets it. */
  readonly hasBacklog: boolean;
  /**
   * The next entry takes the leader's own commands (due timers and results of effects) before the requests in `queue`. It alternates
   * while entries leave a backlog, so that neither side starves the other.
   */
  readonly isOwnFirst: boolean;

  /**
   * The next command did not fit into the time of a normal turn, and has changed nothing. It waits for a long turn, in which it runs
   * alone. Never true while `large` is set or a migration is under way.
   */
  readonly hasSlowCommand: boolean;
  /** The reads that wait for a long turn. */
  readonly slowReads: readonly OpenRead[];
  /** The reads that have used up a long turn, by the digest of their name and input. They are refused until that time. */
  readonly hungReads: readonly { readonly tag: string; readonly until: number }[];
  /**
   * A turn in which the leader may be silent for long. It is announced first, so that the followers do not campaign. Only the work of
   * its `kind` ends it, so that work must be waiting: `hasSlowCommand` or `slowReads`.
   */
  readonly longTurn: LongTurn | undefined;
  /** A long turn has just run. The next turn then allows for the silence before it checks the quorum. */
  readonly hasRunLong: boolean;

  /** While it is set, no other command runs and no migration begins: its rows were computed on the state without them. */
  readonly large: LargeResult | undefined;
  /**
   * The number of edits of `large`, or of the migration, that it has proposed in batches. It is 0 if neither is under way. A batch
   * that begins at 0 replaces those that the replicas keep, so a reset begins the whole series again.
   */
  readonly staged: number;

  /** The committed calls of effects on which it works (`call-windows.ts`). One leaves when the entry with its result is committed. */
  readonly calls: readonly OpenCall[];
  /** The other committed calls, if there are any. */
  readonly backlog?: Backlog | undefined;
  /** The orders of an operator (`mending.ts`): the timers to fire or to remove now, and whether to take the time back. */
  readonly ordered?: readonly { readonly id: string; readonly type: 'Retry' | 'Drop' }[];
  readonly resetsClock?: boolean;
  /** For the node's log only: why the command of a timer or a result was last refused. */
  readonly ownRefusal: { readonly outcome: string } | undefined;

  /** By the encoded name and input of their read. Each has somebody waiting, or `keptUntil`. */
  readonly watches: OrderedMap<Watch>;
  /** The sum of `waiting.length` in `watches`. Above a limit, clients must poll. */
  readonly watchers: number;
  /** When the watches were last checked, at which applied index, and when they are due again. */
  readonly watched: {
    readonly at: number;
    readonly index: number;
    readonly dueAt: number;
    /** The state up to which the stale watches are marked (`watches.ts`). */
    readonly basis?: Pick<Replica, 'contents' | 'version'>;
  };
}

/** @param lead of the present term. */
export function assertLead(lead: Lead, applied: number): void {
  const { queue, queuedBytes, ahead, newest, longTurn, watches, watchers } = lead;
  // A sum that drifts would in time turn all clients away.
  assert(
    (fifoPeek(queue) === undefined) === (queuedBytes === 0),
    () => `the queue and its size of ${queuedBytes} bytes disagree`,
  );
  assert(
    watchers >= 0 && (watches.size > 0 || watchers === 0),
    () => `${watches.size} watches have ${watchers} watchers`,
  );
  // An entry that stays would keep its clients, and those of all later entries, waiting.
  const oldest = fifoPeek(ahead);
  assert(
    oldest === undefined || oldest.index > applied,
    () => `entry ${oldest?.index} is still ahead, but ${applied} is applied`,
  );
  // The next command would run on an outdated state.
  assert(
    (oldest === undefined) === (newest === undefined),
    () => `the entries ahead begin with ${oldest?.index}, but the newest is ${newest?.index}`,
  );
  // The announcement would never end, and would keep the other kind from its long turn.
  assert(
    longTurn === undefined ||
      (longTurn.kind === 'slowCommand' ? lead.hasSlowCommand : lead.slowReads.length > 0),
    () => `a long turn is announced for ${longTurn?.kind}, but nothing waits for it`,
  );
}

export interface OpenRead {
  readonly asker: Asker;
  readonly request: string;
}

export interface LongTurn {
  readonly kind: 'slowCommand' | 'slowReads';
  readonly at: number;
  /** How much longer the followers wait. */
  readonly busyMs: number;
}

/**
 * A command that has run, and whose edits are too many for one entry. The leader proposes them in batches, which the replicas only
 * keep. A last entry applies them all, and gives the state these `contents` and this `agenda`.
 */
export interface LargeResult extends Pick<Ahead, 'answers'> {
  readonly heading: Heading;
  readonly edits: readonly Edit[];
  readonly handled: Handled;
  readonly contents: Contents;
  readonly agenda: Agenda;
}

export interface Clock {
  /** The service's clock, which timers use, and the node's own at that moment. It is never behind the clock in the log. */
  readonly ms: number;
  readonly at: number;
  /** The timers before these times may fire. They advance once in a heartbeat, so that a timer which sets itself again cannot spin. */
  readonly due: Times;
  readonly dueAt: number;
}

export interface Queued {
  readonly asker: Asker;
  /** Encoded, like the caller. */
  readonly commands: readonly string[];
  readonly caller: string | undefined;
  readonly user: string;
  readonly isBatch: boolean;
  readonly session: Session | undefined;
  readonly known: Omit<Session, 'since'> | undefined;
  /** The header `Idempotency-Key`. `known` then has the key that release 0.7.0 made of it. */
  readonly header?: string;
  readonly version: number | undefined;
  readonly bytes: number;
}

export interface Ahead {
  readonly index: number;
  /** The state after the entry. It becomes the committed state as it is, so it must equal what a follower makes of the entry. */
  readonly replica: Replica;
  /** They are sent when the entry is committed. That holds for refusals too, which depend on the entries before them. */
  readonly answers: readonly (readonly [Asker, string])[];
}

export interface OpenCall {
  readonly call: EffectCall;
  readonly failures: number;
  readonly error?: string;
  readonly phase:
    /** By the service's clock. */
    | { readonly type: 'Waiting'; readonly untilMs: number }
    /** The host runs the attempt. It times out by the node's clock. */
    | { readonly type: 'Running'; readonly timeoutAt: number }
    /** It has its encoded `Result`, which is not committed yet. */
    | { readonly type: 'Ended'; readonly result: string };
}

export interface Backlog {
  /** The last row of the calls that the leader has looked at. */
  readonly lastId: string;
  /** The ids of the waiting calls, by their effect and id. */
  readonly queued: OrderedMap<string>;
  /** The ids of those with a deadline, in its order. */
  readonly deadlines: OrderedMap<string>;
}

/** All who wait for another answer of one read. */
export interface Watch {
  readonly tag: string;
  readonly readsTime: boolean;
  /** What the read has used. */
  readonly uses: readonly Use[];
  /** Some of that has changed since. */
  readonly isStale?: true;
  readonly keptUntil?: number;
  readonly waiting: readonly { readonly asker: Asker; readonly until: number }[];
}
