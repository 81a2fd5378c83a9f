/** The operations of a simulated client: reads, and conditional and plain sets and deletes. They use few keys, so that they conflict. */

import { revision } from '../../core/machine/units.js';
import type { ClientAnswer } from '../../core/operations/command.js';
import {
  KeyValueCode,
  SetFlag,
  type KeyValueOperation,
  type WriteConditions,
} from '../../core/operations/key-value-command.js';
import { unconditional } from '../check/linearizability/key-value-model.js';
import type {
  KeyValueInput,
  KeyValueOutput,
  SetCondition,
} from '../check/linearizability/key-value-operations.js';
import type { Drawn } from '../workload/clients.js';
import { drawBelow, drawOne, type Stream } from '../world/chance.js';
import type { KeyValueSettings } from './settings.js';
import { toBytes, toText } from './text.js';

/** The state of a key that a client last saw. The client's conditional writes compare with it, so that they often succeed. */
export interface Seen {
  readonly revision: number;
  readonly value: string | null;
}

const MODES = ['lease', 'follower', 'stale'] as const;

const NEVER_SEEN: Seen = { revision: -1, value: null };

/** The `number`th operation of a client. Its draws do not depend on earlier operations. */
export function drawOperation(
  stream: Stream,
  number: number,
  client: number,
  keys: readonly string[],
  {
    readPercent,
    specialReadPercent,
    conditions,
  }: Pick<KeyValueSettings, 'readPercent' | 'specialReadPercent' | 'conditions'>,
  seen: ReadonlyMap<string, Seen>,
): Drawn<KeyValueInput> {
  const key = drawOne(stream, keys, number, 1);
  if (drawBelow(stream, 100, number, 2) < readPercent) {
    const type = drawBelow(stream, 4, number, 3) === 0 ? 'exists' : 'get';
    if (drawBelow(stream, 100, number, 20) >= specialReadPercent) return { key, input: { type } };
    return { key, input: { type, mode: drawOne(stream, MODES, number, 21) } };
  }
  const last = seen.get(key) ?? NEVER_SEEN;
  const kind = drawBelow(stream, 10, number, 5);
  if (kind > 0) {
    const condition = drawCondition(stream, number, kind, last);
    return { key, input: { type: 'set', value: drawValue(stream, number, client), condition } };
  }
  if (conditions !== true) return { key, input: { type: 'delete' } };
  const condition = drawCondition(stream, number, 1 + drawBelow(stream, 9, number, 8), last);
  return { key, input: { type: 'delete', condition } };
}

/** @param kind 1 to 9. */
function drawCondition(stream: Stream, number: number, kind: number, last: Seen): SetCondition {
  switch (kind) {
    case 1:
      return { ifExists: true, ifNotExists: false };
    case 2:
      return { ifExists: false, ifNotExists: true };
    case 3:
    case 4: {
      // Usually the revision that the client last saw, and sometimes a future one.
      const ahead = Math.max(0, drawBelow(stream, 8, number, 6) - 5);
      return { ...unconditional, equalToRevision: last.revision + ahead };
    }
    case 5:
    case 6:
      return { ...unconditional, equalToValue: nearly(stream, number, last.value) };
    default:
      return unconditional;
  }
}

/** Draws the value of a write. It is usually unique, and sometimes null or empty. */
function drawValue(stream: Stream, number: number, client: number): string | null {
  const kind = drawBelow(stream, 20, number, 4);
  return kind === 0 ? null : kind === 1 ? '' : `${client}-${number}`;
}

/**
 * Draws the value with which a conditional write compares. It is usually `value`, and sometimes a near miss: longer, shorter,
 * empty or null.
 */
function nearly(stream: Stream, number: number, value: string | null): string | null {
  switch (drawBelow(stream, 10, number, 7)) {
    case 0:
      return `${value ?? ''}0`;
    case 1:
      return value === null ? '' : value.slice(0, -1);
    case 2:
      return value === '' ? null : '';
    default:
      return value;
  }
}

/** Whether the read may return an old value, so that it is exempt from linearizability. */
export function isStale(input: KeyValueInput): boolean {
  return (input.type === 'get' || input.type === 'exists') && input.mode === 'stale';
}

/** Converts a drawn operation to the node's format. */
export function toOperation({ key, input }: Drawn<KeyValueInput>): KeyValueOperation {
  switch (input.type) {
    case 'get':
    case 'exists': {
      const type = input.type === 'get' ? 'Get' : 'Exists';
      return input.mode === undefined ? { type, key } : { type, key, mode: input.mode };
    }
    case 'delete':
      return { type: 'Delete', key, ...(input.condition && { conditions: toConditions(input.condition) }) };
    case 'set': {
      const { flags, ...compared } = toConditions(input.condition);
      const value = input.value === null ? null : toBytes(input.value);
      return { type: 'Set', key, value, flags: SetFlag.set | flags, ...compared };
    }
  }
}

export function toConditions({
  ifExists,
  ifNotExists,
  equalToValue,
  equalToRevision,
}: Partial<SetCondition>): WriteConditions {
  return {
    flags:
      (ifExists ? SetFlag.ifExists : 0) |
      (ifNotExists ? SetFlag.ifNotExists : 0) |
      (equalToValue === undefined ? 0 : SetFlag.ifEqualToValue) |
      (equalToRevision === undefined ? 0 : SetFlag.ifEqualToRevision),
    compareValue: typeof equalToValue === 'string' ? toBytes(equalToValue) : null,
    compareRevision: revision(equalToRevision ?? 0),
  };
}

/**
 * Interprets an answer. The result is the operation's output, `unknown` if the client must retry, or `wrong` if no node should
 * ever give this answer.
 */
export function toOutput(
  answer: ClientAnswer,
): { readonly type: 'known'; readonly output: KeyValueOutput } | { readonly type: 'unknown' | 'wrong' } {
  if (answer.family !== undefined) return { type: 'wrong' };
  const { code } = answer;
  switch (code) {
    case KeyValueCode.set:
      return { type: 'known', output: { type: 'set', revision: answer.revision } };
    case KeyValueCode.notSet:
      return { type: 'known', output: { type: 'notSet', revision: answer.revision } };
    case KeyValueCode.got:
      return {
        type: 'known',
        output: { type: 'got', value: toText(answer.value), revision: answer.revision },
      };
    case KeyValueCode.exists:
      return { type: 'known', output: { type: 'exists', revision: answer.revision } };
    case KeyValueCode.deleted:
      return { type: 'known', output: { type: 'deleted', revision: answer.revision } };
    case KeyValueCode.doesNotExist:
      return { type: 'known', output: { type: 'missing' } };
    case KeyValueCode.mustRetry:
      return { type: 'unknown' };
    default:
      return { type: 'wrong' };
  }
}
