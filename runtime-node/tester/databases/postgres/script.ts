/** Runs the statements that make the schema, and says where and why one fails. */

import {
  fromBytes,
  message,
  toBytes,
  type ServerError,
} from '../../../../sim/tester/protocols/postgres-wire.js';
import type { Life } from '../database.js';
import { InnerSession, query, type Answer, type Login } from './inner-session.js';
import { statementsOf, type ScriptStatement } from './sql-script.js';

/**
 * One query of a schema script. It may hold several statements, which Postgres then runs in one transaction. Line 0 means that it
 * is not from a file.
 */
export interface Step extends ScriptStatement {
  /** The file's name in errors. */
  readonly file: string;
  /** Errors whose SQLSTATE begins with one of these are ignored. */
  readonly tolerates?: readonly string[];
}

/** A list of statements that runs in its own session. */
export interface Script extends Login {
  readonly statements: readonly Step[];
  /** A hint that is added to an error. */
  readonly hint?: string;
  /** For a dump, the major version of the server that it is from. */
  readonly dumpedFrom?: number;
}

/** Remedies, matched against the SQLSTATE and the message. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/^42704 role (".*") does not exist$/, "Create it first: schema: ['create role $1', …]"],
  [/^42601 .* ":"$/, 'If that is a variable of psql, give its value in the option `variables`'],
];

/** Stops at the first error. */
export function runScripts(life: Life, scripts: readonly Script[], done: (problem?: string) => void): void {
  const [script, ...later] = scripts;
  if (script === undefined) return done();
  const { user, database, statements, hint } = script;
  const session = new InnerSession(life, { user, database });
  const left = statements.toReversed();
  const runNext = (openedBy: Step | undefined): void => {
    const step = left.pop();
    if (step === undefined) {
      session.close();
      return openedBy === undefined
        ? runScripts(life, later, done)
        : done(`${openedBy.file} ends inside a transaction. Add COMMIT`);
    }
    const rows = step.rows === undefined ? '' : message('d', toBytes(step.rows)) + message('c', '');
    session.ask(query(step.sql) + rows, (answer) => {
      const { error, results, isInTransaction } = answer;
      if (error !== undefined && step.tolerates?.some((start) => error.code.startsWith(start)) !== true)
        return done(problemOf(step, answer, error, hint));
      for (const sql of step.givesStatements ? results.flat(2).reverse() : [])
        if (sql !== null) left.push({ file: step.file, line: step.line, sql: fromBytes(sql) });
      runNext(isInTransaction ? (openedBy ?? step) : undefined);
    });
  };
  runNext(undefined);
}

function problemOf(step: Step, { results }: Answer, error: ServerError, hint: string | undefined): string {
  const place = step.line === 0 ? '' : `:${step.line + linesBefore(step.sql, results.length, error)}`;
  const text = `${error.code} ${error.message}`;
  const remedies = REMEDIES.filter(([pattern]) => pattern.test(text)).map((each) => text.replace(...each));
  return [`${step.file}${place} fails with ${error.code}: ${error.message}`, ...remedies, hint ?? []]
    .flat()
    .join('. ');
}

/** @param ended the number of the query's statements that have succeeded. */
function linesBefore(sql: string, ended: number, { position }: ServerError): number {
  if (position !== undefined)
    return Array.from(sql)
      .slice(0, position - 1)
      .filter((character) => character === '\n').length;
  try {
    return (statementsOf(sql)[ended]?.line ?? 1) - 1;
  } catch {
    return 0;
  }
}
