/** What a leader keeps for one term. None of it is stored, and all of it goes when the node steps down. */

import type { Fifo } from '../collections/fifo.js';
import type { OrderedMap } from '../collections/ordered-map.js';
import type { Term } from '../machine/units.js';
import type { Agenda, EffectCall, Times } from './agenda.js';
import type { Contents } from './contents.js';
import type { Edit } from './patch.js';
import type { Asker, Session } from './protocol.js';
import type { Replica } from './replica.js';
import type { Handled, Heading } from './results.js';

export interface Lead {
  readonly term: Term;
  /** The requests whose commands have not all run yet. */
  readonly queue: Fifo<Queued>;
  readonly queuedBytes: number;
  /** Its entries with results that are not committed yet, and the last of them. No read sees these states. */
  readonly ahead: Fifo<Ahead>;
  readonly newest: Ahead | undefined;
  /** Undefined until all entries of earlier terms are applied. */
  readonly clock: Clock | undefined;
  /** When it made its last entry. */
  readonly proposedAt: number;
  /** The last turn has left work. Timers and clients then take turns in going first. */
  readonly hasBacklog: boolean;
  readonly isOwnFirst: boolean;
  /** The next command needs a long turn, and so do these reads. */
  readonly hasSlowCommand: boolean;
  readonly slowReads: readonly OpenRead[];
  /** The reads that have used up a long turn, by the digest of their name and input. They are refused until that time. */
  readonly hungReads: readonly { readonly tag: string; readonly until: number }[];
  /** The long turn that is announced, and whether the last turn was one. */
  readonly longTurn: LongTurn | undefined;
  readonly hasRunLong: boolean;
  readonly large: LargeResult | undefined;
  /** The committed calls of effects, in their order. */
  readonly calls: readonly OpenCall[];
  /** By the encoded name and input of their read. */
  readonly watches: OrderedMap<Watch>;
  readonly watchers: number;
  /** When the watches were last checked, at which applied index, and when they are due again. */
  readonly watched: { readonly at: number; readonly index: number; readonly dueAt: number };
  /** The number of edits of the migration or of `large` that it has proposed. */
  readonly staged: number;
  /** For the log: why the command of a timer or a result was last refused. */
  readonly ownRefusal: { readonly outcome: string } | undefined;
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

/** A command that has run, and whose rows the leader is proposing. */
export interface LargeResult extends Pick<Ahead, 'answers'> {
  readonly heading: Heading;
  readonly edits: readonly Edit[];
  readonly handled: Handled;
  readonly contents: Contents;
  readonly agenda: Agenda;
}

export interface Clock {
  /** The service's clock, and the node's own at that moment. */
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
  readonly version: number | undefined;
  readonly bytes: number;
}

export interface Ahead {
  readonly index: number;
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

/** All who wait for another answer of one read. */
export interface Watch {
  readonly tag: string;
  /** The applied index at which the read gave that tag. */
  readonly index: number;
  readonly readsTime: boolean;
  readonly waiting: readonly { readonly asker: Asker; readonly until: number }[];
}
