/** Chooses the database of the simulated service among those that the recorded requests have met. */

import type { DatabaseEvent, DumpEvent, Event } from './events.js';
import type { Tables } from './table-lines.js';

export interface RecordedDatabase extends Pick<DatabaseEvent, 'database' | 'definitions'> {
  readonly dump: DumpEvent | undefined;
  /** All tables that were read before its first request, also unused ones. They stay in memory unless the service needs them. */
  readonly tables: Tables;
}

interface Request {
  readonly database?: DatabaseEvent | undefined;
  readonly tables?: Tables;
}

/** Tests may drop and migrate their schema. The one with most of the used tables wins, and then the one with most requests. */
export function databaseOf(
  requests: readonly Request[],
  events: readonly Event[],
  used: ReadonlySet<string>,
): RecordedDatabase | undefined {
  const dumps = events.filter((event) => event.type === 'dump');
  const candidates = new Map<string, RecordedDatabase & { requests: number }>();
  for (const { database, tables = new Map() } of requests) {
    if (database === undefined) continue;
    const { schema } = database;
    const candidate = candidates.get(schema) ?? {
      ...database,
      tables,
      requests: 0,
      dump: dumps.find((each) => each.schema === schema),
    };
    candidate.requests += 1;
    candidates.set(schema, candidate);
  }
  const tablesIn = ({ definitions, dump }: RecordedDatabase): number =>
    dump === undefined ? -1 : definitions.filter(({ key }) => key !== null && used.has(key)).length;
  return [...candidates.values()].sort((a, b) => tablesIn(b) - tablesIn(a) || b.requests - a.requests)[0];
}
