/**
 * Checks what clients have recorded in the simulation that runs the real server as a process: their calls, and facts such as
 * holding a lock. `runtime-node/store/simulated/client-program.ts` is such a client.
 */

import { checkIsolation } from '../../check/isolation/check.js';
import type { Transaction } from '../../check/isolation/history.js';
import { explainAnomalies } from '../../check/isolation/report.js';
import { checkLinearizable } from '../../check/linearizability/check.js';
import { casRegisterModel } from '../../check/linearizability/register-model.js';
import { withCounterexample, explainCounterexample } from '../../check/linearizability/report.js';
import { checkLocks, explainLocks } from '../../check/locks/check.js';
import type { LockOperation } from '../../check/locks/history.js';
import type { Watcher } from '../../tester/processes/watcher.js';
import type { Verdict } from '../../system/system.js';
import type { Judgement } from '../../workload/workload.js';
import { callsOf, NO_EFFECT, type CallOf, type Calls, type History } from './calls.js';
import { wrongListing } from './listing-checks.js';
import { watchMirrors, type MirrorFact } from './mirror-checks.js';

export type ClientFact =
  /**
   * A call has succeeded. The simulator may inject a fault at a fact that has a `type`. This one has none, because the arrival of
   * the call's answer is such an occasion already.
   */
  | { readonly type?: undefined; readonly done: keyof Calls | 'series' | 'mirror' | typeof DEPENDENCY }
  | MirrorFact
  /** The signal of a lock's handle is not aborted. */
  | { readonly type: 'holds'; readonly lock: string; readonly owner: string; readonly token: number }
  /** A new handle counts on this time from when its attempt may have been sent. */
  | {
      readonly type: 'counts';
      readonly leftMs: number;
      readonly sinceSentMs: number;
      readonly askedMs: number;
      /** How long the request may have waited at the leader. */
      readonly waitMs?: number;
    }
  /** A call or a read has shown this of a subject that only the client uses. */
  | {
      readonly type: 'finds';
      readonly subject: string;
      readonly after: readonly string[];
      readonly found: string;
      readonly allowed: readonly string[];
    }
  | { readonly type: 'watches' }
  /** A write was acknowledged, or a watch has delivered it. */
  | {
      readonly type: 'wrote' | 'sees';
      readonly key: string;
      readonly revision: number;
      readonly value: string;
    };

export const PACE_MS = 1_000;
/** The lease of the lock whose calls are in the history. */
export const LEASE_MS = 1_000;
/** Each of these must succeed after the faults. */
const KINDS = ['register', 'transaction', 'lock', 'listing', 'series', 'watch'] as const;
const GRANT = 'acquisition of the shared lock';
export const DEPENDENCY = 'transaction that reads the write of another';

/** @param clients the first of them has the mirrors. */
export function watchClients(clients: readonly string[]): Watcher<ClientFact> {
  const open = new Set(clients.flatMap((client) => KINDS.map((kind) => `${kind} of ${client}`)));
  // The history of a lock that nobody got cannot be judged, nor one of transactions that never met.
  open.add(GRANT).add(DEPENDENCY);
  open.add(`mirror of ${clients[0]}`);
  /** By client and key: the last revision that its present watch has delivered. */
  const seen = new Map<string, Map<string, number>>();
  const values = new Map<string, string>();
  /** By lock: the handle that was last seen live. */
  const holders = new Map<string, { readonly owner: string; readonly token: number }>();
  const checkMirror = watchMirrors();
  let isCalm = false;
  return {
    faultsEnded: () => void (isCalm = true),
    note(fact) {
      const { process } = fact;
      switch (fact.type) {
        case undefined:
          if ('mirror' in fact) return checkMirror(fact, process);
          if (fact.done === DEPENDENCY) open.delete(DEPENDENCY);
          if (isCalm) open.delete(`${fact.done} of ${process}`);
          return undefined;
        case 'holds': {
          const { lock, owner, token } = fact;
          const last = holders.get(lock) ?? fact;
          holders.set(lock, fact);
          if (token > last.token || (token === last.token && owner === last.owner)) return undefined;
          return `one holder at a time: ${process} has a live handle of ${lock} as ${owner} with token ${token}, after ${last.owner} with token ${last.token}`;
        }
        case 'counts': {
          open.delete(GRANT);
          if (fact.leftMs === 0)
            return `an acquired lock is live: ${process} has got a handle whose lease is over`;
          // A node may start the lease as soon as the request is sent, or when its wait ends. Check that directly, because a client that counts too
          // long would only rarely overlap with the next holder.
          const countedMs = Math.round(Math.max(0, fact.sinceSentMs - (fact.waitMs ?? 0)) + fact.leftMs);
          return countedMs > fact.askedMs
            ? `a lease counts from its request: ${process} counts on ${countedMs} ms of a lease of ${fact.askedMs} ms`
            : undefined;
        }
        case 'finds': {
          const { subject, after, found, allowed } = fact;
          return allowed.includes(found)
            ? undefined
            : `a call takes effect once: after ${after.join(', ')} on ${subject}, ${process} finds "${found}" instead of "${allowed.join('" or "')}"`;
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
          if (isCalm) open.delete(`watch of ${process}`);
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
  const listing = wrongListing(history);
  const results: readonly (readonly [property: string, verdict: Verdict, explain: () => string])[] = [
    ['linearizability', registers.verdict, () => explainCounterexample(registers)],
    ['strict serializability', transactions.verdict, () => explainAnomalies(transactions)],
    ['locks', locks.verdict, () => explainLocks(locks)],
    [
      listing?.property ?? 'listings',
      listing === undefined ? 'valid' : 'invalid',
      () => listing?.detail ?? '',
    ],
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
