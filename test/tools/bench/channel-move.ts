/** How long the threads stall while a large partition is copied ahead under writes, and how fast the core is on the copy. */

import { once } from 'node:events';
import { parentPort, Worker, workerData, type MessagePort } from 'node:worker_threads';
import { PerformanceObserver } from 'node:perf_hooks';
import {
  createNode,
  DEFAULT_NODE_OPTIONS,
  monotonicMs,
  nodeId,
  revision,
  SetFlag,
  wallMs,
  type NodeEvent,
} from '../../../core/index.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import type { NodeState } from '../../../core/node/state.js';
import { tuneV8ForServer } from '../../../runtime-node/cli/cluster/engine.js';
import { openChannel } from '../../../runtime-node/store/threads/channel.js';
import { median, percentile, type Section } from './table.js';

const KEYS = 1_000_000;
const VALUE_BYTES = 32;
const PUTS_PER_SECOND = 10_000;
const PUTS_IN_TURN = 64;
const TIMED_PUTS = 16_000;
const REPETITIONS = 5;
/** As in a server. */
const YOUNG_GENERATION_MB = 192;

const machine = createNode({
  ...DEFAULT_NODE_OPTIONS,
  node: nodeId(1),
  voters: [nodeId(1)],
  partitions: 1,
  // All keys stay in memory: that is the most to copy.
  maxKeyBytesInMemory: 2 ** 32,
});

/** A node of its own, with a disk that is done at once. */
interface Run {
  state: NodeState;
  now: number;
  puts: number;
  /** The longest time that the core has taken for a batch of puts. */
  longestTurn: number;
}

type Order = { readonly type: 'Watch' | 'Report' } | { readonly type: 'Take'; readonly run: Run };

interface Stalls {
  readonly p99: number;
  readonly longest: number;
  readonly longestCollection: number;
}

function startThread(role: 'sender' | 'receiver'): Worker {
  const resourceLimits = { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB };
  return new Worker(import.meta.filename, { workerData: role, resourceLimits });
}

/** V8's settings are changed for the rest of the process. */
export async function benchChannelMove(): Promise<Section> {
  tuneV8ForServer(undefined);
  const [section] = await once(startThread('sender'), 'message');
  return section as Section;
}

async function move(): Promise<Section> {
  const worker = startThread('receiver');
  await once(worker, 'online');
  let answered: (answer: unknown) => void = () => undefined;
  const channel = openChannel<Order, unknown>(worker, (answer) => answered(answer));
  const ask = <T>(order: Order): Promise<T> =>
    new Promise((resolve) => {
      answered = resolve as (answer: unknown) => void;
      channel.send(order);
    });

  const run = filled(KEYS);
  const writing = keepWriting(run);
  const before = watchStalls();
  await new Promise((resolve) => setTimeout(resolve, 4_000));
  const without = before.stop();

  await ask({ type: 'Watch' });
  const during = watchStalls();
  run.longestTurn = 0;
  const startedAt = performance.now();
  let rounds = 0;
  const copy = await channel.copyAhead(() => ((rounds += 1), run.state));
  const copiedAt = performance.now();
  clearInterval(writing);
  await ask({ type: 'Take', run });
  const pause = performance.now() - copiedAt;
  copy.release();
  const sender = during.stop();
  const receiver = await ask<Stalls & { readonly putUs: number }>({ type: 'Report' });
  channel.close();
  await worker.terminate();

  const row = (name: string, { p99, longest, longestCollection }: Stalls): readonly string[] => [
    name,
    ...[p99, longest, longestCollection].map((ms) => ms.toFixed(1)),
  ];
  return {
    title: `Copying a partition with ${KEYS} keys to another thread, under ${PUTS_PER_SECOND} random puts a second`,
    columns: ['ms between turns of the event loop', 'p99', 'longest', 'longest garbage collection'],
    rows: [row('sender, without a copy', without), row('sender', sender), row('receiver', receiver)],
    notes: [
      `The copy took ${((copiedAt - startedAt) / 1_000).toFixed(1)} s and ${rounds} rounds. The last message and its answer took ${pause.toFixed(1)} ms.`,
      `The longest turn of the sender's core during the copy took ${run.longestTurn.toFixed(1)} ms.`,
      `A put takes ${timePuts(run).toFixed(1)} µs on the original state, and ${receiver.putUs.toFixed(1)} µs on the copy.`,
    ],
  };
}

