/** Calls of our own client that arrive at a fixed rate, whether or not earlier ones have been answered. */

import { createClient, type ApplicationClient } from '../../../../runtime-node/client/index.js';
import { drawBelow } from '../../../../sim/index.js';
import { streamOf } from '../../../../sim/world/chance.js';
import { pause } from '../inject.js';
import { CALL_KINDS, type CallKind, type Calls, type Measured } from './laws.js';

export interface Callers {
  /** Makes calls for so long, and waits for their ends. */
  callFor(ms: number): Promise<Measured['calls']>;
  close(): Promise<void>;
}

interface Ended {
  readonly kind: CallKind;
  readonly hasSucceeded: boolean;
  readonly ms: number;
}

const TIMEOUT_MS = 1_000;
const EVERY_MS = 40;
const BUCKETS = 999;

const CALLS: Readonly<Record<CallKind, (client: ApplicationClient, key: () => string) => Promise<unknown>>> =
  {
    put: (client, key) => client.keys.set(key(), 'v'),
    get: (client, key) => client.keys.get(key()),
    script: (client, key) => client.script('set @one @x set @two @x').run({ one: key(), two: key(), x: 'v' }),
    transaction: (client, key) =>
      client.transaction(async (transaction) => {
        await transaction.set(key(), 'v');
        await transaction.set(key(), 'v');
      }),
  };

/** There is one client for each node, and it asks that node first. */
export function createCallers(endpoints: readonly string[], seed: number): Callers {
  const clients = endpoints.map((_, i) =>
    createClient({ endpoints: [...endpoints.slice(i), ...endpoints.slice(0, i)], timeoutMs: TIMEOUT_MS }),
  );
  const stream = streamOf(seed, 'lasting');
  let keys = 0;
  const key = (): string => `lasting-${drawBelow(stream, BUCKETS, (keys += 1))}/${keys}`;

  async function call(number: number): Promise<Ended> {
    const kind = CALL_KINDS[number % CALL_KINDS.length] as CallKind;
    const client = clients[Math.floor(number / CALL_KINDS.length) % clients.length] as ApplicationClient;
    const begunAt = performance.now();
    const hasSucceeded = await CALLS[kind](client, key).then(
      () => true,
      () => false,
    );
    return { kind, hasSucceeded, ms: Math.round(performance.now() - begunAt) };
  }

  return {
    async callFor(ms) {
      const open: Promise<Ended>[] = [];
      for (const end = performance.now() + ms; performance.now() < end; await pause(EVERY_MS))
        open.push(call(open.length));
      const ended = await Promise.all(open);
      const of = (kind: CallKind): Calls => summed(ended.filter((each) => each.kind === kind));
      return { put: of('put'), get: of('get'), script: of('script'), transaction: of('transaction') };
    },
    close: async () => void (await Promise.all(clients.map((client) => client.close()))),
  };
}

function summed(ended: readonly Ended[]): Calls {
  const times = ended.map(({ ms }) => ms).sort((a, b) => a - b);
  const at = (share: number): number => times[Math.floor(share * (times.length - 1))] ?? 0;
  return {
    all: ended.length,
    succeeded: ended.filter(({ hasSucceeded }) => hasSucceeded).length,
    medianMs: at(0.5),
    p90Ms: at(0.9),
  };
}
