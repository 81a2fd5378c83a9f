/**
 * Transactions read the expiries of three keys, and extend one of them. In a serial order each of them sees other expiries. Other
 * transactions read a key that expires before they commit, which the rules of the nodes judge.
 */

import type { PageItem } from '../../../core/operations/key-value-command.js';
import { SessionCode, type SessionAnswer, type SessionOperation } from '../../../core/transactions/calls.js';
import { PropertyBroken } from '../../world/state.js';
import { toText } from '../text.js';
import { setOperation } from '../transactions/programs.js';
import { callSession, perform, runScript, type Round, type RoundContext, type SideClient } from './round.js';

const BUCKETS = { 'timed-0': ['timed-0/a', 'timed-0/b'], 'timed-1': ['timed-1/a'] } as const;
const KEYS = Object.values(BUCKETS).flat();
const HOUR_MS = 3_600_000;

type Space = { readonly ephemeral?: true };

export const extensions: SideClient = {
  workers: 3,
  requests: 50,
  pauses: 2,
  isInBursts: true,
  *round(context) {
    const { number, name, below, replaced, reach } = context;
    const space: Space = number % 4 === 0 ? { ephemeral: true } : {};
    if (below(5) === 0) return yield* outliveRead(context, space);
    const seen = yield* (below(3) === 0 ? extendInScript : extendInSession)(context, space);
    if (seen === undefined) return;
    if (seen.includes(0)) {
      for (const key of KEYS)
        yield* perform({ ...setOperation(key, name, { expiresMs: HOUR_MS, ifNotExists: true }), ...space });
      return;
    }
    const state = seen.join(', ');
    if (replaced.has(state))
      throw new PropertyBroken(
        'no extension is lost',
        `two transactions have read the expiries ${state}, extended one of those keys, and committed`,
      );
    replaced.add(state);
    reach('a transaction extended a key that it had read');
  },
};

/** The expiries that a committed transaction has read, with 0 for a missing key; undefined if it has not committed. */
type Extending = Round<readonly number[] | undefined>;

/** Each extension gets another expiry, whatever the clocks show. */
function drawExtension({ oneOf, below }: RoundContext): { readonly key: string; readonly expiresMs: number } {
  return { key: oneOf(KEYS), expiresMs: HOUR_MS + below(1 << 30) };
}

function* extendInScript(context: RoundContext, { ephemeral }: Space): Extending {
  const { key, expiresMs } = drawExtension(context);
  const e = ephemeral ? 'e' : '';
  const reads = KEYS.map((one, i) => `let v${i} = ${e}get \`${one}\``).join(' ');
  const shown = KEYS.map((_, i) => `expires(v${i})`).join(', ');
  const answer = yield* runScript(`${reads} ${e}extend \`${key}\` ${expiresMs} return [${shown}]`);
  return answer?.entries.map(({ value }) => Number(toText(value ?? null)));
}

function* extendInSession(context: RoundContext, space: Space): Extending {
  const type = context.oneOf(['Get', 'Exists', 'Scan'] as const);
  const reads: readonly SessionOperation[] =
    type === 'Scan'
      ? Object.keys(BUCKETS).map((prefix) => ({ type, prefix, limit: 10, ...space }))
      : KEYS.map((key) => ({ type, key, ...space }));
  const outcomes = yield* transact(context, [
    ...reads,
    { type: 'Extend', ...drawExtension(context), ...space },
  ]);
  if (outcomes === undefined) return undefined;
  const found = outcomes
    .slice(0, -1)
    .flatMap<Pick<PageItem, 'expires'>>((one) => (one.family === 'page' ? one.items : [one]));
  return found.length === KEYS.length ? found.map(({ expires }) => expires?.wall ?? 0) : [0];
}

function* outliveRead(context: RoundContext, space: Space): Round {
  const { name, oneOf, below } = context;
  const [prefix, expiresMs] = [`brief-${below(4)}`, oneOf([50, 300])];
  const key = `${prefix}/${name}`;
  yield* perform({ ...setOperation(key, name, { expiresMs }), ...space });
  const read = oneOf<SessionOperation>([
    { type: 'Get', key, ...space },
    { type: 'Scan', prefix, limit: 10, ...space },
  ]);
  yield* transact(context, [read, setOperation(`brief-${below(4)}/written`, name, {})], 2 * expiresMs);
}

type Outcomes = readonly NonNullable<SessionAnswer['outcome']>[];

/** Runs the operations in a session, pauses, and commits. Returns their outcomes, or undefined unless it is known to be committed. */
function* transact(
  { name, oneOf }: RoundContext,
  operations: readonly SessionOperation[],
  pauseMs = 0,
): Round<Outcomes | undefined> {
  const options = {
    locking: oneOf(['optimistic', 'optimistic', 'pessimistic'] as const),
    timeoutMs: 3_000,
    admissionWaitMs: 0,
    readValidation: 'trackAndValidate',
    decisionDurability: 'bestEffort',
    asyncRelease: false,
    priority: 'normal',
  } as const;
  const id = (yield* callSession({ type: 'StartTransaction', coordinatorKey: name, options }))?.id;
  if (id === undefined) return undefined;
  const handle = { id, coordinatorKey: name };
  const outcomes: Outcomes[number][] = [];
  for (const [step, operation] of operations.entries()) {
    const operationId = `${name}:${step}`;
    const answer = yield* callSession({ type: 'OperateInTransaction', handle, operationId, operation });
    if (answer?.outcome === undefined)
      return void (yield* callSession({ type: 'RollbackTransaction', handle }));
    outcomes.push(answer.outcome);
  }
  yield { pauseMs };
  const answer = yield* callSession({ type: 'CommitTransaction', handle });
  return answer?.code === SessionCode.committed ? outcomes : undefined;
}
