/**
 * Finds out by trials what a request writes beside its work. The trials use only the request itself, so no other recorded request
 * can hide a finding.
 */

import type { Call } from '../../scenario/comparison.js';
import { ask, trialOf, type Asking, type Setting } from './asking.js';
import { succeeds, type Outcome } from './outcome.js';
import { pointsOf, spread } from './points.js';
import {
  changedNames,
  differingColumns,
  differingTables,
  timeless,
  valuesIn,
  viewOf,
  type View,
} from './rows.js';
import { storesOnlyLogs } from './side-data.js';
import { lasting, type Rules } from './verdict.js';

/** Returns the tables and columns whose loss the service ignores, and those that it also writes for a read or an invalid request. */
export function* probeSideData(setting: Setting, call: Call, rules: Rules): Asking<readonly string[]> {
  const once = yield* ask(trialOf('serial', setting, [call]));
  const commits = pointsOf(once.statements).filter((each) => each.commits);
  if (commits.length < 2 || call.status !== undefined) return [];
  const view = (of: Outcome): View => viewOf(timeless(of), lasting(of.changes), rules.noise);
  const names: string[] = [];
  const losses: { readonly lost: Outcome; readonly spared: readonly string[] }[] = [];
  for (const { at } of spread(commits.filter(({ kind }) => kind === 'sql'))) {
    const lost = yield* ask({ ...trialOf('fault', setting, [call]), at, fault: 'lost statement' });
    const tables = differingTables(view(lost), view(once));
    const spared = tables.flatMap((table) => differingColumns(table, view(lost), view(once)) ?? table);
    const hasMainWork = changedNames(lasting(lost.changes)).some((name) => !spared.includes(name));
    if (lost.isReached && succeeds(lost) && hasMainWork) losses.push({ lost, spared });
  }
  for (const as of once.requests[0]?.method === 'GET'
    ? (['invalid'] as const)
    : (['read', 'invalid'] as const)) {
    const probe = yield* ask(trialOf('serial', setting, [{ ...call, as }]));
    const { status = 0, isSuccess = false } = probe.answers[0] ?? {};
    const isIdle =
      status > 0 && status < 500 && probe.sqlState === undefined && (as === 'read' || !isSuccess);
    if (isIdle)
      names.push(...sharedWrites(once, probe).filter((name) => isSuccess || !isAnswered(name, once)));
    if (isIdle && as === 'read') names.push(...sharedCalls(once, probe));
  }
  const known = { ...rules, sideData: [...names, ...losses.flatMap(({ spared }) => spared)] };
  return [
    ...names,
    ...losses.flatMap(({ lost, spared }) => (storesOnlyLogs(lost, once, known) ? [] : spared)),
  ];
}

/** The outside calls that a GET makes with the same content, such as a query for permissions. None if that GET does all the work. */
function sharedCalls(working: Outcome, read: Outcome): readonly string[] {
  const all = Object.entries(working.changes);
  if (all.every(([table]) => table in read.changes)) return [];
  return all
    .filter(
      ([table, { kind, added }]) =>
        kind === 'calls' && JSON.stringify(added) === JSON.stringify(read.changes[table]?.added),
    )
    .map(([table]) => table);
}

/** A new row whose key is in the answer is the work itself, even if a late check of the input leaves one too. */
function isAnswered(table: string, { changes, answers }: Outcome): boolean {
  const { key = [], added = [], removed = [] } = changes[table] ?? {};
  const shown = valuesIn(answers[0]?.body);
  const old = new Set(removed.map((row) => JSON.stringify(key.map((column) => row[column]))));
  return added
    .map((row) => key.map((column) => row[column]))
    .some(
      (values) =>
        values.length > 0 &&
        !old.has(JSON.stringify(values)) &&
        values.every((value) => shown.includes(String(value))),
    );
}

/** What `idle` has changed with statements that `working` sends too. It is nothing if `working` sends no others. */
export function sharedWrites(working: Outcome, idle: Outcome): readonly string[] {
  const shapes = new Set(idle.statements.map(({ shape }) => shape));
  const writes = working.statements.filter((each) => each.writes && each.when !== 'background');
  if (writes.every(({ shape }) => shapes.has(shape))) return [];
  return Object.entries(lasting(idle.changes)).flatMap(([table, change]) => {
    const shared = writes.filter(({ tables }) => tables[0] === table).map(({ shape }) => shapes.has(shape));
    if (!shared.includes(true) || (change.kind !== 'table' && change.kind !== 'keys')) return [];
    return changedNames({ [table]: change }).filter((name) => name !== table || !shared.includes(false));
  });
}
