/** The tables in which a request that a fault has interrupted differs from the same request without a fault. */

import type { Changes, Outcome } from './outcome.js';
import { differingTables, surplus, viewOf, without, type View } from './rows.js';
import { isAlert, isLog, isLogin, sideNames } from './side-data.js';
import { lasting, ONCE, outcomeNamed, TWICE, type Reference, type Rules } from './verdict.js';

export interface Interrupted {
  readonly outcome: Outcome;
  readonly references: readonly Reference[];
  readonly rules: Rules;
  /** The answer to the first attempt. */
  readonly first: Outcome['answers'][number];
  readonly hasKey: boolean;
  /** The outcome and those of all references. */
  readonly all: readonly Outcome[];
  readonly once: Outcome;
  /** By the name of a table. */
  readonly kinds: ReadonlyMap<string, Changes[string]['kind']>;
}

/** Undefined if the fault has met no request. */
export function interruptedOf(
  outcome: Outcome,
  references: readonly Reference[],
  rules: Rules,
): Interrupted | undefined {
  const { answers, requests } = outcome;
  const [first] = answers;
  if (!outcome.isReached || first === undefined) return undefined;
  const hasKey = requests[0]?.idempotencyKey !== undefined;
  const all = [outcome, ...references.map((each) => each.outcome)];
  const once = outcomeNamed(references, ONCE);
  const kinds = new Map(
    all.flatMap((each) => Object.entries(each.changes)).map(([table, { kind }]) => [table, kind]),
  );
  return { outcome, references, rules, first, hasKey, all, once, kinds };
}

/** For each reference whose name is in `names`: the tables in which its changes differ from `seen`. */
export function differences(
  request: Interrupted,
  seen: Changes,
  names: readonly string[],
  excuses: boolean,
): readonly (readonly string[])[] {
  const { outcome, references, rules } = request;
  const view = (of: Outcome, some: Changes): View =>
    viewOf(of, without(lasting(some), excuses ? sideNames(rules) : []), rules.noise);
  const own = view(outcome, seen);
  return references
    .filter(({ name }) => names.includes(name))
    .map((each) => {
      const other = view(each.outcome, each.outcome.changes);
      return differingTables(own, other).filter(
        (table) => !excuses || !isDoubtful(request, table, own, other),
      );
    });
}

/**
 * Whether a correct service may also differ in this table: a transaction cannot include it (mails, outside calls, Valkey keys),
 * or it need not be exact.
 */
function isDoubtful(request: Interrupted, table: string, own: View, other: View): boolean {
  const { outcome, references, rules, first, hasKey, kinds } = request;
  const [hasMore, hasLess] = [
    surplus(own.get(table), other.get(table)),
    surplus(other.get(table), own.get(table)),
  ].map(({ length }) => length > 0);
  if (rules.noise.has(table)) return true;
  if (kinds.get(table) === 'mails') return !first.isSuccess || !hasMore;
  if (kinds.get(table) === 'calls')
    return !hasMore || isAlert(table, outcome, references) || isRepeatable(request, table);
  if (kinds.get(table) === 'keys') return [...kinds.values()].includes('table');
  if (isSideTable(request, table)) return true;
  return rules.unread.includes(table) && !hasLess && !hasKey && !first.isSuccess;
}

export function isSideTable({ all, once, rules }: Interrupted, table: string): boolean {
  return isLog(table, all, rules) || isLogin(table, once, rules);
}

/** A call that the service makes even for a repeat that it refuses does no harm twice. */
function isRepeatable({ references, once }: Interrupted, table: string): boolean {
  const twice = references.find(({ name }) => name === TWICE)?.outcome;
  const { status = 0 } = twice?.answers[1] ?? {};
  return (
    status >= 400 &&
    status < 500 &&
    (twice?.changes[table]?.added.length ?? 0) > (once.changes[table]?.added.length ?? 0)
  );
}

export function hasMoreCalls({ outcome: { changes }, once }: Interrupted): boolean {
  return Object.entries(changes).some(
    ([table, { kind, added }]) =>
      (kind === 'calls' || kind === 'mails') &&
      added.length > (once.changes[table]?.added.length ?? Infinity),
  );
}
