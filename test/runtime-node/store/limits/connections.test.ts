import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';

import { describe, expect, it } from 'vitest';

import {
  connectionName,
  createConnections,
  type Connections,
} from '../../../../runtime-node/service/http/connections.js';
import { connectionsWithin, descriptorLimit } from '../../../../runtime-node/service/http/descriptors.js';
import { withinHeap } from '../../../../runtime-node/service/http/heap.js';
import { DEFAULT_CLIENT_LIMITS } from '../../../../runtime-node/service/http/limits.js';

let ports = 0;

/** A fake with only the parts of a socket that are used. */
function fakeSocket(): Socket & { readonly isGone: boolean } {
  ports += 1;
  const socket = Object.assign(new EventEmitter(), {
    remoteAddress: '127.0.0.1',
    remotePort: ports,
    isGone: false,
    setKeepAlive: () => undefined,
    destroy() {
      socket.isGone = true;
      socket.emit('close');
    },
  });
  return socket as unknown as Socket & { readonly isGone: boolean };
}

describe('a new connection, when the limit is reached', () => {
  function full(): {
    readonly connections: Connections;
    readonly sockets: readonly ReturnType<typeof fakeSocket>[];
  } {
    let time = 0;
    const connections = createConnections({
      max: 3,
      keepAliveMs: 1_000,
      onFull: () => undefined,
      now: () => time++,
    });
    const sockets = [fakeSocket(), fakeSocket(), fakeSocket()];
    for (const socket of sockets) expect(connections.admit(socket)).toBe(true);
    return { connections, sockets };
  }

  it('takes the place of one that never said anything, before any that did', () => {
    const { connections, sockets } = full();
    connections.spoke(sockets[0] as Socket);

    expect(connections.admit(fakeSocket())).toBe(true);

    expect(sockets.map(({ isGone }) => isGone)).toEqual([false, true, false]);
  });

  it('takes the place of the one that has been idle for longest', () => {
    const { connections, sockets } = full();
    for (const socket of sockets) connections.spoke(socket);
    connections.began(connectionName(sockets[0] as Socket))();

    connections.admit(fakeSocket());

    expect(sockets.map(({ isGone }) => isGone)).toEqual([false, true, false]);
  });

  it('is refused while all others wait for answers, and admitted when one has its own', () => {
    const { connections, sockets } = full();
    const ends = sockets.map((socket) => connections.began(connectionName(socket)));

    expect(connections.admit(fakeSocket())).toBe(false);
    ends[2]?.();

    expect(connections.admit(fakeSocket())).toBe(true);
    expect(sockets.map(({ isGone }) => isGone)).toEqual([false, false, true]);
    expect([connections.open(), connections.evicted(), connections.refused()]).toEqual([3, 1, 1]);
  });
});

describe('file descriptors', () => {
  it('are known on this computer', () => {
    expect(descriptorLimit()).toBeGreaterThan(100);
  });

  it.each([
    [10_000, Infinity, 10_000],
    [10_000, 1_048_576, 10_000],
    [10_000, 1_024, 821],
    [10_000, 300, 170],
    [10, 300, 10],
    [10_000, 64, 8],
  ])(
    'leave a reserve for the disk and for peers: of %d connections, %d descriptors allow %d',
    (max, descriptors, capacity) => {
      expect(connectionsWithin(max, descriptors)).toBe(capacity);
    },
  );
});

it('lowers limits in a small heap alone', () => {
  expect(withinHeap(DEFAULT_CLIENT_LIMITS, 2 ** 31)).toEqual({ limits: DEFAULT_CLIENT_LIMITS, lowered: [] });

  const { limits, lowered } = withinHeap(DEFAULT_CLIENT_LIMITS, 180 << 20);

  expect(lowered).toEqual(['maxBodyBytes', 'maxSingleBodyBytes', 'maxResponseBytes']);
  expect(limits).toMatchObject({
    maxBodyBytes: 60 << 20,
    maxSingleBodyBytes: 60 << 20,
    maxResponseBytes: 30 << 20,
  });
});
