/** The clients of a cluster that has an operator. They use keys, locks and a sequence, and check every answer in the ledger. */

import type { NodeId } from '../../../core/machine/units.js';
import { isClientAnswer } from '../../../core/messages/admin.js';
import {
  KeyValueCode,
  type ClientAnswer,
  type Operation,
  type RequestId,
} from '../../../core/operations/command.js';
import { LockCode } from '../../../core/operations/lock-command.js';
import { SequenceCode } from '../../../core/operations/sequence-command.js';
import { unconditional } from '../../check/linearizability/key-value-model.js';
import { PropertyBroken } from '../../world/state.js';
import { isPutOff } from '../check/reference.js';
import { toOperation } from '../operations.js';
import type { OperatorSettings } from '../settings.js';
import { toBytes, toText } from '../text.js';
import type { Ledger } from './ledger.js';
import { askOnce, insist, oneOf, pause, type Surroundings, type Task } from './tasks.js';

/** One use of the store through a node. It returns whether it has succeeded. */
export type Use = (at: Surroundings, node: NodeId) => Task<boolean>;

export interface Application {
  /** Creates the sequence. A backup from before that would make it begin anew. */
  setUp(at: Surroundings, nodes: readonly NodeId[]): Task;
  readonly write: Use;
  /** Reads, writes, locks that are released again, and the sequence. */
  readonly uses: readonly Use[];
  /** Each takes a lock, and keeps it for its whole lease. */
  readonly jobs: readonly Use[];
  readonly operations: { asked: number; answered: number };
}

const SEQUENCE = 'invoices';
const EPHEMERAL_LOCK = 'fleeting';

export function createApplication(keys: number, { leasesMs }: OperatorSettings, ledger: Ledger): Application {
  const operations = { asked: 0, answered: 0 };
  let hasSequence = false;

  /** Returns undefined if the outcome is unknown. */
  function* perform(
    at: Surroundings,
    node: NodeId,
    operation: Operation,
    codes: readonly number[],
  ): Task<ClientAnswer | undefined> {
    operations.asked += 1;
    const requestId = `c:${operations.asked}` as RequestId;
    const answer = yield* askOnce(at, node, { requestId, operation });
    if (answer === undefined || (isClientAnswer(answer) && isPutOff(answer))) return undefined;
    if (!isClientAnswer(answer) || !codes.includes(answer.code))
      throw new PropertyBroken(
        'answers make sense',
        `node ${node} answered ${operation.type} with ${JSON.stringify(answer, ['code', 'reason'])}`,
      );
    operations.answered += 1;
    return answer;
  }

  const writeTo = (key: string): Use =>
    function* (at, node) {
      const value = `value ${operations.asked}`;
      const written = ledger.expectWrite(key, value);
      const set = toOperation({ key, input: { type: 'set', value, condition: unconditional } });
      const answer = yield* perform(at, node, set, [KeyValueCode.set]);
      if (answer === undefined || answer.family !== undefined) return false;
      written(answer.revision);
      return true;
    };

  const readOf = (key: string): Use =>
    function* (at, node) {
      const read = ledger.expectRead(key);
      const codes = [KeyValueCode.got, KeyValueCode.doesNotExist];
      const answer = yield* perform(at, node, { type: 'Get', key }, codes);
      if (answer === undefined || answer.family !== undefined) return false;
      const { code, revision, value } = answer;
      read(code === KeyValueCode.got ? { revision, value: toText(value) } : undefined);
      return true;
    };

  const lockOf = (resource: string, expiresMs: number, releases: boolean): Use =>
    function* (at, node) {
      const isEphemeral = resource === EPHEMERAL_LOCK;
      const holder = `holder ${operations.asked}`;
      const lock = { resource, owner: toBytes(holder), ...(isEphemeral && ({ ephemeral: true } as const)) };
      const isHigher = ledger.expectHigher(`the fencing token of "${resource}"`);
      const granted = ledger.expectLease(resource, holder);
      const codes = [LockCode.locked, LockCode.busy];
      const waits = at.below(2) === 0 && { waitMs: at.paceMs };
      const answer = yield* perform(at, node, { type: 'AcquireLock', ...lock, expiresMs, ...waits }, codes);
      if (answer?.family !== 'lock' || answer.code === LockCode.busy) return false;
      // An ephemeral lock is lost with its leader, so only its token protects its holder.
      if (!isEphemeral) granted(answer.grantedMs ?? 0);
      isHigher(answer.fencingToken);
      if (!releases) return true;
      yield* pause(at, at.below(at.paceMs >>> 2));
      ledger.letGo(resource, holder);
      const { unlocked, lockDoesNotExist, invalidOwner } = LockCode;
      yield* perform(at, node, { type: 'ReleaseLock', ...lock }, [unlocked, lockDoesNotExist, invalidOwner]);
      return true;
    };

  const nextValue: Use = function* (at, node) {
    if (!hasSequence) return false;
    const isHigher = ledger.expectHigher(`the value of "${SEQUENCE}"`);
    const reserve = { type: 'ReserveSequence', name: SEQUENCE, count: 1 } as const;
    const answer = yield* perform(at, node, reserve, [SequenceCode.success]);
    if (answer?.family !== 'sequence' || answer.allocation === null) return false;
    isHigher(answer.allocation.start);
    return true;
  };

  const names = Array.from({ length: keys }, (_, i) => `key-${i}`);
  const locks = (releases: boolean): readonly Use[] =>
    leasesMs.map((leaseMs, i) => lockOf(`lock-${i}`, leaseMs, releases));
  return {
    *setUp(at, nodes) {
      const create = { type: 'CreateSequence', name: SEQUENCE, initialValue: 0, increment: 1 } as const;
      const codes = [SequenceCode.success, SequenceCode.alreadyExists];
      yield* insist(at, () => perform(at, oneOf(at, nodes), create, codes));
      hasSequence = true;
    },
    write: writeTo('key-0'),
    uses: [
      ...names.map(readOf),
      ...names.map(writeTo),
      nextValue,
      lockOf(EPHEMERAL_LOCK, Math.min(1_000, ...leasesMs), true),
      ...locks(true),
    ],
    jobs: locks(false),
    operations,
  };
}
