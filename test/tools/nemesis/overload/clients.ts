/** The clients of the overload. Each repeats one kind of work, and counts how its rounds end. */

import { Client, credentials } from '@grpc/grpc-js';

import { createClient, isWavetankError } from '../../../../runtime-node/client/index.js';
import { KeyValueCode } from '../../../../core/operations/key-value-command.js';
import { drawBelow, streamOf } from '../../../../sim/world/chance.js';
import { methodOf } from '../../bench/grpc-wire.js';
import { pause } from '../inject.js';
import type { Ledger } from './ledger.js';
import { Refused, WORKLOADS, type Round } from './workloads.js';

export interface Clients {
  /** From now on these workloads have all their clients, and each other workload has one. */
  flood(names: readonly string[]): void;
  /** No client begins another round until the next flood. On a slow computer, one client of each workload is still too much. */
  rest(): void;
  /** Ends the floods, and lets each workload in turn succeed once more. Returns those that did not in time. */
  recover(): Promise<readonly string[]>;
  /** The rounds of each workload that have succeeded. */
  readonly done: Readonly<Record<string, number>>;
  /** The failed rounds, by the limit that the error names, or else by its code. */
  readonly refused: Readonly<Record<string, number>>;
  /** The rounds that failed with an unknown outcome, by workload. They are not in `refused`. */
  readonly unknown: Readonly<Record<string, number>>;
  /** Errors that no overload explains. */
  readonly problems: ReadonlySet<string>;
  stop(): Promise<void>;
}

const TIMEOUT_MS = 10_000;
const RECOVER_WITHIN_MS = 300_000;
const PAUSE_AFTER_REFUSAL_MS = 200;
/** A workload that does not flood makes at most one round in this time. */
const CALM_ROUND_MS = 4_000;

export function startClients(endpoints: readonly string[], seed: number, ledger: Ledger): Clients {
  const channels = endpoints.map(
    (url) =>
      new Client(new URL(url).host, credentials.createInsecure(), { 'grpc.max_receive_message_length': -1 }),
  );
  const done = Object.fromEntries(Object.keys(WORKLOADS).map((name) => [name, 0]));
  const refused: Record<string, number> = {};
  const unknown: Record<string, number> = {};
  const problems = new Set<string>();
  const running = new Map<string, Promise<void>>();
  let flooding: readonly string[] = [];
  /** The workloads that have at least one client. */
  let working: readonly string[] = [];
  let rounds = 0;

  function note(name: string, error: unknown): void {
    const isRefusal = isWavetankError(error) ? error.code !== 'unexpected' : error instanceof Refused;
    if (!isRefusal) return void problems.add(`${name}: ${String(error).slice(0, 300)}`);
    if (isWavetankError(error) && error.isOutcomeUnknown)
      return void (unknown[name] = (unknown[name] ?? 0) + 1);
    const kind = /\((max\w+)\)/.exec(String(error))?.[1] ?? (isWavetankError(error) ? error.code : name);
    refused[kind] = (refused[kind] ?? 0) + 1;
  }

  async function work(name: string, place: number, run: (round: Round) => Promise<unknown>): Promise<void> {
    // Half of the clients do not look for leaders, so that nodes forward their requests.
    await using client = createClient({
      endpoints: [
        ...endpoints.slice(place % endpoints.length),
        ...endpoints.slice(0, place % endpoints.length),
      ],
      timeoutMs: TIMEOUT_MS,
      routed: place % 2 === 0,
      onBackgroundError: (error) => note(name, error),
    });
    const stream = streamOf(seed, name, `${place}/${flooding.join()}`);
    let draws = 0;
    const below = (limit: number): number => drawBelow(stream, limit, (draws += 1));
    const pick = <T>(...choices: readonly T[]): T => choices[below(choices.length)] as T;
    const own = `${place}`;
    while ((place === 0 ? working : flooding).includes(name)) {
      const fresh = `${(rounds += 1)}`;
      const grpc: Round['grpc'] = (method, request) => callGrpc(pick(...channels), method, request);
      try {
        await run({ client, ledger, own, fresh, pick, below, endpoint: pick(...endpoints), grpc });
        done[name] = (done[name] ?? 0) + 1;
      } catch (error) {
        note(name, error);
        await pause(PAUSE_AFTER_REFUSAL_MS);
      }
      if (!flooding.includes(name)) await pause(CALM_ROUND_MS);
    }
  }

  function employ(all: readonly string[], names: readonly string[] = []): void {
    working = all;
    flooding = names;
    for (const [name, { flood: count, run }] of Object.entries(WORKLOADS)) {
      for (let place = 0; place < (names.includes(name) ? count : Number(all.includes(name))); place += 1) {
        const id = `${name}/${place}`;
        if (!running.has(id))
          running.set(
            id,
            work(name, place, run).finally(() => running.delete(id)),
          );
      }
    }
  }

  return {
    flood: (names) => employ(Object.keys(WORKLOADS), names),
    rest: () => employ([]),
    async recover() {
      employ([]);
      await Promise.all(running.values());
      const before = { ...done };
      const failing = (): readonly string[] =>
        Object.keys(done).filter((name) => done[name] === before[name]);
      const deadline = performance.now() + RECOVER_WITHIN_MS;
      while (failing().length > 0 && performance.now() < deadline) {
        employ(failing().slice(0, 1));
        await pause(PAUSE_AFTER_REFUSAL_MS);
      }
      return failing();
    },
    done,
    refused,
    unknown,
    problems,
    async stop() {
      employ([]);
      await Promise.all(running.values());
      for (const channel of channels) channel.close();
    },
  };
}

function callGrpc(channel: Client, name: string, message: object): Promise<void> {
  const { path, request, answer } = methodOf('keyvalues.proto', name);
  return new Promise((resolve, reject) =>
    channel.makeUnaryRequest(
      path,
      (asked: object) => Buffer.from(request.encode(asked).finish()),
      (bytes) => answer.decode(bytes) as { readonly Type?: number },
      message,
      { deadline: Date.now() + TIMEOUT_MS },
      (error, answered) => {
        if (error === null && answered?.Type !== KeyValueCode.mustRetry) resolve();
        else reject(new Refused(error?.message ?? 'must retry'));
      },
    ),
  );
}
