/** The counts and warnings of a run or a sweep, beside its verdict. The sum of several outcomes does not depend on their order. */

import { addFindings, type Finding } from './findings/finding.js';
import { addReads, type Read } from './reads.js';

/** @opaque */
interface Successes {
  readonly sent: number;
  readonly succeeded: number;
}

/** The outcomes of the requests with one name. @opaque */
export interface RequestCount extends Successes {
  /** Set only for requests that prepare or end a run. */
  readonly group?: 'setup' | 'final';
  /** The requests that were sent during the fault phase. `writesUnderFaults` counts the subset whose HTTP method writes. */
  readonly underFaults?: Successes;
  readonly writesUnderFaults?: Successes;
  /** The requests without success, by their status or error. An example has the answer, and then the log lines of the service. */
  readonly misses?: Readonly<Record<string, { readonly count: number; readonly example: string }>>;
  /** How often each HTTP status occurred among the unsuccessful requests of the fault phase. */
  readonly statuses?: Readonly<Record<string, number>>;
  /** The request was refused in the fault phase, and `watch.exchanged` expects that. */
  readonly isRefusalExpected?: true;
  /** The number of runs that skipped this final request, because it needs the answer of an earlier request and that was missing. */
  readonly skipped?: number;
}

/** The counts by the name of the request. The requests of a user's own clients have the empty name. */
export type RequestCounts = Readonly<Record<string, RequestCount>>;

/** The counts and warnings that a system adds to the report of a run. */
export interface Outcome {
  /** For programs: how many requests were made, and how many succeeded. */
  readonly requests?: RequestCounts;
  /** By the kind of fault: how often it took effect. */
  readonly effects?: Readonly<Record<string, number>>;
  /** By the kind of action: how often an operator took it on the runs of workflows. */
  readonly actions?: Readonly<Record<string, number>>;
  /** For each property, by name: how many states or answers it has checked. */
  readonly judged?: Readonly<Record<string, number>>;
  /** By the name of a property: in how many runs an action of an operator switched it off. */
  readonly unjudged?: Readonly<Record<string, number>>;
  /** For each SQL query that is a property, by name: in how many runs one of the tables that it reads was written. */
  readonly written?: Readonly<Record<string, number>>;
  /** For each key of `accept`: in how many runs that failure occurred. `endedBy` counts the runs that the failure ended early. */
  readonly accepted?: Readonly<Record<string, number>>;
  readonly endedBy?: Readonly<Record<string, number>>;
  /** Only in a sweep: for each field that the user's checks read, whether the field existed. This finds misspelt names. */
  readonly reads?: Readonly<Record<string, Read>>;
  /** Tentative warnings, each with the number of runs that have refuted it. A warning is shown only if that number is 0. */
  readonly doubts?: Readonly<Record<string, number>>;
  /** Describes each check of the definition that nothing calls. With any, no run is `valid`. */
  readonly uncalled?: readonly string[];
  /** By the name of a check that had nothing to look at: the likely cause and the remedy, if more seeds are none. */
  readonly remedies?: Readonly<Record<string, string>>;
  /** The kinds of fault that the definition rules out. */
  readonly switchedOff?: readonly string[];
  /** What our rules have noticed. A report keeps only the untested findings here, and has the advice in `warnings`. */
  readonly findings?: readonly Finding[];
  /** Advice for the user. It changes no verdict. */
  readonly warnings?: readonly string[];
  /** For programs: how the system was set up, such as which migrations ran. */
  readonly notes?: readonly string[];
}

export const MAX_WARNINGS = 20;
/** The maximum number of doubts. The first ones in alphabetical order are kept, so the order of the runs does not matter. */
export const MAX_DOUBTS = 200;

const COUNTS = ['effects', 'actions', 'judged', 'unjudged', 'written', 'accepted', 'endedBy'] as const;

