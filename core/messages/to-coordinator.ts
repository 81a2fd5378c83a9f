/** Messages to the coordinator, which has the sessions of this node's clients and runs their transactions. */

import type { NodeId } from '../machine/units.js';
import type {
  SessionOptions,
  StartTransaction,
  TransactionHandle,
  TransactionPriority,
} from '../transactions/calls.js';
import type { Verdict } from '../transactions/commit-state.js';
import type { Ready } from '../transactions/one-round/state.js';
import type { SessionCall, SessionInput } from '../transactions/session-state.js';
import type { AskerAnswer } from './asking.js';
import type { CallSite } from './call-site.js';
import type { ForwardAnswer, SessionMessage } from './node-message.js';

export type ToCoordinator =
  /** A client of this node begins a transaction, or calls one. */
  | {
      readonly to: 'coordinator';
      readonly type: 'TransactionRequested';
      readonly token: number;
      readonly call: StartTransaction | SessionCall;
    }
  /** A message about a session, from the coordinator of another node. */
  | {
      readonly to: 'coordinator';
      readonly type: 'MessageReceived';
      readonly from: NodeId;
      readonly message: SessionMessage;
    }
  /** Repeat a step of a session. It has waited to learn recent log indexes of partitions that this node does not host. */
  | {
      readonly to: 'coordinator';
      readonly type: 'RoutesKnown';
      readonly session: number;
      readonly input: SessionInput;
    }
  | ({ readonly to: 'coordinator'; readonly type: 'Answered' } & AskerAnswer)
  /** A leader's answer that no request waits for any more, because a duplicate of the request was executed late. */
  | {
      readonly to: 'coordinator';
      readonly type: 'LateAnswer';
      readonly answer: Pick<ForwardAnswer, 'group' | 'result'>;
    }
  /**
   * Begin a session for a script. The scripts actor gets `SessionBegun`. `admittedAs` is the admission slot, which is freed with
   * the session.
   */
  | {
      readonly to: 'coordinator';
      readonly type: 'BeginSession';
      readonly site: CallSite;
      readonly options: SessionOptions;
      readonly admittedAs: TransactionPriority | undefined;
    }
  /** A script calls its session. The scripts actor gets `SessionAnswered`. */
  | {
      readonly to: 'coordinator';
      readonly type: 'CallSession';
      readonly site: CallSite;
      readonly call: SessionCall;
    }
  /** Commit a script without a session in one round. The scripts actor gets `Voted`. */
  | {
      readonly to: 'coordinator';
      readonly type: 'CommitScript';
      readonly site: CallSite;
      readonly ready: Ready;
      /** False if it is to be the only member of its commit. */
      readonly mayShare: boolean;
    }
  /** The search for a deadlock has reached a session whose request a leader keeps. */
  | { readonly to: 'coordinator'; readonly type: 'Probed'; readonly session: number }
  /** The result of a session's one-round commit. */
  | {
      readonly to: 'coordinator';
      readonly type: 'Voted';
      readonly session: number;
      readonly verdict: Verdict;
    }
  /** A script is over: roll its session back, unless it is over or is being committed. */
  | {
      readonly to: 'coordinator';
      readonly type: 'DiscardSession';
      readonly handle: TransactionHandle;
    }
  | { readonly to: 'coordinator'; readonly type: 'TimerDue' };
