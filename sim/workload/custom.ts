/** Clients that the author of a system writes: their operations are the requests themselves. */

import type { Arbitrary } from 'fast-check';
import type { Operation } from '../check/linearizability/history.js';
import { drawValues, isArbitrary, SEEDS } from './arbitrary.js';
import type { ClientContext, ClientOptions, Judgement, Workload } from './workload.js';

/** The requests of a workload's clients, and how they read the answers. */
export interface ClientsOf<Settings, Request, Answer> extends ClientOptions<Request, Answer> {
  /**
   * An arbitrary of fast-check for the requests, or a function that returns a client's `number`th request or an arbitrary for it.
   * `below(n)` draws a whole number from [0, n).
   */
  readonly ask: Arbitrary<Request> | Asking<Settings, Request>['ask'];
  /** A request that follows from earlier answers, such as the release of a lock with its token. Undefined leaves the choice to `ask`. */
  next?(context: ClientContext<Settings, Request, Answer>): Arbitrary<Request> | Request | undefined;
  /** For `assumes.majorityProgresses`, which needs it: whether a final answer shows progress, as a successful write does. */
  isProgress?(answer: Answer, request: Request): boolean;
  /** The `key` of a request in the history. `linearizable` checks each key alone. */
  key?(request: Request): string;
  /** The requests that every healed node gets at the very end. Without them, each node must answer three ordinary requests. */
  finalReads?(settings: Settings): readonly Request[];
  /** Judges the whole history at the end, for instance with `linearizable`. Times are virtual microseconds. */
  judge?(history: readonly Operation<Request, Answer>[]): Judgement;
}

interface Asking<Settings, Request> {
  ask(
    client: number,
    number: number,
    below: (n: number, salt?: number) => number,
    settings: Settings,
  ): Arbitrary<Request> | Request;
}

/** No salt of the author is as high. */
const ARBITRARY_SALT = 1_000_000;

export function asWorkload<Settings, Request, Answer>(
  clients: ClientsOf<Settings, Request, Answer>,
): Workload<Settings, Request, Answer, Request> {
  // The user's clients may be an instance of a class, whose methods a spread would lose.
  const names = [
    'accepts',
    'settles',
    'isProgress',
    'node',
    'redirect',
    'key',
    'finalReads',
    'judge',
  ] as const;
  const methods = names.flatMap((name) =>
    clients[name] === undefined ? [] : [[name, clients[name].bind(clients)]],
  );
  return {
    ...(Object.fromEntries(methods) as Pick<typeof clients, (typeof names)[number]>),
    ...(clients.workload && { workload: clients.workload }),
    mayAskAgain: clients.mayAskAgain === true,
    checks: 'clients.judge',
    next(context) {
      const { client, number, below, settings } = context;
      let asked: unknown = clients.next?.(context);
      if (asked === undefined)
        asked =
          typeof clients.ask === 'function' ? clients.ask(client, number, below, settings) : clients.ask;
      return (isArbitrary(asked) ? drawValues(asked, below(SEEDS, ARBITRARY_SALT), 1)[0] : asked) as Request;
    },
    toRequest: (request) => request,
  };
}
