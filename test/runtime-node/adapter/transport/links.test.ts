import { connect, createServer, type AddressInfo, type Socket } from 'node:net';

import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { nodeId } from '../../../../core/machine/units.js';
import {
  openTransport,
  type Address,
  type Transport,
  type TransportOptions,
} from '../../../../runtime-node/index.js';
import { recordingLog, type RecordingLog } from '../support/recording-log.js';
import { linesCodec } from '../support/text-codec.js';
import { useTurnClock } from '../support/turn-clock.js';

beforeEach(() => useTurnClock());

const LOOPBACK = '127.0.0.1';
const QUICK = { beatMs: 10, silenceMs: 150, firstReconnectMs: 1, longestReconnectMs: 20 };

interface Peer {
  readonly transport: Transport<string>;
  readonly log: RecordingLog;
  readonly received: string[];
}

async function openPeer(
  id: number,
  others: Readonly<Record<number, Address>>,
  settings: Partial<TransportOptions<string>> = {},
): Promise<Peer> {
  const log = recordingLog();
  const transport = await openTransport<string>({
    cluster: 'test',
    node: nodeId(id),
    partitions: 8,
    listen: { host: LOOPBACK, port: 0 },
    peers: new Map(Object.entries(others).map(([other, address]) => [nodeId(Number(other)), address])),
    codec: linesCodec,
    log,
    isOpen: true,
    ...QUICK,
    ...settings,
  });
  onTestFinished(() => transport.close());
  const received: string[] = [];
  transport.start((_from, messages) => void received.push(...messages));
  return { transport, log, received };
}

/** A proxy that stands for a network: cut, it accepts connections and forwards nothing, one way or both. */
async function openProxy(to: Address): Promise<{
  readonly address: Address;
  cut(ways: 'there' | 'back' | 'both'): void;
  /** Restores the network. Existing connections stay silent, as they do while TCP backs off, unless `delivers` is set. */
  heal(delivers?: boolean): void;
  connections(): number;
}> {
  const isCut = { there: false, back: false };
  const pipes: {
    readonly from: Socket;
    readonly to: Socket;
    readonly way: 'there' | 'back';
    held: Buffer[];
  }[] = [];
  let connections = 0;
  const server = createServer((near) => {
    connections += 1;
    const far = connect(to.port, to.host);
    for (const [from, other, way] of [
      [near, far, 'there'],
      [far, near, 'back'],
    ] as const) {
      const pipe = { from, to: other, way, held: [] as Buffer[] };
      pipes.push(pipe);
      from.on(
        'data',
        (bytes) => void (isCut[way] || pipe.held.length > 0 ? pipe.held.push(bytes) : other.write(bytes)),
      );
      from.on('error', () => undefined);
      from.on('close', () => void (isCut[way] || other.destroy()));
    }
  });
  await new Promise<void>((resolve) => server.listen(0, LOOPBACK, resolve));
  onTestFinished(() => {
    server.close();
    for (const { from } of pipes) from.destroy();
  });
  return {
    address: { host: LOOPBACK, port: (server.address() as AddressInfo).port },
    cut(ways) {
      isCut.there ||= ways !== 'back';
      isCut.back ||= ways !== 'there';
    },
    heal(delivers = false) {
      isCut.there = false;
      isCut.back = false;
      if (!delivers) return;
      for (const pipe of pipes) {
        for (const bytes of pipe.held) if (!pipe.to.destroyed) pipe.to.write(bytes);
        pipe.held = [];
      }
    },
    connections: () => connections,
  };
}

async function untilSo(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 5));
}

/** Sends the text repeatedly until one copy arrives. */
async function reach(from: Peer, to: Peer, text: string): Promise<void> {
  const sending = setInterval(() => from.transport.send(nodeId(2), [text]), 5);
  await untilSo(() => to.received.includes(text));
  clearInterval(sending);
}

