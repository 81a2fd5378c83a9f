/** A real cluster of `bookings.mjs`, with a client that remembers each order and its reply. */

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';

import { machineCluster, type MachineCluster } from './machine-cluster.js';

type Switch = 'second' | 'effects' | 'open' | 'halts';

export interface Order {
  readonly number: number;
  /** It has two timers and a call. */
  readonly waits: boolean;
  /** The key is in the header, and not in the body. */
  readonly hasHeader: boolean;
  /** Undefined until a node has acknowledged it. */
  reply?: unknown;
}

export interface Bookings {
  readonly cluster: MachineCluster;
  readonly orders: Order[];
  turn(name: Switch, isOn: boolean): void;
  hasHalted(): boolean;
  newOrder(): Order;
  /** Tries once. False if the node has not acknowledged it. */
  send(order: Order, node: number): Promise<boolean>;
  /** Sends orders to all nodes until the returned function is called. */
  beginLoad(): () => Promise<void>;
  /** Waits until this many further orders are acknowledged. */
  awaitOrders(count: number): Promise<void>;
  /** Retries every order. Each must get its first reply, and be booked once on each of the nodes. No timer or call may have ended. */
  expectOrders(nodes: readonly number[]): Promise<void>;
  /** Lets all timers and calls end. Each must be booked once, and each call must have kept its key. */
  expectAgenda(nodes: readonly number[]): Promise<void>;
}

const CENTS = 700;
const TWO_HOURS_MS = 7_200_000;
const PAUSE_MS = 20;

export async function bookingsCluster(founders: number, args: string[] = []): Promise<Bookings> {
  const cluster = await machineCluster('bookings.mjs', { founders, args });
  const all = Array.from({ length: founders }, (_, i) => i + 1);
  const fileOf = (name: string): string => join(dirname(cluster.file), name);
  const orders: Order[] = [];
  const acknowledged = (): number => orders.filter(({ reply }) => reply !== undefined).length;

  function turn(name: Switch, isOn: boolean): void {
    if (isOn) writeFileSync(fileOf(name), '');
    else rmSync(fileOf(name));
  }

  function newOrder(): Order {
    // The header came with the effects, in release 0.6.0.
    const waits = existsSync(fileOf('effects'));
    const order = { number: orders.length, waits, hasHeader: waits && orders.length % 2 === 1 };
    orders.push(order);
    return order;
  }

  async function attempt({ number, waits, hasHeader }: Order, node: number): Promise<unknown> {
    const key = `order-${number}-key`;
    const body = { command: { type: 'Order', number, amount: CENTS / 100, waits }, version: 1 };
    const { status, text } = await (hasHeader
      ? cluster.call(node, '/v1/ask', body, { 'idempotency-key': key })
      : cluster.call(node, '/v1/ask', { ...body, idempotencyKey: key }));
    return status === 200 ? JSON.parse(text) : undefined;
  }

  async function send(order: Order, node: number): Promise<boolean> {
    const reply = await attempt(order, node);
    order.reply ??= reply;
    return reply !== undefined;
  }

  function beginLoad(): () => Promise<void> {
    const stop = new AbortController();
    const clients = all.map(async (node) => {
      for (let order = newOrder(); !stop.signal.aborted;) {
        if (await send(order, node)) order = newOrder();
        await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
      }
    });
    onTestFinished(() => stop.abort());
    return async () => {
      stop.abort();
      await Promise.all(clients);
    };
  }

  async function expectBooked(nodes: readonly number[], types: readonly string[]): Promise<void> {
    const value = Object.fromEntries(
      orders.flatMap(({ number, waits }) =>
        ['Order', ...(waits ? types : [])].map((type) => [`${type} ${number}`, CENTS]),
      ),
    );
    for (const node of nodes)
      await expect
        .poll(() => cluster.ask(node, { read: 'cents', stale: true }))
        .toEqual({ type: 'Done', value });
  }

  async function expectOrders(nodes: readonly number[]): Promise<void> {
    const [node = 1] = nodes;
    const { value: before } = (await cluster.ask(node, { read: 'cents' })) as { value: object };
    const lost = orders.filter(({ number, reply }) => reply !== undefined && !(`Order ${number}` in before));
    expect(lost).toEqual([]);
    for (const order of orders) {
      let reply: unknown;
      await expect.poll(async () => (reply = await attempt(order, node))).toBeDefined();
      expect(reply).toEqual((order.reply ??= reply));
    }
    await expectBooked(nodes, []);
  }

  async function expectAgenda(nodes: readonly number[]): Promise<void> {
    turn('open', true);
    await expectBooked(nodes, ['After', 'Paid']);
    for (const node of nodes) cluster.setClock(node, TWO_HOURS_MS);
    await expectBooked(nodes, ['After', 'Paid', 'At']);
    const attempts = new Set(readFileSync(fileOf('attempts'), 'utf8').trimEnd().split('\n'));
    expect([...attempts].map((line) => parseInt(line, 10)).sort((a, b) => a - b)).toEqual(
      orders.flatMap(({ number, waits }) => (waits ? number : [])),
    );
  }

  return {
    cluster,
    orders,
    turn,
    hasHalted: () => existsSync(fileOf('halted')),
    newOrder,
    send,
    beginLoad,
    awaitOrders: (count) => expect.poll(acknowledged).toBeGreaterThanOrEqual(acknowledged() + count),
    expectOrders,
    expectAgenda,
  };
}
