/** Formats result codes by their names, and bytes as text, for traces. */

import { utf8Text } from '../../../core/data/utf8.js';
import type { Outcome } from '../../../core/operations/command.js';
import { HoldCode } from '../../../core/operations/hold-command.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { LockCode } from '../../../core/operations/lock-command.js';
import { RangeCode } from '../../../core/operations/range-command.js';
import { SequenceCode } from '../../../core/operations/sequence-command.js';
import { TransactionCode } from '../../../core/operations/transaction-command.js';
import { ScriptCode } from '../../../core/script/effects.js';
import { SessionCode, type TransactionAnswer } from '../../../core/transactions/calls.js';
import { leadingHex, leadingText } from '../../trace/show.js';

type Family = NonNullable<(Outcome | TransactionAnswer)['family']> | 'key';

const CODES: Readonly<Record<Family, Readonly<Record<string, number>>>> = {
  key: KeyValueCode,
  page: KeyValueCode,
  lock: LockCode,
  sequence: SequenceCode,
  transaction: TransactionCode,
  hold: HoldCode,
  range: RangeCode,
  session: SessionCode,
  script: ScriptCode,
};

/** The name of an answer's code, such as `set`, `not set` or `must retry`. */
export function nameOfCode(family: Family | undefined, code: number): string {
  const found = Object.entries(CODES[family ?? 'key']).find(([, number]) => number === code);
  return found === undefined
    ? `code ${code}`
    : found[0].replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}

const MAX_BYTES = 40;

/** Shows bytes as text. If they are not text, shows the first of them in hexadecimal. */
export function describeBytes(bytes: Uint8Array | null): string {
  if (bytes === null) return 'null';
  const rest = bytes.length > MAX_BYTES ? `… (${bytes.length} bytes)` : '';
  const text = leadingText(bytes, MAX_BYTES);
  return `${text === undefined ? `0x${leadingHex(bytes, MAX_BYTES)}` : JSON.stringify(text)}${rest}`;
}

const MAX_OF_JSON = 120;

/** Shows bytes that look like a JSON object as text without quotes. */
export function describeJson(bytes: Uint8Array): string {
  const text = utf8Text(bytes) ?? '';
  if (!/^\{\P{Cc}*$/u.test(text)) return describeBytes(bytes);
  return text.length > MAX_OF_JSON ? `${text.slice(0, MAX_OF_JSON)}…` : text;
}
