/** The nodes of a user's machine as a client knows them: which one to ask next, and which endpoint has which node id. */

import { urlAt } from '../client/base-url.js';
import type { ClientOptions } from '../client/client-options.js';
import { checkEndpoints } from '../client/base-url.js';
import { Pacing } from '../client/attempts.js';
import { healthyNodes } from '../client/healthy-node.js';
import { beginExchange, exchange, openConnections, type Exchange } from '../client/http.js';

export interface MachineNodes {
  readonly count: number;
  readonly pacing: Pacing;
  /** The index of an endpoint in `pacing`. */
  placeOf(endpoint: string): number;
  /** The endpoint that is asked next. */
  preferred(): string;
  /** Calls `done` once, asynchronously. @returns a function that ends the request, and calls `done` at once. */
  ask(endpoint: string, body: string, done: (got: Exchange) => void): (reason: string) => void;
  after(endpoint: string): string;
  /** Prefers the endpoint after this one, unless another request has moved on already. */
  passOver(endpoint: string): void;
  /** Prefers the endpoint of a node. False if none of the endpoints is that node. */
  turnTo(node: number): Promise<boolean>;
  isClosed(): boolean;
  readonly close: () => Promise<void>;
}

/** Also the least time between two questions to one endpoint. */
const LOOKUP_MS = 1_000;

/** @throws TypeError for no endpoint, or one that is no URL. */
export function openMachineNodes({
  endpoints,
  tls,
  token,
}: Pick<ClientOptions, 'endpoints' | 'tls' | 'token'>): MachineNodes {
  checkEndpoints(endpoints);
  const connections = openConnections({ ...tls, ...(token === undefined ? {} : { token }) });
  const distinct = [...new Set(endpoints)];
  const origins = distinct.map((endpoint) => new URL(endpoint).origin);
  const healthy = healthyNodes(origins.length, (place) => connections.isAvoided(origins[place] as string));
  const pacing = new Pacing(distinct.length);
  const ids = new Map<string, number>();
  const lookups = new Map<string, { readonly at: number; readonly done: Promise<void> }>();
  let preferred = distinct[0] as string;
  let isClosed = false;

  const after = (endpoint: string): string =>
    distinct[(distinct.indexOf(endpoint) + 1) % distinct.length] as string;

  function lookUp(endpoint: string): Promise<void> {
    const last = lookups.get(endpoint);
    if (last !== undefined && performance.now() - last.at < LOOKUP_MS) return last.done;
    const done = exchange({
      method: 'GET',
      url: urlAt(endpoint, '/v1/node-id'),
      timeoutMs: LOOKUP_MS,
      connections,
    }).then(
      (got) => void (got.type === 'Answered' && got.status === 200 && ids.set(endpoint, Number(got.body))),
    );
    lookups.set(endpoint, { at: performance.now(), done });
    return done;
  }

  return {
    count: distinct.length,
    pacing,
    placeOf: (endpoint) => distinct.indexOf(endpoint),
    preferred: () => (preferred = distinct[healthy.from(distinct.indexOf(preferred))] as string),
    ask: (endpoint, body, done) =>
      beginExchange({ method: 'POST', url: urlAt(endpoint, '/v1/ask'), body, connections }, (got) => {
        if (got.type === 'Answered' && got.status === 200) healthy.answered(distinct.indexOf(endpoint));
        done(got);
      }),
    after,
    passOver(endpoint) {
      // The node must answer a lookup before the client turns to it again.
      ids.delete(endpoint);
      healthy.failed(distinct.indexOf(endpoint));
      if (preferred === endpoint) preferred = after(endpoint);
    },
    async turnTo(node) {
      const find = (): string | undefined => distinct.find((endpoint) => ids.get(endpoint) === node);
      if (find() === undefined && distinct.length > 1 && !isClosed) {
        await new Promise<unknown>((resolve) => {
          void Promise.all(
            distinct.map((endpoint) => lookUp(endpoint).then(() => find() && resolve(undefined))),
          ).then(resolve);
        });
      }
      preferred = find() ?? preferred;
      return find() !== undefined;
    },
    isClosed: () => isClosed,
    close() {
      isClosed = true;
      pacing.close();
      connections.destroy();
      return Promise.resolve();
    },
  };
}
