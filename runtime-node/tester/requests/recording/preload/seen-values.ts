/** Notes the values that statements send and get. They tell which secrets of the copied rows the tests have used. */

import { fromBytes } from '../../../../../sim/tester/protocols/postgres-wire.js';
import { wordsOf } from '../secret-forms.js';
import type { Journal } from './journal.js';

/** Of a longer value, only the words are noted. */
const MAX_VALUE_CHARS = 256;
/** Beyond this many, a value may be written again. */
const MAX_REMEMBERED = 200_000;
const BINARY = /[^\t\n\r\x20-\x7e]/;

export class SeenValues {
  readonly #written = new Set<string>();

  constructor(readonly journal: Journal) {}

  /** @param values with one character for each byte. */
  note(tables: readonly string[], values: readonly (string | null)[]): void {
    const place = tables.join();
    const fresh = values
      .flatMap((value) => (value === null ? [] : textsOf(value)))
      .filter((text) => this.#written.size < this.#written.add(`${place}\0${text}`).size);
    if (fresh.length > 0) this.journal.write({ type: 'values', tables, values: fresh });
    if (this.#written.size > MAX_REMEMBERED) this.#written.clear();
  }
}

/** A row has binary data in hexadecimal. */
function textsOf(bytes: string): readonly string[] {
  if (bytes.length > MAX_VALUE_CHARS) return wordsOf(bytes);
  return BINARY.test(bytes) ? [fromBytes(bytes), Buffer.from(bytes, 'latin1').toString('hex')] : [bytes];
}
