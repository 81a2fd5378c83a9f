/** Sequences: ascending numbers, each of which is handed out once. */

import type { HandledFields } from '../../../core/operations/handled-fields.js';
import {
  SequenceCode,
  type SequenceAllocation,
  type SequenceOperation,
  type SequenceRecord,
} from '../../../core/operations/sequence-command.js';
import type { CallOptions } from '../../service/client/call-options.js';
import { afterPossibleEffect, WavetankError, type WavetankErrorCode } from '../../service/client/error.js';
import type { ClientPort, PointRequest, Settled } from './port.js';
import { describeAsk, unexpectedAnswer } from './request.js';
import { persist } from './retry-policy.js';

/** The options of `sequences.create`. */
export interface CreateSequenceOptions extends CallOptions {
  /** The value before the first one: `next` first returns `initialValue + increment`. Default 0. */
  readonly initialValue?: number;
  /** 1 or more. Default 1. */
  readonly increment?: number;
  /** The highest value. Without it there is no limit. */
  readonly maxValue?: number;
  /** How many values a leader reserves at a time. Default: the nodes' setting. With 1, only lost answers cause gaps. */
  readonly blockSize?: number;
}

/** The changes of `sequences.update`. An absent field stays as it is. */
export interface UpdateSequenceOptions extends CallOptions {
  /** Sets the position of the sequence: `next` then returns `currentValue + increment`. */
  readonly currentValue?: number;
  readonly increment?: number;
  readonly initialValue?: number;
  /** Null removes the limit. */
  readonly maxValue?: number | null;
  /** Null restores the nodes' setting. */
  readonly blockSize?: number | null;
}

/** The options of `sequences.next` and `sequences.reserve`. */
export interface ReserveOptions extends CallOptions {
  /**
   * A call with the same key returns the same values again, for ten minutes or until the sequence is deleted. Without a
   * key, a lost answer may skip values, but no value is ever handed out twice.
   */
  readonly idempotencyKey?: string;
}

/**
 * The client's methods for sequences. All values are whole numbers within ±(2^53 - 1).
 *
 * @example
 * ```ts
 * const { sequences } = client;
 * await sequences.create('invoice', { initialValue: 100, increment: 5 });
 * console.log(await sequences.next('invoice', { idempotencyKey: 'order 17' })); //=> 105
 * console.log(await sequences.next('invoice', { idempotencyKey: 'order 17' })); //=> 105
 *
 * const { start, end } = await sequences.reserve('invoice', 3);
 * console.log(start, end); //=> 110 120
 *
 * console.log(await sequences.delete('invoice'), await sequences.get('invoice')); //=> true undefined
 * ```
 */
export interface Sequences {
  /** @throws WavetankError with `alreadyExists` */
  create(name: string, options?: CreateSequenceOptions): Promise<SequenceRecord>;
  /** @throws WavetankError with `notFound` */
  update(name: string, changes: UpdateSequenceOptions): Promise<SequenceRecord>;
  /** Undefined if the sequence does not exist. `currentValue` is the highest reserved value, not the last one handed out. */
  get(name: string, options?: CallOptions): Promise<SequenceRecord | undefined>;
  /** @throws WavetankError with `notFound` or `maxValueExceeded` */
  next(name: string, options?: ReserveOptions): Promise<number>;
  /** Reserves `count` consecutive values: start, start + increment, … end. @throws WavetankError as `next` does */
  reserve(name: string, count: number, options?: ReserveOptions): Promise<SequenceAllocation>;
  /** Returns false if the sequence did not exist. */
  delete(name: string, options?: CallOptions): Promise<boolean>;
}

