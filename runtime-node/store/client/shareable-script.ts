/**
 * Tells from a script's keywords whether it can share a commit with other scripts on its node. The result only chooses the node,
 * so a wrong one costs some speed. That is why the lexer is enough, and the client need not load the parser.
 */

import { nextToken } from '../../../core/script/lexer.js';

const WRITES: ReadonlySet<string> = new Set(['set', 'delete', 'extend']);
const READS: ReadonlySet<string> = new Set(['get', 'exists']);
/** With one of these, a script commits alone (`core/transactions/fixed-keys.ts`). */
const UNSHARED: ReadonlySet<string> = new Set([
  ...['for', 'sleep', 'bucket', 'prefix', 'at', 'as'],
  ...['eset', 'edelete', 'eextend', 'eget', 'eexists'],
]);

/** A single command needs no transaction, and a script that only reads has no commit. */
export function isShareable(source: string): boolean {
  let [writes, reads, previous] = [0, 0, ''];
  for (let token = nextToken(source, 0, 1); token.kind !== 'End'; token = nextToken(source, token.end, 1)) {
    const { kind, symbol } = token;
    if (kind === 'Invalid' || UNSHARED.has(symbol)) return false;
    // `not set` is a condition.
    if (WRITES.has(symbol) && previous !== 'not') writes += 1;
    if (READS.has(symbol)) reads += 1;
    previous = symbol;
  }
  return writes > 0 && writes + reads > 1;
}
