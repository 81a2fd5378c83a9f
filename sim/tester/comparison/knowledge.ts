/**
 * What the tour shows about the tables of a service. A further request can only remove a table from `unread` and add one to
 * `decisive`, so it makes the judges stricter. Only `journals` can turn a failure into a warning.
 */

import type { Knowledge } from '../../scenario/comparison.js';
import { ANY_TABLE, succeeds, writtenBy, type Outcome } from './outcome.js';
import type { Background, Visit } from './plan.js';
import { byCodes, changedNames, valuesIn } from './rows.js';
import { decidingTables } from './side-data.js';
import { sharedWrites } from './side-probes.js';

const MIN_JOURNAL_ROUTES = 5;

const sorted = (names: Iterable<string>): readonly string[] => [...new Set(names)].sort(byCodes);
const isRead = ({ requests }: Outcome): boolean => requests[0]?.method === 'GET';

export function knowledgeOf(visits: readonly Visit[], { polls, changing }: Background): Knowledge {
  const outcomes = visits.map(({ outcome }) => outcome);
  const polled = polls.map(({ table }) => table);
  const ofRequests = new Set(
    outcomes.flatMap(({ statements, changes }) => {
      const tables = statements.flatMap((each) =>
        each.writes && each.when !== 'background' ? (each.targets ?? each.tables) : [],
      );
      return changedNames(
        Object.fromEntries(
          Object.entries(changes).filter(([table]) => tables.includes(table) || tables.includes(ANY_TABLE)),
        ),
      );
    }),
  );
  const isWork = (name: string): boolean =>
    [...ofRequests].some((each) => each === name || each.startsWith(`${name}.`));
  // A statement that adds a job may read the settings of its queue.
  const used = new Set(
    outcomes.flatMap(({ statements }) =>
      statements.flatMap(({ tables, targets = [], when }) =>
        when === 'background' || targets.some((table) => polled.includes(table)) ? targets : tables,
      ),
    ),
  );
  // A table that only chores use, such as a queue's list of workers, also changes in other ways when the service is busy.
  const ofChores = polled.filter(
    (table) => !isWork(table) && !used.has(table) && changing.some((name) => name.startsWith(`${table}.`)),
  );
  const writers = outcomes.filter((each) => !isRead(each) && writtenBy(each).length > 0);
  return {
    noise: sorted(changing.filter(isWork)),
    heartbeats: sorted([...ofChores, ...changing.filter((name) => !isWork(name))]),
    unread: unreadTables(visits).filter((table) => !polled.includes(table)),
    decisive: sorted(writers.flatMap(decidingTables)),
    journals: journalsOf(visits),
    bookkeeping: bookkeepingOf(visits),
  };
}

function journalsOf(visits: readonly Visit[]): readonly string[] {
  const writers = visits.filter(({ outcome }) => succeeds(outcome) && writtenBy(outcome).length > 0);
  const countOf = (some: readonly Visit[]): number => new Set(some.map(({ step }) => step.route)).size;
  const appends = ({ outcome: { changes } }: Visit, table: string): boolean =>
    changes[table]?.kind === 'table' &&
    changes[table].removed.length === 0 &&
    Object.keys(changes).length > 1;
  return sorted(writers.flatMap(({ outcome }) => Object.keys(outcome.changes))).filter(
    (table) =>
      countOf(writers.filter((visit) => appends(visit, table))) >=
      Math.max(MIN_JOURNAL_ROUTES, countOf(writers) / 2),
  );
}

function unreadTables(visits: readonly Visit[]): readonly string[] {
  const [written, read] = [new Set<string>(), new Set<string>()];
  for (const { outcome } of visits) {
    for (const { tables, insertsInto } of outcome.statements)
      for (const table of tables) if (table !== insertsInto) read.add(table);
    const shown = new Set(valuesIn(outcome.answers[0]?.body));
    for (const [table, { kind, key, removed, added }] of Object.entries(outcome.changes)) {
      if (kind === 'table') written.add(table);
      if (removed.length > 0 || added.some((row) => key.some((column) => shown.has(String(row[column])))))
        read.add(table);
    }
  }
  return sorted([...written].filter((table) => !read.has(table)));
}

/**
 * The tables and columns that a working request writes with the same statement as a GET or a refused request, and those that
 * nearly all routes write with one statement outside a transaction.
 */
function bookkeepingOf(visits: readonly Visit[]): readonly string[] {
  const byRoute = (isTaken: (outcome: Outcome) => boolean): readonly Outcome[] => [
    ...new Map(
      visits
        .filter(({ outcome }) => writtenBy(outcome).length > 0 && isTaken(outcome))
        .map(({ step, outcome }) => [step.route, outcome]),
    ).values(),
  ];
  const working = byRoute(succeeds);
  const idle = byRoute((each) => isRead(each) || (!succeeds(each) && (each.answers[0]?.status ?? 500) < 500));
  const common = (working[0]?.statements ?? []).flatMap(({ shape, tables, writes, commits }) => {
    const users = working.filter(({ statements }) => statements.some((each) => each.shape === shape));
    if (!writes || !commits || users.length < Math.max(3, 0.75 * working.length)) return [];
    return users
      .map(({ changes }) =>
        changedNames(Object.fromEntries(Object.entries(changes).filter(([table]) => tables.includes(table)))),
      )
      .reduce((a, b) => a.filter((name) => b.includes(name)));
  });
  return sorted([...common, ...working.flatMap((one) => idle.flatMap((other) => sharedWrites(one, other)))]);
}
