/** The rules of the simulated TCP, without programs. */

import { describe, expect, it, vi } from 'vitest';
import type { Connection } from '../../../../runtime-node/tester/programs/kernel/connection.js';
import { Network } from '../../../../runtime-node/tester/programs/kernel/network.js';
import type { Segment } from '../../../../sim/tester/processes/protocol.js';
import { Clock } from './clock.js';

/** A client on host 1 and a server on host 2. */
class Pair extends Clock {
  readonly inFlight: { readonly to: number; readonly segment: Segment }[] = [];
  readonly accepted: Connection[] = [];
  readonly hosts = [this.boot(1), this.boot(2)];
  readonly client = (this.hosts[0] as Network).connect(
    2,
    { address: '10.0.0.1', port: 40_000 },
    { address: '10.0.0.2', port: 80 },
  );

  get server(): Connection {
    return this.accepted[0] ?? expect.fail('nothing was accepted');
  }

  boot(node: number): Network {
    const network = new Network(this, node, ['a', 'b'], (to, segment) => this.inFlight.push({ to, segment }));
    network.listeners.add({ address: '::', port: 80, accept: (one) => this.accepted.push(one) });
    return network;
  }

  /** Takes what the hosts have sent out of the network. */
  take(): Pair['inFlight'] {
    for (const host of this.hosts) host.flush();
    return this.inFlight.splice(0);
  }

  /** Delivers these segments, and all that follow from them. */
  deliver(sent = this.take()): this {
    for (const { to, segment } of sent) this.hosts[to - 1]?.receive(3 - to, segment);
    return sent.length === 0 ? this : this.deliver();
  }

  run(ms: number): void {
    this.deliver().pass(ms, () => this.deliver());
  }
}

describe('the simulated TCP', () => {
  it('delivers reordered and repeated segments once and in order', () => {
    const pair = new Pair().deliver();
    const sent = ['a', 'b', 'c'].flatMap((data) => (pair.client.write(data), pair.take()));

    pair.deliver(sent.toReversed().flatMap((one) => [one, one]));

    expect(pair.server.unread).toEqual(['a', 'b', 'c']);
  });

  it('sends again with backoff, and gives up after about two minutes', () => {
    const pair = new Pair().deliver();
    const times: number[] = [];
    pair.client.write('a');
    pair.take();

    pair.pass(100_000, () => pair.take().length > 0 && times.push(pair.now.monotonic));
    expect(times.slice(0, 7)).toEqual([200, 600, 1_400, 3_000, 6_200, 12_600, 19_000]);
    expect(pair.client.error).toBeUndefined();
    pair.pass(20_000);
    expect(pair.client.error).toBe('ETIMEDOUT');
  });

  it('begins the backoff anew after an acknowledgement', () => {
    const pair = new Pair().deliver();
    pair.client.write('a');
    pair.take();
    pair.pass(10_000, () => pair.take());
    pair.run(10_000);

    pair.client.write('b');
    pair.take();
    pair.run(200);

    expect(pair.server.unread).toEqual(['a', 'b']);
  });

  it('keeps a connection whose reader never writes', () => {
    const pair = new Pair().deliver();

    pair.client.write('a');
    pair.run(200_000);

    expect(pair.client.error).toBeUndefined();
  });

  it('resets when a socket closes with unread data, or gets data after it has closed', () => {
    const [unread, late] = [new Pair().deliver(), new Pair().deliver()];

    unread.client.write('a');
    unread.deliver().server.close();
    late.server.close();
    late.deliver().client.write('a');

    expect([unread, late].map((pair) => pair.deliver().client.error)).toEqual(['ECONNRESET', 'EPIPE']);
  });

  it('holds a writer until the other side has read', () => {
    const pair = new Pair().deliver();

    pair.client.write('x'.repeat(256 << 10));
    expect(pair.deliver().client.capacity()).toBe(0);
    pair.server.read();
    expect(pair.deliver().client.capacity()).toBe(64 << 10);
  });

  it('joins the writes that have arrived, up to 64 KiB', () => {
    const pair = new Pair().deliver();

    for (const data of ['a', 'b'.repeat(64 << 10), 'c']) pair.deliver().client.write(data);

    expect(pair.deliver().server.read()).toMatch(/^ab+$/);
    expect(pair.server.read()).toBe('bc');
  });

  it('tells a waiting writer that the peer has lost the connection', () => {
    const pair = new Pair().deliver();
    pair.client.write('x'.repeat(pair.client.capacity()));
    pair.run(1_000);

    pair.hosts[1] = pair.boot(2);
    pair.run(10_000);

    expect(pair.client.error).toBe('ECONNRESET');
  });

  it('delivers the bytes before a break, even if the reset overtakes them', () => {
    const pair = new Pair().deliver();
    pair.hosts[0]?.applyFault({ type: 'BreakConnection', how: 'reset', atByte: 2 }, false);

    pair.client.write('abcd');
    pair.deliver(pair.take().reverse());

    expect([pair.server.read(), pair.server.error, pair.client.error]).toEqual([
      'ab',
      'ECONNRESET',
      'ECONNRESET',
    ]);
  });

  it('splits a write when the scenario says so', () => {
    const pair = new Pair().deliver();
    (pair.hosts[0] as Network).splitsWrites = true;

    pair.client.write('x'.repeat(100));

    expect(pair.deliver().server.unread).toHaveLength(2);
    expect(pair.server.unread.join('')).toHaveLength(100);
  });

  it('does not open a connection again for old copies of its segments', () => {
    const pair = new Pair();
    const connect = pair.take();
    pair.deliver(connect).client.write('pay');
    const data = pair.take();
    pair.deliver(data).server.reset();

    pair.deliver().deliver([...connect, ...data]);

    expect(pair.accepted).toHaveLength(1);
  });

  it('notices a restarted peer only with keep-alive', () => {
    const errors = [0, 5_000].map((ms) => {
      const pair = new Pair().deliver();
      pair.client.keepAlive(ms);
      pair.hosts[1] = pair.boot(2);
      pair.run(6_000);
      return pair.client.error;
    });

    expect(errors).toEqual([undefined, 'ECONNRESET']);
  });

  it('forgets a closed connection whose peer never closes', () => {
    const pair = new Pair().deliver();
    const forget = vi.spyOn(pair.client.wire, 'forget');

    pair.client.close();
    pair.run(61_000);

    expect(pair.server.hasEnded).toBe(true);
    expect(forget).toHaveBeenCalledOnce();
  });
});
