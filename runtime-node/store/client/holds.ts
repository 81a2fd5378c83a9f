/** Snapshot holds: leases that keep old versions of keys readable. */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import { HoldCode } from '../../../core/operations/hold-command.js';
import type { CallOptions } from '../../service/client/call-options.js';
import type { ClientPort, PointRequest, Settled } from './port.js';
import { unexpectedAnswer } from './request.js';
import { persist } from './retry-policy.js';
import { timestampOf, type Moment } from './values.js';

/** The options for acquiring or renewing a hold. */
export interface HoldOptions extends CallOptions {
  /** The lease, in milliseconds: 1 … 2^31 - 1. It may last longer, never shorter. */
  readonly leaseMs: number;
}

/** A lease that keeps old versions of keys readable. */
export interface Hold {
  /** 32 hexadecimal digits. The same holder and time always give the same id. */
  readonly id: string;
  /** When the lease ends, by the clock of the node that granted it. */
  readonly expires: Timestamp;
}

/** The earliest time that a hold keeps readable, and the number of live holds. */
export interface SnapshotFloor {
  /** The earliest time that is held; undefined when nothing is. */
  readonly timestamp: Timestamp | undefined;
  /** The number of live holds. */
  readonly live: number;
}

/**
 * The client's methods for holds. A hold keeps the versions of all persistent keys from a moment on, so that reads with `at`
 * find them. It does not bring back what retention has removed, or what a write with `noRevision` has replaced.
 *
 * @example
 * ```ts
 * await client.keys.set('balance', '100');
 * const before = Date.now();
 * const hold = await client.holds.acquire('report', before, { leaseMs: 60_000 });
 * const floor = await client.holds.floor();
 * console.log(floor.live, floor.timestamp?.wall === before); //=> 1 true
 * console.log(await client.holds.release(hold.id)); //=> true
 * ```
 */
export interface Holds {
  /**
   * Resolves when every partition retains the versions that the hold protects. Acquiring with the same holder and time renews the
   * existing hold.
   *
   * @throws WavetankError. After `mustRetry` the hold may exist without protecting anything yet: acquire it again.
   */
  acquire(holder: string, moment: Moment, options: HoldOptions): Promise<Hold>;
  /** Starts a new lease from now, and returns its end; undefined if the hold does not exist or has expired. @throws WavetankError */
  renew(id: string, options: HoldOptions): Promise<Timestamp | undefined>;
  /** Returns false if the hold does not exist or has expired. @throws WavetankError */
  release(id: string, options?: CallOptions): Promise<boolean>;
  /** @throws WavetankError */
  floor(options?: CallOptions): Promise<SnapshotFloor>;
}

export function createHolds(port: ClientPort, timeoutMs: number): Holds {
  function point<A extends PointRequest>(
    ask: A,
    { signal, timeoutMs: asked }: CallOptions,
  ): Promise<Settled<A>> {
    return persist(port, ask, { timeoutMs: asked ?? timeoutMs, ...(signal === undefined ? {} : { signal }) });
  }
  return {
    async acquire(holder, moment, options) {
      const { leaseMs } = options;
      const ask = { type: 'AcquireHold', holder, timestamp: timestampOf(moment), leaseMs } as const;
      const settled = await point(ask, options);
      const { code, hold, expires } = settled.answer;
      if (code !== HoldCode.set) throw unexpectedAnswer(ask, settled);
      return { id: hold, expires };
    },
    async renew(id, options) {
      const ask = { type: 'RenewHold', hold: id, leaseMs: options.leaseMs } as const;
      const settled = await point(ask, options);
      const { code, expires } = settled.answer;
      if (code === HoldCode.doesNotExist) return undefined;
      if (code !== HoldCode.set) throw unexpectedAnswer(ask, settled);
      return expires;
    },
    async release(id, options = {}) {
      const ask = { type: 'ReleaseHold', hold: id } as const;
      const settled = await point(ask, options);
      const { code } = settled.answer;
      if (code === HoldCode.doesNotExist) return false;
      if (code !== HoldCode.released) throw unexpectedAnswer(ask, settled);
      return true;
    },
    async floor(options = {}) {
      const ask = { type: 'GetFloor' } as const;
      const settled = await point(ask, options);
      const { code, floor, live } = settled.answer;
      if (code !== HoldCode.got) throw unexpectedAnswer(ask, settled);
      return { timestamp: live === 0 ? undefined : floor, live };
    },
  };
}
