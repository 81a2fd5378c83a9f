/**
 * Sessions with the operations that the workload of transactions lacks: statement snapshots, reads of old revisions, and locks that are
 * given back before the end. A session must see its own writes.
 */

import { revision } from '../../../core/machine/units.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import type { LockNeed } from '../../../core/operations/transaction-command.js';
import { SessionCode, type SessionAnswer, type SessionOperation } from '../../../core/transactions/calls.js';
import { PropertyBroken } from '../../world/state.js';
import { toText } from '../text.js';
import { setOperation } from '../transactions/programs.js';
import { callSession, perform, type RoundContext, type SideClient } from './round.js';

const SPACE = 'stated';
const KEYS = [0, 1, 2, 3].map((number) => `${SPACE}/${number}`);

export const statements: SideClient = {
  workers: 2,
  requests: 60,
  pauses: 2,
  *round(context) {
    const { name, below, oneOf, reach } = context;
    const seen = yield* perform(setOperation(oneOf(KEYS), name, {}));
    if (seen?.family !== undefined || seen?.code !== KeyValueCode.set) return;
    const options = {
      locking: oneOf(['optimistic', 'pessimistic'] as const),
      timeoutMs: 3_000,
      admissionWaitMs: oneOf([0, 300]),
      readValidation: oneOf(['none', 'trackAndValidate'] as const),
      decisionDurability: oneOf(['bestEffort', 'durable'] as const),
      asyncRelease: false,
      priority: oneOf(['background', 'normal', 'critical'] as const),
    };
    const id = (yield* callSession({ type: 'StartTransaction', coordinatorKey: name, options }))?.id;
    if (id === undefined) return;
    const handle = { id, coordinatorKey: name };
    /** The session's writes. A deleted key has null. */
    const own = new Map<string, string | null>();
    let isWhole = true;
    for (let step = 0; step < 6 && isWhole; step += 1) {
      const past = { at: seen.lastModified, statement: true } as const;
      for (const operation of drawOperations(context, `${name}.${step}`, past)) {
        const operationId = `${name}:${step}:${operation.type}`;
        const answer = yield* callSession({ type: 'OperateInTransaction', handle, operationId, operation });
        isWhole &&= answer !== undefined && answer.code < SessionCode.errored;
        if (isWhole && answer?.outcome !== undefined) checkOwnWrites(own, operation, answer.outcome);
      }
    }
    const type = isWhole && below(4) > 0 ? 'CommitTransaction' : 'RollbackTransaction';
    if ((yield* callSession({ type, handle }))?.code === SessionCode.committed)
      reach('a session with statements committed');
  },
};

type Past = Required<Pick<Extract<SessionOperation, { readonly type: 'Scan' }>, 'at' | 'statement'>>;

function drawOperations(
  { below, oneOf }: RoundContext,
  value: string,
  past: Past,
): readonly SessionOperation[] {
  const key = oneOf(KEYS);
  const need = oneOf<LockNeed>([
    { type: 'KeyLock', key },
    { type: 'PrefixLock', prefix: SPACE },
    { type: 'RangeLock', prefix: SPACE, mode: oneOf(['shared', 'exclusive'] as const) },
  ]);
  const lock = { type: 'LockInTransaction', need, leaseMs: 0 } as const;
  const unlock = { type: 'UnlockInTransaction', need } as const;
  const set = setOperation(key, value, {});
  return oneOf<readonly SessionOperation[]>([
    [set],
    [set, { type: 'Get', key, ...past }],
    [{ type: 'Delete', key }],
    [
      { type: 'Extend', key, expiresMs: 60_000 },
      { type: 'Get', key, ...past },
    ],
    [{ type: 'Exists', key }],
    [{ type: 'Get', key, revision: revision(below(4)) }],
    [{ type: 'Scan', prefix: SPACE, limit: 100, ...past }],
    [{ type: 'Scan', prefix: SPACE, limit: oneOf([1, 100]) }],
    [lock, unlock],
    [lock, set, unlock],
  ]);
}

function checkOwnWrites(
  own: Map<string, string | null>,
  operation: SessionOperation,
  outcome: NonNullable<SessionAnswer['outcome']>,
): void {
  const check = (key: string, value: string | null): void => {
    if (!own.has(key) || own.get(key) === value) return;
    throw new PropertyBroken(
      'a transaction sees its writes',
      `${operation.type} shows ${value} in ${key}, where the session wrote ${own.get(key)}`,
    );
  };
  if (outcome.family === 'page') for (const { key, value } of outcome.items) check(key, toText(value));
  else if (operation.type === 'Set' && outcome.code === KeyValueCode.set)
    own.set(operation.key, toText(operation.value));
  else if (operation.type === 'Delete' && outcome.code === KeyValueCode.deleted) own.set(operation.key, null);
  else if (operation.type === 'Get' && operation.revision === undefined) {
    if (outcome.code === KeyValueCode.got) check(operation.key, toText(outcome.value));
    else if (outcome.code === KeyValueCode.doesNotExist) check(operation.key, null);
  }
}
