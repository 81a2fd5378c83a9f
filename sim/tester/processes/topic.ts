/** Finds what a broken built-in property is about, from its name and the actions of the run. */

import { placeOf, type Action, type Topic } from './story/actions.js';
import { isStall } from '../../system/stall.js';
import type { TraceHeader } from '../../trace/record.js';
import { ANSWERS } from './clients.js';
import { COMES_BACK, NO_NESTED_BEGIN, NO_OPEN_TRANSACTION, VALID_QUERIES } from './database-checks.js';
import type { PostgresSession } from './postgres-actions.js';

interface Evidence {
  readonly actions: readonly Action[];
  readonly sessions: readonly PostgresSession[];
  readonly clients: string | undefined;
  /** The properties that the queries of databases check. */
  readonly queries: ReadonlyMap<string, unknown>;
  /** The properties that a host has reported as broken. The others are checked when the run does not end. */
  readonly reported: ReadonlySet<string>;
}

export function topicOf(
  { failure, scenario }: TraceHeader,
  { actions, sessions, clients, queries, reported }: Evidence,
): Topic {
  const { property = '', atUs = 0 } = failure ?? {};
  switch (property) {
    case ANSWERS: {
      const own = actions.filter(({ host, cause }) => host === clients && cause !== undefined);
      return {
        isStall: true,
        server: (own.findLast(({ hasFailed }) => hasFailed) ?? own.at(-1))?.cause?.server,
      };
    }
    case NO_OPEN_TRANSACTION: {
      // A program that works for ever may be in a transaction by chance, so take one that has been open for long.
      const halfwayUs = (scenario.calm.atMs * 1_000 + atUs) / 2;
      const open = sessions.find(
        ({ transaction: [first], connection }) =>
          first !== undefined && first.entry.atUs < halfwayUs && connection.ends.server?.how !== 'power cut',
      );
      return { isStall: true, statements: lastStatements(open, 1) };
    }
    case NO_NESTED_BEGIN: {
      const last = Math.max(...sessions.map(({ nestedBegin }) => (nestedBegin ? placeOf(nestedBegin) : 0)));
      const session = sessions.find(({ nestedBegin }) => nestedBegin?.entry.place === last);
      return { isStall: false, statements: lastStatements(session, 2) };
    }
    default: {
      const isOfDatabase = queries.has(property) || property === COMES_BACK || property === VALID_QUERIES;
      return { isStall: (failure !== null && isStall(failure)) || (isOfDatabase && !reported.has(property)) };
    }
  }
}

function lastStatements(session: PostgresSession | undefined, count: number): readonly Action[] {
  return session?.actions.filter(({ kind }) => kind === 'statement').slice(-count) ?? [];
}
