/** The retry loop of a simulated client: it repeats a request on other nodes until it gets an answer or gives up. */

import type { NodeId } from '../../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../../core/messages/admin.js';
import type { TransactionAnswer, TransactionRequest } from '../../../core/transactions/calls.js';
import type { Attempts } from '../../workload/load.js';

export type AnyRequest = NodeRequest | TransactionRequest;
export type AnyAnswer = NodeAnswer | TransactionAnswer;

/** The functions through which a simulated client of transactions reads the time, sets timers and sends requests. */
export interface ClientEnvironment {
  readonly nowUs: () => number;
  readonly isCalm: () => boolean;
  readonly later: (us: number, call: () => void) => void;
  /** Sends a request to a random node. `salt` determines the draw. */
  readonly ask: (salt: number, request: AnyRequest, hear: (answer: AnyAnswer, node: NodeId) => void) => void;
  /** The time without an answer after which another node is asked. */
  readonly timeoutUs: number;
  /** Whether the cluster takes the conditions of deletes and extensions. */
  readonly takesConditions: boolean;
  /** Records a coverage point. */
  readonly reach: (feature: string) => void;
}

export interface ClientRequest {
  readonly request: () => AnyRequest;
  /** Takes the place of `request` for a write with a mark. */
  readonly attempts?: Attempts<NodeRequest, NodeAnswer> | undefined;
  /** A number from which the node for each attempt is drawn, together with the number of the attempt. */
  readonly salt: number;
  /** Whether the first attempt goes to two nodes at once. */
  readonly twice: boolean;
  /** For how long the client retries, in microseconds. It retries five times as long after the faults have ended. */
  readonly timeoutUs: number;
  /** Interprets an answer. Returns the client's next action, or `again` if the outcome is not known yet. */
  readonly hear: (answer: AnyAnswer, node: NodeId) => 'again' | (() => void);
  /** Called with each answer that arrives after the client has accepted another one, or has given up. */
  readonly late?: (answer: AnyAnswer, node: NodeId) => void;
  readonly giveUp: () => void;
}

const MS = 1_000;
const PAUSE_US = 20 * MS;
const CALM_ATTEMPTS = 5;

/**
 * Repeats the same request until its outcome is known, or its time is over. Each attempt goes to a random node, which may forward
 * it to a leader that does not answer.
 */
export function askUntilKnown(front: ClientEnvironment, question: ClientRequest): void {
  const { hear, late, giveUp, request, salt, timeoutUs } = question;
  const sinceUs = front.nowUs();
  let asked = 0;
  let over = false;
  const askOnce = (): number => {
    asked += 1;
    const mine = asked;
    const own = question.attempts?.();
    front.ask(salt * 256 + (mine % 256), own?.request ?? request(), (answer, node) => {
      if (over) {
        late?.(answer, node);
        return;
      }
      const next = own?.heard(answer as NodeAnswer) === 'forgotten' ? giveUp : hear(answer, node);
      if (next === 'again') {
        if (mine === asked) front.later(PAUSE_US + (mine % 4) * 5 * MS, attempt);
        return;
      }
      over = true;
      next();
    });
    return mine;
  };
  const attempt = (): void => {
    if (over) return;
    const timeout = timeoutUs * (front.isCalm() ? CALM_ATTEMPTS : 1);
    if (front.nowUs() - sinceUs > timeout) {
      over = true;
      giveUp();
      return;
    }
    if (question.twice && asked === 0) askOnce();
    const mine = askOnce();
    front.later(front.timeoutUs, () => {
      if (mine === asked) attempt();
    });
  };
  attempt();
}
