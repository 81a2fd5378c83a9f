/** The options of key/value operations, and their translation into the operations of the core. */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import type { Revision } from '../../../core/machine/units.js';
import {
  SetFlag,
  type DeleteOperation,
  type KeyRead,
  type ReadMode,
  type SetOperation,
  type SpecialReadMode,
} from '../../../core/operations/command.js';
import type { HandledFields } from '../../../core/operations/handled-fields.js';
import type { WriteConditions } from '../../../core/operations/key-value-command.js';
import type { CallOptions } from '../../service/client/call-options.js';
import { atOf, bytesOf, type Moment, type ValueInput } from './values.js';

/** Chooses between the persistent and the ephemeral key space. */
export interface SpaceOptions extends CallOptions {
  /** Keeps the key only in the leader's memory, in a separate key space. It is lost when the leader changes. */
  readonly ephemeral?: boolean;
}

/** The conditions of `set`, `delete` and `extend`. All that are given must hold. An `ifValue` or `ifRevision` that is `undefined` is refused. */
export interface SetConditions {
  /** Writes only if the key exists. `false` means no condition: use `ifNotExists` for the opposite. */
  readonly ifExists?: boolean;
  /** Writes only if the key is new, deleted or expired. */
  readonly ifNotExists?: boolean;
  /** Writes only if the key has this value: bytes, text or null. An absent key's value counts as null. */
  readonly ifValue?: ValueInput;
  /**
   * Writes only if the key has this revision; -1 for a key that was never written. A deleted or expired key still has a revision,
   * so use `ifNotExists` after a read that found no key.
   */
  readonly ifRevision?: number;
}

/** The conditions and the time to live of a write. */
export interface WriteOptions extends SetConditions {
  /** The time to live, in milliseconds: 1 … 100 years. If absent, the key never expires, even if it had a time to live before. */
  readonly expiresMs?: number;
  /** Does not keep the replaced version in the key's history. */
  readonly noRevision?: boolean;
}

/** The options of `keys.set`: conditions, the time to live and the durability. */
export interface SetOptions extends SpaceOptions, WriteOptions {}

/** The options of the reads of one key. */
export interface ReadOptions extends SpaceOptions {
  /**
   * The consistency of the read.
   * - `linearizable`, the default, sees every write that was acknowledged before the read began.
   * - `lease` does too, without asking the other nodes, as long as clock drift stays within the nodes' configured bound.
   * - `follower` does too, and is served from the state of the node that is asked.
   * - `stale` answers at once from that node's state, which may be old.
   * - `statement` needs `at`. In a transaction it also shows the transaction's own writes.
   */
  readonly read?: ReadMode | 'statement';
  /** Reads this revision, the current one or an older one. */
  readonly revision?: number;
  /** Reads the key as it was at this moment. */
  readonly at?: Moment;
}

/** The revision and the times of a key, without its value. */
export interface KeyInfo {
  readonly revision: number;
  readonly lastModified: Timestamp;
  /** When the key expires, by the clock of the node that set it; absent if it never does. The key may last longer. */
  readonly expires?: Timestamp;
}

export function spaceOf({ ephemeral }: { readonly ephemeral?: boolean }): { readonly ephemeral?: true } {
  return ephemeral === true ? { ephemeral } : {};
}

export function modeOf({ read }: { readonly read?: ReadMode | 'statement' }): {
  readonly mode?: SpecialReadMode;
  readonly statement?: true;
} {
  if (read === 'statement') return { statement: true };
  return read === undefined || read === 'linearizable' ? {} : { mode: read };
}

export function readFields(key: string, options: ReadOptions) {
  const { revision, at } = options;
  return {
    key,
    ...(revision === undefined ? {} : { revision: revision as Revision }),
    ...atOf(at),
    ...modeOf(options),
    ...spaceOf(options),
  };
}

export function setOperation(
  key: string,
  value: ValueInput,
  options: WriteOptions & { readonly ephemeral?: boolean },
): SetOperation {
  const { flags, compareValue, compareRevision } = conditionsOf(options);
  const { noRevision, expiresMs } = options;
  return {
    type: 'Set',
    key,
    value: bytesOf(value),
    flags: SetFlag.set | flags | (noRevision === true ? SetFlag.noRevision : 0),
    compareValue,
    compareRevision,
    ...(expiresMs === undefined ? {} : { expiresMs }),
    ...spaceOf(options),
  };
}

/** The fields that a deletion and an extension share. */
export function changeFields(
  key: string,
  options: SetConditions & { readonly ephemeral?: boolean },
): Pick<DeleteOperation, 'key' | 'conditions' | 'ephemeral'> {
  const conditions = conditionsOf(options);
  return { key, ...(conditions.flags === SetFlag.none ? {} : { conditions }), ...spaceOf(options) };
}

function conditionsOf({ ifExists, ifNotExists, ifValue, ifRevision }: SetConditions): WriteConditions {
  let flags: number = SetFlag.none;
  if (ifExists === true) flags |= SetFlag.ifExists;
  if (ifNotExists === true) flags |= SetFlag.ifNotExists;
  if (ifValue !== undefined) flags |= SetFlag.ifEqualToValue;
  if (ifRevision !== undefined) flags |= SetFlag.ifEqualToRevision;
  return {
    flags,
    compareValue: ifValue === undefined ? null : bytesOf(ifValue),
    compareRevision: (ifRevision ?? 0) as Revision,
  };
}

/** A new field needs an option, unless only nodes set it. */
export type Handled = HandledFields<
  SetOperation | KeyRead,
  {
    Set: 'key' | 'value' | 'flags' | 'compareValue' | 'compareRevision' | 'expiresMs' | 'ephemeral';
    Get: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
    Exists: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
  }
>;