function serve(port: MessagePort): void {
  // A worker that takes a partition has run the core on others.
  timePuts(filled(20_000));
  let watch: ReturnType<typeof watchStalls> | undefined;
  let taken: Run | undefined;
  const channel = openChannel<unknown, Order>(port, (order) => {
    if (order.type === 'Watch') watch = watchStalls();
    if (order.type === 'Take') taken = order.run;
    channel.send(order.type === 'Report' && { ...watch?.stop(), putUs: timePuts(taken as Run) });
  });
}

function filled(keys: number): Run {
  const now = { monotonic: monotonicMs(0), wall: wallMs(Date.now()) };
  const { state } = machine.start({ now, entropy: 1, incarnation: 'bench', stored: [] });
  const run = { state, now: 0, puts: 0, longestTurn: 0 };
  while (run.now < 10_000) turn(run, [{ type: 'TimerFired' }]);
  while (run.puts < keys) put(run, PUTS_IN_TURN, (number) => number);
  const stored = radixGet(run.state.groups, 1)?.partition.keys.size ?? 0;
  if (stored < keys) throw new Error(`the partition has ${stored} of ${keys} keys`);
  return run;
}

function turn(run: Run, events: readonly NodeEvent[]): void {
  run.now += 1;
  const now = { monotonic: monotonicMs(run.now), wall: wallMs(1_800_000_000_000 + run.now) };
  run.state = machine.step(run.state, { now, entropy: run.now, events }).state;
  const { lastWrite: write, durableWrite } = run.state;
  if (write > durableWrite)
    run.state = machine.step(run.state, {
      now,
      entropy: 1,
      events: [{ type: 'WriteCompleted', write }],
    }).state;
}

function put(run: Run, count: number, keyOf: (number: number) => number): void {
  const events: NodeEvent[] = [{ type: 'TimerFired' }];
  for (let i = 0; i < count; i += 1) {
    const token = (run.puts += 1);
    const operation = {
      type: 'Set',
      key: `bench/${10 * KEYS + keyOf(token)}`,
      value: new Uint8Array(VALUE_BYTES),
      flags: SetFlag.set,
      compareValue: null,
      compareRevision: revision(0),
    } as const;
    events.push({ type: 'RequestReceived', token, request: { operation } });
  }
  const startedAt = performance.now();
  turn(run, events);
  run.longestTurn = Math.max(run.longestTurn, performance.now() - startedAt);
}

function anyKey(number: number): number {
  return (Math.imul(number, 0x9e3779b1) >>> 0) % KEYS;
}

function keepWriting(run: Run): NodeJS.Timeout {
  const startedAt = performance.now();
  const first = run.puts;
  return setInterval(() => {
    const due = Math.floor(((performance.now() - startedAt) * PUTS_PER_SECOND) / 1_000) - (run.puts - first);
    put(run, Math.min(due, 4 * PUTS_IN_TURN), anyKey);
  }, 1);
}

/** Each run begins with the same state. */
function timePuts(start: Run): number {
  const runs = Array.from({ length: REPETITIONS }, () => {
    const run = { ...start };
    const startedAt = performance.now();
    while (run.puts < start.puts + TIMED_PUTS) put(run, PUTS_IN_TURN, anyKey);
    return ((performance.now() - startedAt) * 1_000) / TIMED_PUTS;
  });
  return median(runs);
}

function watchStalls(): { stop(): Stalls } {
  const gaps: number[] = [];
  let longestCollection = 0;
  let last = performance.now();
  const timer = setInterval(() => {
    const now = performance.now();
    gaps.push(now - last);
    last = now;
  }, 1);
  const observer = new PerformanceObserver((entries) => {
    for (const { duration } of entries.getEntries())
      longestCollection = Math.max(longestCollection, duration);
  });
  observer.observe({ entryTypes: ['gc'] });
  return {
    stop() {
      clearInterval(timer);
      observer.disconnect();
      gaps.sort((a, b) => a - b);
      return { p99: percentile(gaps, 99), longest: percentile(gaps, 100), longestCollection };
    },
  };
}

if (workerData === 'sender') parentPort?.postMessage(await move());
if (workerData === 'receiver') serve(parentPort as MessagePort);