export function createSequences(port: ClientPort, timeoutMs: number): Sequences {
  function point<A extends PointRequest>(
    ask: A,
    { signal, timeoutMs: asked }: CallOptions,
  ): Promise<Settled<A>> {
    return persist(port, ask, { timeoutMs: asked ?? timeoutMs, ...(signal === undefined ? {} : { signal }) });
  }

  async function get(name: string, options: CallOptions = {}): Promise<SequenceRecord | undefined> {
    const ask = { type: 'GetSequence', name } as const;
    const settled = await point(ask, options);
    const { code, record } = settled.answer;
    if (code === SequenceCode.notFound) return undefined;
    if (code !== SequenceCode.success || record === null) throw unexpectedAnswer(ask, settled);
    return record;
  }

  /** The record after a change. It is fetched if the answer lacks it, as with servers other than Wavetank. */
  async function recordAfter(
    name: string,
    known: SequenceRecord | null,
    options: CallOptions,
  ): Promise<SequenceRecord> {
    const record =
      known ??
      (await get(name, options).catch((error: unknown) => {
        throw afterPossibleEffect(error);
      }));
    if (record !== undefined) return record;
    const reason = 'it was deleted right afterwards';
    throw new WavetankError({
      operation: `GetSequence ${name}`,
      code: 'notFound',
      reason,
      isOutcomeUnknown: true,
    });
  }

  async function reserve(
    name: string,
    count: number,
    options: ReserveOptions = {},
  ): Promise<SequenceAllocation> {
    const { idempotencyKey } = options;
    const ask = {
      type: 'ReserveSequence',
      name,
      count,
      ...(idempotencyKey === undefined ? {} : { idempotencyKey }),
    } as const;
    const settled = await point(ask, options);
    const { code, allocation } = settled.answer;
    if (code !== SequenceCode.success || allocation === null) throw refusal(ask, settled);
    return allocation;
  }

  return {
    async create(name, options = {}) {
      const { initialValue = 0, increment = 1, maxValue, blockSize } = options;
      const ask = {
        type: 'CreateSequence',
        name,
        initialValue,
        increment,
        ...(maxValue === undefined ? {} : { maxValue }),
        ...(blockSize === undefined ? {} : { blockSize }),
      } as const;
      const settled = await point(ask, options);
      if (settled.answer.code !== SequenceCode.success) throw refusal(ask, settled);
      return recordAfter(name, settled.answer.record, options);
    },
    async update(name, changes = {}) {
      const { currentValue, increment, initialValue, maxValue, blockSize } = changes;
      const ask = {
        type: 'UpdateSequence',
        name,
        ...(currentValue === undefined ? {} : { currentValue }),
        ...(increment === undefined ? {} : { increment }),
        ...(initialValue === undefined ? {} : { initialValue }),
        ...(maxValue === undefined ? {} : { maxValue }),
        ...(blockSize === undefined ? {} : { blockSize }),
      } as const;
      const settled = await point(ask, changes);
      if (settled.answer.code !== SequenceCode.success) throw refusal(ask, settled);
      return recordAfter(name, settled.answer.record, changes);
    },
    get,
    next: async (name, options) => (await reserve(name, 1, options)).start,
    reserve,
    async delete(name, options = {}) {
      const ask = { type: 'DeleteSequence', name } as const;
      const settled = await point(ask, options);
      const { code } = settled.answer;
      if (code === SequenceCode.success) return true;
      if (code === SequenceCode.notFound) return false;
      throw unexpectedAnswer(ask, settled);
    },
  };
}

const REFUSALS: Readonly<Record<number, readonly [WavetankErrorCode, string]>> = {
  [SequenceCode.notFound]: ['notFound', 'there is no sequence of this name'],
  [SequenceCode.alreadyExists]: ['alreadyExists', 'there is a sequence of this name'],
  [SequenceCode.maxValueExceeded]: ['maxValueExceeded', 'fewer values are left than were asked for'],
};

function refusal(ask: PointRequest, settled: Settled<PointRequest>): WavetankError {
  const known = REFUSALS[settled.answer.code];
  if (known === undefined) return unexpectedAnswer(ask, settled);
  const { attempts, endpoint, wasUncertain } = settled;
  const [code, reason] = known;
  // An earlier attempt, whose answer was lost, may have created the sequence or taken its last values.
  return new WavetankError({
    operation: describeAsk(ask),
    code,
    reason,
    attempts,
    endpoint,
    isOutcomeUnknown: wasUncertain,
  });
}

/** A new field needs an option, unless only nodes set it. */
export type Handled = HandledFields<
  SequenceOperation,
  {
    CreateSequence: 'name' | 'initialValue' | 'increment' | 'maxValue' | 'blockSize';
    UpdateSequence: 'name' | 'currentValue' | 'increment' | 'initialValue' | 'maxValue' | 'blockSize';
    ReserveSequence: 'name' | 'count' | 'idempotencyKey';
    DeleteSequence: 'name';
    GetSequence: 'name';
  }
>;