export function addOutcomes(...all: readonly Outcome[]): Outcome {
  const requests = addByName(
    all.map((each) => each.requests),
    addRequests,
  );
  const counts = COUNTS.flatMap((field) => {
    const sums = addByName(
      all.map((each) => each[field]),
      (a, b) => a + b,
    );
    return sums === undefined ? [] : [[field, inOrder(sums)] as const];
  });
  const reads = addByName(
    all.map((each) => each.reads),
    addReads,
  );
  const remedies = addByName(
    all.map((each) => each.remedies),
    firstOf,
  );
  const warnings = [...new Set(all.flatMap((each) => each.warnings ?? []))]
    .sort((a, b) => (a < b ? -1 : 1))
    .slice(0, MAX_WARNINGS);
  const doubts = Object.entries(
    inOrder(
      addByName(
        all.map((each) => each.doubts),
        (a, b) => a + b,
      ) ?? {},
    ),
  ).slice(0, MAX_DOUBTS);
  // These lists are the same in all runs of a system, so they need no sorting and no limit.
  const switchedOff = [...new Set(all.flatMap((each) => each.switchedOff ?? []))];
  const uncalled = [...new Set(all.flatMap((each) => each.uncalled ?? []))];
  const findings = addFindings(all.flatMap((each) => each.findings ?? []));
  const notes = [...new Set(all.flatMap((each) => each.notes ?? []))];
  return {
    ...(requests && { requests }),
    ...Object.fromEntries(counts),
    ...(reads && { reads: inOrder(reads) }),
    ...(doubts.length > 0 && { doubts: Object.fromEntries(doubts) }),
    ...(uncalled.length > 0 && { uncalled }),
    ...(remedies && { remedies: inOrder(remedies) }),
    ...(switchedOff.length > 0 && { switchedOff }),
    ...(findings.length > 0 && { findings }),
    ...(warnings.length > 0 && { warnings }),
    ...(notes.length > 0 && { notes }),
  };
}

export function addRequests(a: RequestCount, b: RequestCount): RequestCount {
  const misses = addByName([a.misses, b.misses], (one, other) => ({
    count: one.count + other.count,
    example: firstOf(one.example, other.example),
  }));
  const statuses = addByName([a.statuses, b.statuses], (one, other) => one + other);
  return {
    ...a,
    ...b,
    ...addSuccesses(a, b),
    ...(a.underFaults && b.underFaults && { underFaults: addSuccesses(a.underFaults, b.underFaults) }),
    ...(a.writesUnderFaults &&
      b.writesUnderFaults && { writesUnderFaults: addSuccesses(a.writesUnderFaults, b.writesUnderFaults) }),
    ...(misses && { misses: inOrder(misses) }),
    ...(statuses && { statuses }),
    ...(a.skipped !== undefined && b.skipped !== undefined && { skipped: a.skipped + b.skipped }),
  };
}

export function addSuccesses(...all: readonly (Successes | undefined)[]): Successes {
  const sum = (field: keyof Successes): number =>
    all.reduce((total, each) => total + (each?.[field] ?? 0), 0);
  return { sent: sum('sent'), succeeded: sum('succeeded') };
}

/** Adds up records by name. Undefined if they have no entries. */
function addByName<Value>(
  all: readonly (Readonly<Record<string, Value>> | undefined)[],
  add: (a: Value, b: Value) => Value,
): Readonly<Record<string, Value>> | undefined {
  const sums = new Map<string, Value>();
  for (const [name, more] of all.flatMap((each) => Object.entries(each ?? {}))) {
    const known = sums.get(name);
    sums.set(name, known === undefined ? more : add(known, more));
  }
  return sums.size === 0 ? undefined : Object.fromEntries(sums);
}

function inOrder<Value>(byName: Readonly<Record<string, Value>>): Readonly<Record<string, Value>> {
  return Object.fromEntries(Object.entries(byName).sort(([a], [b]) => (a < b ? -1 : 1)));
}

function firstOf(a: string, b: string): string {
  return a < b ? a : b;
}

export function warningLines(warnings: readonly string[] = []): readonly string[] {
  return warnings.map((text) => `warning: ${text}`);
}
