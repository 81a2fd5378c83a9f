/** Asks a node for its hello, without becoming its peer. */

import { randomUUID } from 'node:crypto';

import { FIRST_CLUSTER_VERSION } from '../../../core/versions/cluster-version.js';
import type { Address } from '../support/address.js';
import { attempt } from './attempt.js';
import { protocolsAt, type Hello } from './hello.js';
import type { Handshake } from './node-auth.js';

export type Asked =
  | { readonly type: 'Hello'; readonly hello: Hello }
  /** A process runs there, but the authentication has failed. */
  | { readonly type: 'Refused'; readonly why: string }
  | { readonly type: 'Silent' };

/** The question names the protocols of all releases and no address, so a node of any release answers it without a complaint. */
export function askHello(
  address: Address,
  { cluster, node, partitions }: Pick<Hello, 'cluster' | 'node' | 'partitions'>,
  handshake: Handshake | undefined,
): Promise<Asked> {
  const protocols = protocolsAt(FIRST_CLUSTER_VERSION);
  return new Promise((resolve) => {
    attempt({
      address,
      handshake,
      hello: { ...protocols, cluster, node, partitions, address: '', client: '', run: randomUUID() },
      refuse: () => undefined,
      greeted({ socket, theirs }) {
        socket.destroy();
        resolve({ type: 'Hello', hello: theirs });
      },
      failed: (why, isRefused) => resolve(isRefused ? { type: 'Refused', why } : { type: 'Silent' }),
    });
  });
}
