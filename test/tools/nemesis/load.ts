/** The mixed load of a nemesis: concurrent clients on keys, locks, sequences and transfers, and observers, until they are stopped. */

import { KeyValueCode, LockCode, SequenceCode } from '../../../core/index.js';
import { createClient } from '../../../runtime-node/client/index.js';
import { drawBelow } from '../../../sim/index.js';
import type { LockOperation } from '../../../sim/check/locks/history.js';
import type { SequenceOperation } from '../../../sim/check/sequences/history.js';
import { streamOf } from '../../../sim/world/chance.js';
import type { ClientOperation } from '../../../sim/store/client-history/history.js';
import { createAsker, type Answer, type Asker } from './asking.js';
import type { KeyNames } from './key-names.js';
import { workOnKey, type KeyEvent } from './key-work.js';
import { workOnLock } from './lock-work.js';
import { observe } from './observer-work.js';
import { createSequences, workOnSequence } from './sequence-work.js';
import { openAccounts, settleTransfers, workOnTransfers, type TransferEvent } from './transfer-work.js';
import { isUnknownOutcome } from '../../../core/operations/unknown-outcome.js';

/** The histories that the clients have recorded. */
export interface Histories {
  readonly keys: readonly KeyEvent[];
  readonly locks: readonly LockOperation[];
  readonly sequences: readonly SequenceOperation[];
  readonly transfers: readonly TransferEvent[];
  readonly observed: readonly ClientOperation[];
}

export interface MixedLoad {
  /** So far; once it has stopped, with what became of every transfer. */
  histories(): Histories;
  /** Operations that were answered. */
  done(): number;
  /** From here on other keys are worked on. */
  nextEpoch(): void;
  readonly epoch: () => number;
  /** From here on each client waits up to this long between its operations. */
  thinkUpTo(ms: number): void;
  /** Resolves when each kind of client has had `operations` more answers; rejects when one of them fails. */
  progress(operations: number): Promise<void>;
  /** Lets every client finish what it is doing; rejects when one of them failed. */
  stop(): Promise<void>;
}

const KINDS = ['keys', 'locks', 'sequences', 'transfers', 'observers'] as const;
const CLIENTS_OF_EACH = 4;
const LONGEST_THOUGHT_MS = 12;
/** The pause of a client that got no answer. */
const AFTER_SILENCE_MS = 50;
const LOOK_EVERY_MS = 20;
const OBSERVER_TIMEOUT_MS = 2_000;

const IS_UNKNOWN = {
  keys: ({ type }: Answer) => type === KeyValueCode.mustRetry,
  locks: ({ type }: Answer) => type === LockCode.mustRetry,
  sequences: ({ type }: Answer) => type === SequenceCode.mustRetry,
  // The rule behind the client's `isOutcomeUnknown`.
  transfers: ({ type, reason }: Answer) => isUnknownOutcome({ code: type, reason: reason ?? '' }),
};

/** Returns when the sequences are there and every client is at work. */
export async function startMixedLoad(
  endpoints: readonly string[],
  seed: number,
  names: KeyNames,
): Promise<MixedLoad> {
  const keys: KeyEvent[] = [];
  const locks: LockOperation[] = [];
  const sequences: SequenceOperation[] = [];
  let transfers: TransferEvent[] = [];
  const counts = { keys: 0, locks: 0, sequences: 0, transfers: 0, observers: 0 };
  const observed: ClientOperation[] = [];
  const client = createClient({ endpoints: [...endpoints], timeoutMs: OBSERVER_TIMEOUT_MS });
  let epoch = 1;
  let longestThoughtMs = LONGEST_THOUGHT_MS;
  let stopping = false;
  let failure: Error | undefined;

  const askerOf = (kind: keyof typeof IS_UNKNOWN, number: number): Asker =>
    createAsker(endpoints, number, IS_UNKNOWN[kind]);
  const creator = { number: 1, stream: streamOf(seed, 'create'), asker: askerOf('sequences', 1) };
  await createSequences({ ...creator, history: sequences });
  await openAccounts({ asker: askerOf('transfers', 1), names });

  async function repeat(
    kind: (typeof KINDS)[number],
    number: number,
    work: (count: number) => Promise<boolean>,
  ): Promise<void> {
    const thought = streamOf(seed, 'thought', number);
    try {
      for (let count = 1; !stopping; count += 1) {
        const isAnswered = await work(count);
        if (isAnswered) counts[kind] += 1;
        const thinkMs = isAnswered ? drawBelow(thought, longestThoughtMs, count) : AFTER_SILENCE_MS;
        await new Promise((resolve) => setTimeout(resolve, thinkMs));
      }
    } catch (error) {
      failure ??= error instanceof Error ? error : new Error(String(error));
      stopping = true;
    }
  }

  const clients = KINDS.flatMap((kind, place) =>
    Array.from({ length: CLIENTS_OF_EACH }, (_, i) => {
      // Number 1 created the sequences.
      const number = 2 + place * CLIENTS_OF_EACH + i;
      const stream = streamOf(seed, kind, number);
      if (kind === 'observers')
        return repeat(kind, number, (count) =>
          observe({ number, stream, client, names, history: observed }, count),
        );
      const worker = { number, stream, asker: askerOf(kind, number), names };
      switch (kind) {
        case 'keys': {
          const seen = new Map<string, never>();
          return repeat(kind, number, (count) => workOnKey({ ...worker, history: keys, seen }, count, epoch));
        }
        case 'locks':
          return repeat(kind, number, (count) => workOnLock({ ...worker, history: locks }, count));
        case 'sequences':
          return repeat(kind, number, (count) => workOnSequence({ ...worker, history: sequences }, count));
        case 'transfers':
          return repeat(kind, number, (count) => workOnTransfers({ ...worker, history: transfers }, count));
      }
    }),
  );

  return {
    histories: () => ({ keys, locks, sequences, transfers, observed }),
    done: () => KINDS.reduce((sum, kind) => sum + counts[kind], 0),
    nextEpoch: () => (epoch += 1),
    epoch: () => epoch,
    thinkUpTo: (ms) => void (longestThoughtMs = ms),
    async progress(operations) {
      const targets = KINDS.map((kind) => counts[kind] + operations);
      while (!stopping && KINDS.some((kind, i) => counts[kind] < (targets[i] as number)))
        await new Promise((resolve) => setTimeout(resolve, LOOK_EVERY_MS));
      if (failure !== undefined) throw failure;
    },
    async stop() {
      stopping = true;
      await Promise.all(clients);
      await client.close();
      if (failure !== undefined) throw failure;
      transfers = [...(await settleTransfers({ asker: askerOf('keys', 1), names }, transfers))];
    },
  };
}
