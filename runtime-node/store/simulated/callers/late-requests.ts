/**
 * The connections of a simulated client, which behave as if they passed a proxy that stalls. TCP alone never does this: a write
 * arrives after its retry and after later calls, although its sender has given it up. Or its answer is lost, and the client learns
 * of that only after later calls.
 */

import { WRITE_ROUTES } from '../../../../sim/store/processes/late-writes.js';
import type { Connections, Outcome } from '../../../service/client/http-connections.js';
import { reach } from '../../../tester/facts.js';
import { below, oneOf } from './chance.js';

export interface Sent {
  readonly request: string;
  readonly at: number;
}

export interface LateConnections extends Connections {
  /** Resolves when each request that is held back now has been delivered. */
  delivered(): Promise<void>;
  /** The client's newest request with this text; undefined if it has sent none lately. */
  lastSent(text: string): Sent | undefined;
}

/** A request is held until the client has got this many further answers. */
const LATER_ANSWERS = [2, 5, 10, 20, 40];
/** No wait is longer, because a client may have nothing else to ask. */
const LONGEST_WAIT_MS = 1_500;
const REMEMBERED_REQUESTS = 50;
const CUT: Outcome = { type: 'Lost', reason: 'the proxy has closed the connection' };

/** @param percent the share of the writes that stall. The first write of each route stalls more often. */
export function withLateRequests(connections: Connections, percent: number): LateConnections {
  const held = new Set<Promise<void>>();
  const unused = new Set(Object.keys(WRITE_ROUTES));
  const waits = new Set<{ left: number; readonly end: () => void }>();

  const sent: Sent[] = [];

  function countAnswer(): void {
    for (const wait of waits) if ((wait.left -= 1) === 0) wait.end();
  }

  function laterAnswers(): Promise<void> {
    return new Promise((resolve) => {
      const wait = {
        left: oneOf(LATER_ANSWERS),
        end(): void {
          clearTimeout(timer);
          waits.delete(wait);
          resolve();
        },
      };
      const timer = setTimeout(wait.end, LONGEST_WAIT_MS);
      waits.add(wait);
    });
  }

  function deliver(url: URL, request: string): Promise<void> {
    return new Promise((resolve) => {
      const giveUp = connections.ask(url, request, () => resolve());
      setTimeout(giveUp, 2 * LONGEST_WAIT_MS, 'the proxy waits no longer');
    });
  }

  /** Returns the function with which the client gives the request up. */
  function stall(
    url: URL,
    request: string,
    routes: readonly string[],
    done: (outcome: Outcome) => void,
  ): (reason: string) => void {
    let isOpen = true;
    let onEnd = (): void => undefined;
    const end = (outcome: Outcome): void => {
      if (!isOpen) return;
      isOpen = false;
      done(outcome);
      onEnd();
    };
    const holdBack = async (cutAfterMs: number): Promise<void> => {
      setTimeout(end, cutAfterMs, CUT);
      await new Promise<void>((resolve) => (onEnd = resolve));
      await laterAnswers();
      for (const route of routes) reach(WRITE_ROUTES[route] as string);
      await deliver(url, request);
    };
    const loseAnswer = (): Promise<void> =>
      deliver(url, request)
        .then(laterAnswers)
        .then(() => end(CUT));
    const stalled =
      below(4) === 0 ? loseAnswer() : holdBack(below(4) === 0 ? LONGEST_WAIT_MS : 1 + below(20));
    held.add(stalled);
    void stalled.then(() => held.delete(stalled));
    return (reason: string): void => end({ type: 'Lost', reason });
  }

  return {
    ...connections,
    delivered: () => Promise.all(held).then(() => undefined),
    lastSent: (text) => sent.findLast(({ request }) => request.includes(text)),
    ask(url, request, done, streaming) {
      if (sent.push({ request, at: performance.now() }) > REMEMBERED_REQUESTS) sent.shift();
      // A joined request has the route of each call in its body.
      const routes = Object.keys(WRITE_ROUTES).filter(
        (route) => url.pathname === route || request.includes(`"${route}"`),
      );
      const isFirst = routes.filter((route) => unused.delete(route)).length > 0;
      if (routes.length > 0 && below(100) < (isFirst ? 3 * percent : percent)) {
        streaming?.sent();
        return stall(url, request, routes, done);
      }
      const counted = (outcome: Outcome): void => {
        done(outcome);
        if (outcome.type === 'Answered') countAnswer();
      };
      return connections.ask(url, request, counted, streaming);
    },
  };
}
