/** How a server's machine reaches its worker threads and the other nodes. */

import { nodeId, type NodeId } from '../../core/machine/units.js';
import type { NodeState } from '../../core/node/state.js';
import { nodeOfMember } from '../../core/placement/member-id.js';
import type { Roster } from '../../core/placement/roster.js';
import { decodeFrame, encodeFrame, encodeFramePieces } from '../../core/wire/messages/node-message.js';
import { parseAddress, type Address } from '../adapter/support/address.js';
import { shareOf } from '../adapter/support/memory-budget.js';
import { isLittleMemory, memoryLimit } from '../adapter/support/memory-limit.js';
import type { OpenParts } from '../adapter/support/open-parts.js';
import type { NodeAuth } from '../adapter/transport/node-auth.js';
import { MESSAGE_ORDER } from './message-order.js';
import type { ServerData } from './server-data.js';
import type { ServerOptions } from './server-options.js';
import { createThreads, type NodeThreads } from './threads/threads.js';
import { openSharedTransport, type SharedTransport } from './watches/relay-channel.js';

const FRAME_CODEC = { encode: encodeFrame, encodePieces: encodeFramePieces, decode: decodeFrame };

export interface ServerPeers {
  readonly threads: NodeThreads | undefined;
  readonly transport: SharedTransport;
  /** Must be called with the new state after each step of the node. */
  readonly follow: (state: NodeState) => void;
}

export interface PeerHooks {
  readonly auth: NodeAuth | undefined;
  readonly clientUrl: () => string;
  /** Stops the node, because a worker thread has failed or another process uses this node's id. */
  readonly stopFor: (reason: string) => void;
}

export async function openServerPeers(
  options: ServerOptions,
  { nodeOptions, upgrade, recorder }: ServerData,
  { auth, clientUrl, stopFor }: PeerHooks,
  parts: OpenParts,
): Promise<ServerPeers> {
  const { cluster, partitions, log } = options;
  const { node } = nodeOptions;
  const threads =
    options.threads === undefined || options.threads.count === 1
      ? undefined
      : createThreads({
          ...options.threads,
          node: nodeOptions,
          limits: options.limits ?? {},
          savesMemory: isLittleMemory(memoryLimit(options.memoryBytes)),
          log,
          onFatal: stopFor,
        });
  parts.add('threads', threads?.close);
  const transport = await openSharedTransport({
    cluster,
    node,
    partitions,
    listen: options.peerAddress,
    auth,
    peers: othersOf(node, options.peers),
    isOpen: nodeOptions.meta,
    seeds: options.seeds ?? [],
    ...advertisedOf(options),
    clientUrl,
    codec: recorder?.tap(FRAME_CODEC) ?? FRAME_CODEC,
    order: MESSAGE_ORDER,
    maxQueuedBytes: shareOf('queueForPeer', memoryLimit(options.memoryBytes)),
    maxRepeatedBytes: shareOf('requestsForPeer', memoryLimit(options.memoryBytes)),
    ...upgrade.transportOptions,
    log,
    onRejected(reason) {
      log.fatal({ event: 'rejected' }, `${reason}. This node stops`);
      stopFor(reason);
    },
  });
  parts.add('transport', () => transport.close());
  const followPeers = followRoster(options, node, (peers) => transport.setPeers(peers));
  const follow = (state: NodeState): void => {
    threads?.follow(state);
    upgrade.follow(state, transport);
    followPeers(state);
    transport.setRelayPeers(state.identity?.verified);
  };
  return { threads, transport, follow };
}

/** The address at which the other nodes reach this one, if it differs from its listening address. */
function advertisedOf({ advertised, peers, node }: ServerOptions): { readonly advertised?: Address } {
  const known = advertised ?? peers.get(node);
  return known === undefined ? {} : { advertised: known };
}

function othersOf(node: NodeId, addresses: ReadonlyMap<number, Address>): ReadonlyMap<NodeId, Address> {
  return new Map([...addresses].filter(([id]) => id !== node).map(([id, address]) => [nodeId(id), address]));
}

/**
 * Keeps the transport's addresses of the other nodes current. They come from the command line until the node knows a roster (the
 * cluster's member list). Then they come from the newest roster: the one that the node has applied, or a later one that it has
 * seen written.
 */
function followRoster(
  { peers }: ServerOptions,
  node: NodeId,
  setPeers: (peers: ReadonlyMap<NodeId, Address>) => void,
): (state: NodeState) => void {
  let followed: Roster | undefined;
  return ({ membership: { roster, book } }) => {
    const newest = roster !== undefined && roster.version >= (book?.version ?? 0) ? roster : book;
    if (newest === undefined || newest === followed) return;
    followed = newest;
    const addresses = new Map<number, Address>();
    for (const member of newest.members) {
      const id = nodeOfMember(member.node);
      const address = parseAddress(member.address) ?? peers.get(id);
      if (address !== undefined) addresses.set(id, address);
    }
    setPeers(othersOf(node, addresses));
  };
}
