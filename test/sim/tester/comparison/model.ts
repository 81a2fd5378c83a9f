/** A model of a service without transactions, on which the comparison runs without a simulator. Each table has one row with a number. */

import { examine } from '../../../../sim/tester/comparison/experiment.js';
import { knowledgeOf } from '../../../../sim/tester/comparison/knowledge.js';
import type { Changes, Outcome, Statement } from '../../../../sim/tester/comparison/outcome.js';
import { planExperiments } from '../../../../sim/tester/comparison/plan.js';
import { headlineOf, isBroken, severityOf } from '../../../../sim/tester/comparison/verdict.js';
import type { Call, Trial } from '../../../../sim/scenario/comparison.js';
import { outcome, statement } from './outcomes.js';

/**
 * A read gives the number plus the new rows. `guard` refuses the request unless that is 0, and `first` inserts only then. `save`
 * writes back one more than was read, and `try` is an insert that ignores its error.
 */
export const VERBS = ['read', 'guard', 'save', 'add', 'draw', 'insert', 'first', 'try'] as const;

export interface Route {
  readonly method: 'GET' | 'POST';
  readonly steps: readonly (readonly [verb: (typeof VERBS)[number], table: number])[];
  /** It checks its input only after this number of steps, and answers with the id of its first new row. */
  readonly checksAfter?: number;
  /** Its status after a broken connection. Default 500. */
  readonly onError?: number;
}

export interface Names {
  readonly tables: readonly string[];
  readonly column: string;
  readonly paths: readonly string[];
}

function outcomeOf(
  routes: readonly Route[],
  { tables, column, paths }: Names,
  trial: Trial,
  random: () => number,
): Outcome {
  const data = tables.map(() => ({ number: 0, rows: 0 }));
  const statements: Statement[] = [];
  let isReached = trial.at === undefined;
  /** `between` runs at the statement `at`. Without it, the fault comes there. */
  function send({ step, as }: Call, call: number, at?: Trial['at'], between?: () => void): number {
    const counts = new Map<string, number>();
    let read = 0;
    const { steps = [], checksAfter = 0, onError = 500 } = routes[step] ?? {};
    if (as === 'read') return 404;
    for (const [verb, table] of steps.slice(0, as && checksAfter)) {
      if (verb === 'first' && read !== 0) continue;
      const own = data[table] as (typeof data)[number];
      const name = tables[table] as string;
      const [reads, inserts] = [
        verb === 'read' || verb === 'guard',
        ['insert', 'first', 'try'].includes(verb),
      ];
      const shape = `${reads ? 'select' : verb} ${name}`;
      counts.set(shape, (counts.get(shape) ?? 0) + 1);
      const isHit = shape === at?.shape && counts.get(shape) === at.nth;
      statements.push(
        statement(shape, {
          call,
          digest: reads ? own.number + own.rows : 0,
          ...(inserts && { insertsInto: name }),
        }),
      );
      if (reads) read = own.number + own.rows;
      else if (!isHit || trial.fault !== 'lost statement') {
        if (inserts) own.rows += 1;
        else own.number = verb === 'save' ? read + 1 : verb === 'add' ? own.number + 1 : random();
      }
      isReached ||= isHit;
      if (isHit) between?.();
      if (isHit && (trial.fault === 'kill' || (trial.fault?.startsWith('lost') === true && verb !== 'try')))
        return trial.fault === 'kill' ? 500 : onError;
      if (verb === 'guard' && read !== 0) return 409;
    }
    return as === undefined ? 200 : 422;
  }
  const changes = (): Changes =>
    Object.fromEntries(
      data.flatMap(({ number, rows }, table) => {
        const row = (value: number) => (number === 0 ? [] : [{ id: 1, [column]: value }]);
        const added = [
          ...row(number),
          ...Array.from({ length: rows }, (_, place) => ({ id: 900_000_001 + place })),
        ];
        return added.length === 0
          ? []
          : [[tables[table], { kind: 'table', key: ['id'], removed: row(0), added }]];
      }),
    );
  const [a, b] = trial.calls as [Call, Call];
  const statuses: number[] = [];
  let beforeRetry: Changes | undefined;
  if (trial.at === undefined) statuses.push(...trial.calls.map((call, place) => send(call, place)));
  else
    statuses[0] = send(
      a,
      0,
      trial.at,
      trial.type === 'overlap' ? () => (statuses[1] = send(b, 1)) : undefined,
    );
  if (statuses[0] === 500) {
    beforeRetry = changes();
    statuses.push(send(a, 1));
  }
  const requests = trial.calls.map(({ step }) => ({
    method: routes[step]?.method ?? '',
    path: paths[step] ?? '',
    body: '',
    login: '',
  }));
  return outcome(statuses, changes(), {
    answers: outcome(statuses).answers.map((answer) =>
      answer.isSuccess && routes[a.step]?.checksAfter !== undefined
        ? { ...answer, body: { id: 900_000_001 } }
        : answer,
    ),
    statements,
    requests,
    isReached,
    ...(beforeRetry && { beforeRetry }),
  });
}

/** The failures of all experiments, the worst of each first, as `PROPERTY ROUTE SEVERITY`. A route is given by its index. */
export function findingsOf(routes: readonly Route[], names: Names) {
  const run = (trial: Trial, round: number) =>
    outcomeOf(routes, names, trial, () => 1_000 * (round + 1) + (trial.at ? 500 : 0));
  const visits = routes.map(({ method }, number) => ({
    step: { number, from: number, route: `${method} ${names.paths[number]}` },
    outcome: run({ type: 'serial', start: { step: number }, calls: [{ step: number }] }, 0),
  }));
  const knowledge = knowledgeOf(visits, { polls: [], changing: [] });
  const all = planExperiments(visits, Infinity)
    .batches.flat()
    .map(({ experiment }) => {
      const asking = examine(experiment, {
        ...knowledge,
        noise: new Set(),
        isFresh: false,
        levelOf: ({ verdict }) => (isBroken(verdict) ? 'fails' : 'warning'),
      });
      let next = asking.next();
      while (next.done !== true) next = asking.next(run(next.value.trial, next.value.round));
      return next.value;
    });
  return {
    failures: all.flatMap(({ failings }) =>
      failings.map(
        ({ trial, verdict }) => `${verdict.property} ${trial.calls[0]?.step} ${severityOf(verdict)}`,
      ),
    ),
    warnings: all.flatMap(({ warnings }) => warnings.map(({ verdict }) => headlineOf(verdict))),
  };
}
