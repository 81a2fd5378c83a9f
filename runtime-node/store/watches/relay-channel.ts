/**
 * Carries the relay messages of watches, by which a node gets the changes of partitions that it has no replica of. They share the
 * connections between nodes with the messages of the state machines.
 */

import { nodeId } from '../../../core/machine/units.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import { bytesOfItem } from '../../../core/watches/history.js';
import type { RelayMessage } from '../../../core/watches/relay-messages.js';
import { decodeRelayFrame, encodeRelayFrame, isRelayFrame } from '../../../core/wire/messages/relay.js';
import type { Codec } from '../../adapter/host/codec.js';
import type { TransportOptions } from '../../adapter/transport/options.js';
import { openTransport, type Transport } from '../../adapter/transport/transport.js';

export interface RelayChannel {
  /** Sends relay messages to a node. They may be lost. */
  send(to: number, messages: readonly RelayMessage[]): void;
  listen(receive: (from: number, message: RelayMessage) => void): void;
}

export interface SharedTransport extends Transport<NodeMessage> {
  readonly relay: RelayChannel;
  /** Relay messages pass only from and to these nodes. Undefined lets all pass. */
  setRelayPeers(peers: readonly number[] | undefined): void;
}

type PeerMessage = NodeMessage | RelayMessage;

/** A relay answer above this size counts as large, because sending it would delay the heartbeats behind it. */
const LARGE_BYTES = 64 << 10;

/**
 * Like `openTransport`, but the connections also carry the relay messages of watches. Each frame has either relay messages or
 * messages of the state machine.
 */
export async function openSharedTransport(options: TransportOptions<NodeMessage>): Promise<SharedTransport> {
  const { codec, order } = options;
  const transport = await openTransport<PeerMessage>({
    ...options,
    codec: sharedCodec(codec),
    order: {
      seriesOf: (message) => (isRelayed(message) ? undefined : order?.seriesOf(message)),
      isLarge: (message) => (isRelayed(message) ? isLarge(message) : order?.isLarge(message) === true),
      placeOf: (message) => (isRelayed(message) ? undefined : order?.placeOf?.(message)),
      requestOf: (message) => (isRelayed(message) ? undefined : order?.requestOf?.(message)),
    },
  });
  let relayed: Parameters<RelayChannel['listen']>[0] | undefined;
  let relayPeers: readonly number[] | undefined;
  const mayRelay = (peer: number): boolean => peer === options.node || (relayPeers?.includes(peer) ?? true);
  transport.followProcesses((peer) => void (relayPeers = relayPeers?.filter((other) => other !== peer)));
  return {
    ...transport,
    setRelayPeers: (peers) => void (relayPeers = peers),
    start: (receive) =>
      transport.start((from, messages) => {
        if (!areRelayed(messages)) return receive(from, messages as readonly NodeMessage[]);
        if (mayRelay(from)) for (const message of messages) relayed?.(from, message);
      }),
    relay: {
      send(to, messages) {
        if (mayRelay(to)) transport.send(nodeId(to), messages);
      },
      listen: (receive) => void (relayed = receive),
    },
  };
}

function sharedCodec(codec: Codec<readonly NodeMessage[]>): Codec<readonly PeerMessage[]> {
  const encode = (messages: readonly PeerMessage[]): Uint8Array =>
    areRelayed(messages) ? encodeRelayFrame(messages) : codec.encode(messages as readonly NodeMessage[]);
  return {
    encode,
    encodePieces: (messages) =>
      (areRelayed(messages) ? undefined : codec.encodePieces?.(messages as readonly NodeMessage[])) ?? [
        encode(messages),
      ],
    decode: (bytes) => (isRelayFrame(bytes) ? decodeRelayFrame(bytes) : codec.decode(bytes)),
  };
}

function areRelayed(messages: readonly PeerMessage[]): messages is readonly RelayMessage[] {
  return messages[0] !== undefined && isRelayed(messages[0]);
}

function isRelayed(message: PeerMessage): message is RelayMessage {
  const { type } = message;
  return type === 'HistoryAsk' || type === 'HistoryAnswer' || type === 'HistoryRefusal';
}

function isLarge(message: RelayMessage): boolean {
  if (message.type !== 'HistoryAnswer') return false;
  return message.items.reduce((sum, item) => sum + bytesOfItem(item), 0) > LARGE_BYTES;
}
