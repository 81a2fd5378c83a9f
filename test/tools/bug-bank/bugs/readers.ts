/** Mistakes in the readers of protocols and in stories. No sweep of the store reaches them, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const READERS: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/store/api/entity-events.test.ts': [
    bug(
      'events-of-earlier-entity',
      'a subscription from the start gets the events of a destroyed entity with the same id',
      edit('core/actors/entities/concluding.ts', 'floor >= 0 ? floor : undefined', 'undefined'),
    ),
  ],
  'test/outside/database-readers.test.ts': [
    bug(
      'function-never-commits',
      'the write of a function never loses its answer',
      edit(
        'runtime-node/tester/databases/postgres/conversation.ts',
        'syncs > this.#syncs',
        'syncs < this.#syncs',
      ),
    ),
    bug(
      'row-rolls-back',
      'a returned value counts as a rollback',
      edit(
        'sim/tester/processes/postgres-actions.ts',
        "state.tag !== 'ROLLBACK'",
        "!stateText.includes('ROLLBACK')",
      ),
    ),
  ],
  'test/outside/database-stories.test.ts': [
    bug(
      'line-of-next-statement',
      'a broken connection gives a statement the line of the next one',
      edit('sim/tester/processes/connections.ts', 'start === end', 'start > end'),
    ),
  ],
  'test/runtime-node/tester/programs/stories.test.ts': [
    bug(
      'guessed-route-shown',
      'a cause names a guessed route',
      edit('sim/tester/processes/story/hints.ts', 'of ${cause.target}', 'of ${cause.route}'),
    ),
    bug(
      'log-of-the-start',
      'a server error comes with the log lines of the start',
      edit('sim/tester/processes/lives.ts', 'atMs >= sentAtMs', 'atMs >= -sentAtMs'),
    ),
  ],
  'test/runtime-node/tester/databases/parsers.test.ts': [
    bug(
      'old-trace-new-commits',
      'a trace of format 7 is replayed with faults at other statements',
      edit('runtime-node/tester/databases/postgres/conversation.ts', 'traceFormat > 7', 'traceFormat > 6'),
    ),
    bug(
      'with-needs-a-sync',
      'a write inside WITH is missed without a sync',
      edit(
        'runtime-node/tester/databases/postgres/conversation.ts',
        'hasSynced || hasWritten',
        'hasSynced && hasWritten',
      ),
    ),
  ],
  'test/runtime-node/tester/comparison/parsers.test.ts': [
    bug(
      'changed-rows-uncounted',
      'only returned rows are counted',
      edit(
        'sim/tester/protocols/postgres-statements.ts',
        'Math.max(this.#rowsSinceTag',
        'Math.min(this.#rowsSinceTag',
      ),
    ),
  ],
  'test/sim/tester/processes/protocol-readers.test.ts': [
    bug(
      'body-counts-as-head',
      'a body can make a connection an event stream',
      edit(
        'sim/tester/protocols/http.ts',
        'EVENT_STREAM.test(answer?.head',
        'EVENT_STREAM.test(answer?.body',
      ),
    ),
    bug(
      'escape-ends-string',
      'an escaped quote ends a string of SQL',
      edit('sim/tester/protocols/sql-tokens.ts', '[Ee]', '[X]'),
    ),
    bug(
      'cut-character-decoded',
      'an incomplete character is decoded',
      edit('sim/tester/protocols/postgres-wire.ts', 'wide.length < length', 'wide.length < 2'),
    ),
  ],
  'test/sim/tester/processes/sql-tokens.test.ts': [
    bug(
      'flat-comments',
      'comments of SQL do not nest',
      edit('sim/tester/protocols/sql-tokens.ts', 'depth += 1', 'depth += 0'),
    ),
    bug(
      'merge-only-reads',
      'a merge is no write',
      edit('sim/tester/protocols/sql-terms.ts', " || before === 'merge'", ''),
    ),
  ],
};