describe('a link', () => {
  it.each(['there', 'back', 'both'] as const)(
    'that is cut (%s) is lost, and found again when the network is back',
    async (ways) => {
      const b = await openPeer(2, {});
      const proxy = await openProxy(b.transport.address);
      const a = await openPeer(1, { 2: proxy.address });
      await reach(a, b, 'before');

      proxy.cut(ways);
      const lost = await a.log.waitFor('lost the connection to node 2');
      a.transport.send(nodeId(2), ['into the void']);
      proxy.heal();
      const found = await a.log.waitFor('again, after');
      await reach(a, b, 'after');

      expect([lost.level, found.level]).toEqual(['warn', 'warn']);
      expect(lost.message).toContain('nothing was heard from it for');
      expect(found.fields).toMatchObject({ peer: 2, reason: lost.fields.reason });
      expect(b.received).not.toContain('into the void');
    },
  );

  it('does not deliver after an outage what was sent before it', async () => {
    const b = await openPeer(2, {});
    const proxy = await openProxy(b.transport.address);
    const a = await openPeer(1, { 2: proxy.address });
    await reach(a, b, 'before');

    proxy.cut('both');
    a.transport.send(nodeId(2), ['stale']);
    await a.log.waitFor('lost the connection to node 2');
    await new Promise((resolve) => setTimeout(resolve, 3 * QUICK.silenceMs));
    proxy.heal(true);
    await reach(a, b, 'fresh');

    expect(b.received).not.toContain('stale');
  });

  it('is kept when nothing is sent on it', async () => {
    const b = await openPeer(2, {});
    const proxy = await openProxy(b.transport.address);
    const a = await openPeer(1, { 2: proxy.address });
    await reach(a, b, 'before');

    await new Promise((resolve) => setTimeout(resolve, 4 * QUICK.silenceMs));

    expect(proxy.connections()).toBe(1);
    expect(a.log.lines.filter(({ level }) => level === 'warn')).toEqual([]);
  });

  it('outlives a pause of this process', async () => {
    const b = await openPeer(2, {});
    const proxy = await openProxy(b.transport.address);
    const a = await openPeer(1, { 2: proxy.address });
    await reach(a, b, 'before');

    const now = performance.now.bind(performance);
    let pausedMs = 0;
    vi.spyOn(performance, 'now').mockImplementation(() => now() + pausedMs);
    for (let i = 0; i < 3; i += 1) {
      pausedMs += 3 * QUICK.silenceMs;
      await new Promise((resolve) => setTimeout(resolve, 20));
    }

    expect(proxy.connections()).toBe(1);
  });

  it('carries small messages beside a large one', async () => {
    const order = { seriesOf: () => undefined, isLarge: (message: string) => message.length > 1_000 };
    const b = await openPeer(2, {});
    const a = await openPeer(1, { 2: b.transport.address }, { order });
    await reach(a, b, 'before');
    const later = (): readonly string[] => b.received.filter((text) => text !== 'before');

    const large = 'x'.repeat(24 << 20);
    a.transport.send(nodeId(2), ['one', large, 'two']);
    a.transport.send(nodeId(2), ['three']);
    await untilSo(() => later().length === 4);

    expect(later().map((text) => text.slice(0, 5))).toEqual(['one', 'two', 'three', 'xxxxx']);
    expect(later()[3] === large).toBe(true);
  });

  it('keeps the order of all messages where it is not told otherwise', async () => {
    const b = await openPeer(2, {});
    const a = await openPeer(1, { 2: b.transport.address });
    await reach(a, b, 'before');
    const later = (): readonly string[] => b.received.filter((text) => text !== 'before');

    a.transport.send(nodeId(2), ['x'.repeat(3 << 20)]);
    a.transport.send(nodeId(2), ['small']);
    await untilSo(() => later().length === 2);

    expect(later()[1] === 'small').toBe(true);
  });
});

describe('two processes with the same node id', () => {
  it('are told apart: the second one is rejected, and all three say so', async () => {
    const rejected: string[] = [];
    const b = await openPeer(2, {});
    const first = await openPeer(1, { 2: b.transport.address });
    await reach(first, b, 'first');

    const second = await openPeer(
      1,
      { 2: b.transport.address },
      { onRejected: (reason) => rejected.push(reason) },
    );
    await untilSo(() => rejected.length > 0);
    const told = await first.log.waitFor('another process that says that it is node 1 was refused by node 2');

    const { port } = first.transport.address;
    expect(rejected).toEqual([
      expect.stringContaining(`another process runs as node 1, at 127.0.0.1:${port}`),
    ]);
    expect(told.message).toContain(`127.0.0.1:${second.transport.address.port}`);
    await b.log.waitFor(`it says that it is node 1, which runs already at 127.0.0.1:${port}`);
    await reach(first, b, 'still');
  });

  it('are not what a node is that was started again while its old connection lingers', async () => {
    const b = await openPeer(2, {});
    const proxy = await openProxy(b.transport.address);
    const first = await openPeer(1, { 2: proxy.address });
    await reach(first, b, 'first');
    proxy.cut('both');
    await first.transport.close();

    const rejected: string[] = [];
    const again = await openPeer(1, { 2: b.transport.address }, { onRejected: (why) => rejected.push(why) });
    await reach(again, b, 'again');

    expect(rejected).toEqual([]);
  });
});
