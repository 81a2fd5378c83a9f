/**
 * Checks what clients have recorded in the simulation that runs the real server as a process: their calls, and facts such as
 * holding a lock. `runtime-node/store/simulated/client-program.ts` is such a client.
 */

import { checkIsolation } from '../../check/isolation/check.js';
import type { MicroOperation, Transaction } from '../../check/isolation/history.js';
import { explainAnomalies } from '../../check/isolation/report.js';
import { checkLinearizable } from '../../check/linearizability/check.js';
import type { Operation } from '../../check/linearizability/history.js';
import {
  casRegisterModel,
  type CasRegisterInput,
  type CasRegisterOutput,
} from '../../check/linearizability/register-model.js';
import { withCounterexample, explainCounterexample } from '../../check/linearizability/report.js';
import { checkLocks, explainLocks } from '../../check/locks/check.js';
import type { LockAnswer, LockOperation, LockRequest } from '../../check/locks/history.js';
import type { Watcher } from '../../processes/watcher.js';
import type { Verdict } from '../../system/system.js';
import type { Judgement } from '../../workload/workload.js';

/** The input and the output of each kind of call. */
export interface Calls {
  readonly register: readonly [CasRegisterInput, CasRegisterOutput];
  readonly transaction: readonly [readonly MicroOperation[], readonly MicroOperation[]];
  readonly lock: readonly [{ readonly owner: string; readonly request: LockRequest }, LockAnswer];
}

export interface CallInput {
  readonly kind: keyof Calls;
  readonly input: unknown;
}

/** The output of a call that failed, and of which the client says that it had no effect. */
export const NO_EFFECT = 'no effect';

export type ClientFact =
  /**
   * A call has succeeded. The simulator may inject a fault at a fact that has a `type`. This one has none, because the arrival of
   * the call's answer is such an occasion already.
   */
  | { readonly type?: undefined; readonly done: keyof Calls }
  /** The client holds the lock by its own clock. A lease that is never extended ends `endsAfterMs` after it was requested. */
  | { readonly type: 'holds'; readonly token: number; readonly endsAfterMs?: number }
  | { readonly type: 'watches' }
  /** A write was acknowledged, or a watch has delivered it. */
  | {
      readonly type: 'wrote' | 'sees';
      readonly key: string;
      readonly revision: number;
      readonly value: string;
    };

export const PACE_MS = 1_000;
export const LEASE_MS = 1_000;
/** No fault lasts beyond this time, so every kind of call must succeed after it. */
const CALM_MS = 24 * PACE_MS;
const KINDS = ['register', 'transaction', 'lock', 'watch'] as const;

export function watchClients(clients: readonly string[]): Watcher<ClientFact> {
  const open = new Set(clients.flatMap((client) => KINDS.map((kind) => `${kind} of ${client}`)));
  /** By client and key: the last revision that its present watch has delivered. */
  const seen = new Map<string, Map<string, number>>();
  const values = new Map<string, string>();
  let holder = { process: '', token: -1 };
  return {
    note(fact) {
      const { process, atMs } = fact;
      switch (fact.type) {
        case undefined:
          if (atMs > CALM_MS) open.delete(`${fact.done} of ${process}`);
          return undefined;
        case 'holds': {
          // The client must count its lease from when it sent the request, because a node may start it then. Check that directly:
          // a client that counts too long would only rarely overlap with the next holder.
          if (Math.round(fact.endsAfterMs ?? 0) > LEASE_MS)
            return `a lease counts from its request: ${process} counts on ${fact.endsAfterMs} ms of a lease of ${LEASE_MS} ms`;
          const last = holder;
          holder = fact;
          if (fact.token > last.token || (fact.token === last.token && process === last.process))
            return undefined;
          return `one holder at a time: ${process} holds the lock with token ${fact.token}, after ${last.process} with ${last.token}`;
        }
        case 'watches':
          return void seen.set(process, new Map());
        default: {
          const { key, revision, value } = fact;
          const name = `revision ${revision} of ${key}`;
          const known = values.get(name) ?? value;
          values.set(name, value);
          if (known !== value)
            return `a revision has one value: ${name} is ${known}, and for ${process} ${value}`;
          if (fact.type === 'wrote') return undefined;
          if (atMs > CALM_MS) open.delete(`watch of ${process}`);
          const last = seen.get(process)?.get(key) ?? revision - 1;
          seen.get(process)?.set(key, revision);
          return revision === last + 1
            ? undefined
            : `a watch gives each change once: ${process} got ${name} after revision ${last}`;
        }
      }
    },
    unfinished: () => (open.size === 0 ? undefined : `no ${[...open].join(', ')} has succeeded`),
  };
}

type History = readonly Operation<CallInput, unknown>[];
type CallOf<Kind extends keyof Calls> = Operation<Calls[Kind][0], Calls[Kind][1] | typeof NO_EFFECT>;

function callsOf<Kind extends keyof Calls>(history: History, kind: Kind): readonly CallOf<Kind>[] {
  return history
    .filter(({ input }) => input.kind === kind)
    .map((call) => ({ ...call, input: call.input.input }) as CallOf<Kind>);
}

export function judgeClients(history: History): Judgement {
  const registers = checkLinearizable(
    casRegisterModel,
    callsOf(history, 'register').flatMap(({ output, ...call }) =>
      output === NO_EFFECT ? [] : [{ ...call, output }],
    ),
  );
  const transactions = checkIsolation(callsOf(history, 'transaction').map(asTransaction), {
    model: 'list-append',
    level: 'strict-serializable',
  });
  const locks = checkLocks(callsOf(history, 'lock').map(asLockOperation), { driftMs: LEASE_MS / 20 });
  const results: readonly (readonly [property: string, verdict: Verdict, explain: () => string])[] = [
    ['linearizability', registers.verdict, () => explainCounterexample(registers)],
    ['strict serializability', transactions.verdict, () => explainAnomalies(transactions)],
    ['locks', locks.verdict, () => explainLocks(locks)],
  ];
  const atUs = history.reduce((last, { answeredAt = 0 }) => Math.max(last, answeredAt), 0);
  for (const [property, verdict, explain] of results) {
    if (verdict !== 'invalid') continue;
    const failure = { property, detail: explain(), atUs };
    return {
      verdict,
      failure: registers.verdict === 'invalid' ? withCounterexample(failure, registers) : failure,
    };
  }
  return {
    verdict: results.some(([, verdict]) => verdict === 'unknown') ? 'unknown' : 'valid',
    failure: undefined,
  };
}

function asTransaction({
  id,
  client,
  input,
  output,
  invokedAt,
  answeredAt,
}: CallOf<'transaction'>): Transaction {
  const call = { id, client, invokedAt, answeredAt };
  if (output === undefined) return { ...call, outcome: 'unknown', operations: input };
  return output === NO_EFFECT
    ? { ...call, outcome: 'aborted', operations: input }
    : { ...call, outcome: 'committed', operations: output };
}

function asLockOperation({
  id,
  client,
  key,
  input,
  output,
  invokedAt,
  answeredAt,
}: CallOf<'lock'>): LockOperation {
  return {
    id,
    client,
    lock: key,
    ...input,
    invokedAt: invokedAt / 1_000,
    answeredAt: answeredAt === undefined ? undefined : answeredAt / 1_000,
    answer: output === NO_EFFECT ? { type: 'refused' } : output,
  };
}
