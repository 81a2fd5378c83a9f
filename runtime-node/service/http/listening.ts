/** Opens the port for clients. */

import type { RequestListener } from 'node:http';
import type { FastifyInstance } from 'fastify';
import type { Address } from '../../adapter/support/address.js';
import { whyNotListening } from '../../adapter/support/listen.js';
import { StartRefused } from '../../adapter/support/start-refused.js';

export interface Api {
  /** Answers a request that came in on the port of the live page, with all checks of the API. */
  readonly serve: RequestListener;
  /** By code, how many requests were refused for overload or for their credentials. */
  readonly refusals: () => Readonly<Record<string, number>>;
  /**
   * @returns the listening address, with the real port if 0 was given.
   * @throws StartRefused that says what to do.
   */
  listen(address: Address): Promise<Address>;
  /** Takes no more connections, and resolves when every request under way is answered. */
  close(): Promise<void>;
}

export async function listenForClients(app: FastifyInstance, { host, port }: Address): Promise<Address> {
  try {
    await app.listen({ host, port });
  } catch (error) {
    throw new StartRefused(whyNotListening({ host, port }, 'clients', '--client', error));
  }
  const bound = app.server.address();
  return typeof bound === 'object' && bound !== null ? { host, port: bound.port } : { host, port };
}
