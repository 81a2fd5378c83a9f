/**
 * Rules that recognize common causes of failures in programs, such as a missing `error` listener. Each rule examines the failing
 * run, and gives a cause and a remedy for the report.
 */

import { placeInStack } from '../../../world/place.js';
import type { Failure } from '../../../world/state.js';
import { isCall, placeOf, type Action, type ProgramRun } from './actions.js';
import { describeMs } from '../../../story/rows.js';
import { isRolledBack, sqlStateOf } from './statements.js';
import {
  hangingCalls,
  keptConnections,
  lostConnection,
  OF_CONNECTION,
  openTransactions,
  repeatedError,
  stoppedConsumer,
  thrownIn,
  type Suspects,
} from './suspects.js';

interface Evidence {
  readonly run: ProgramRun;
  readonly failure: Failure;
  readonly suspects: Suspects;
  /** The actions that the failure report shows. */
  readonly told: readonly Action[];
  /** The end of the faults. */
  readonly calmUs: number;
  /** Whether the failure is a difference from the serial orders. */
  readonly isCompared: boolean;
}

/** The cause of a failure, and its remedy. */
type Hint = readonly [cause: string, remedy: string];

const RULES = [
  unknownHost,
  missingListener,
  unhandledRejection,
  lostAnswer,
  idleConsumer,
  openTransaction,
  emptyPool,
  abortedStatement,
  swallowedError,
  keptError,
];
/** If at least this many requests wait inside open transactions, the connection pool is probably exhausted. */
const MIN_WAITING = 2;
/** This long after the end of the faults, a program that reconnects should no longer report a connection error. */
const RECOVERY_US = 10_000_000;

export function hintFor(evidence: Evidence): readonly string[] {
  for (const rule of RULES) {
    const hint = rule(evidence);
    if (hint !== undefined) return hint;
  }
  return [];
}

function errorsOf({ run, failure, told }: Evidence): string {
  // The message of a broken query has the user's rows, and no error.
  const detail = run.queries.has(failure.property) ? '' : failure.detail;
  return [detail, ...told.filter(({ hasFailed }) => hasFailed).map(({ message }) => message)].join('\n');
}

function unknownHost(evidence: Evidence): Hint | undefined {
  // The serial orders lack that host too.
  if (evidence.isCompared) return undefined;
  const errors = errorsOf(evidence);
  const name = /\bENOTFOUND ([\w.-]+)/.exec(errors)?.[1];
  const local = /\bECONNREFUSED (?:127\.0\.0\.1|::1):(\d+)/.exec(errors)?.[1];
  if (name !== undefined)
    return [
      `The program calls ${name}, but the system has no such host.`,
      `Add it to \`processes\`, as in '${name}': ${/smtp|mail/i.test(name) ? 'mailServer()' : 'httpService({ answers })'}, or give the program another address in \`env\`.`,
    ];
  return local === undefined
    ? undefined
    : [
        `The program connects to port ${local} of localhost, where nothing listens. Each entry of \`processes\` is a host of its own.`,
        `Give the program the name of that host in \`env\`. If it is missing, add it, such as ${/^(25|465|587|1025|2525)$/.test(local) ? 'mailServer()' : 'postgres(), valkey() or httpService()'}.`,
      ];
}

function missingListener({ run, failure }: Evidence): Hint | undefined {
  const { actions } = run;
  const thrown = thrownIn(run, failure);
  if (thrown?.isUnheard !== true) return undefined;
  const lost = lostConnection(run, thrown);
  const calls = actions.filter(
    (each) => each.host === thrown.host && each.peer === lost?.peer && each.kind !== 'connection',
  );
  if (calls.some(({ kind }) => kind === 'statement'))
    return [
      "A connection to Postgres broke, and its client emitted 'error' without a listener. That ends the process.",
      "An idle client needs pool.on('error', log). A checked-out one needs pool.on('connect', (client) => client.on('error', log)).",
    ];
  return lost === undefined
    ? [
        "Something emitted 'error' without a listener. That ends the process.",
        "Add .on('error', …) where it is made.",
      ]
    : [
        `A connection to ${lost.peer} failed, and its client emitted 'error' without a listener. That ends the process.`,
        "Add client.on('error', log) where the client is made, also for each duplicate of it.",
      ];
}

function unhandledRejection({ run, failure }: Evidence): Hint | undefined {
  const { cause, isRejection = false } = thrownIn(run, failure) ?? {};
  if (!isRejection) return undefined;
  const isOfPackage = placeInStack(failure.detail) === undefined && failure.detail.includes('node_modules/');
  const orPackage = isOfPackage
    ? ' The stack has no line of yours. If you catch every call, the promise is one of the package: look for a newer version.'
    : '';
  if (cause === undefined)
    return [
      'A promise outside any request was rejected, and nothing handles that. That ends the process.',
      `Catch the errors of each timer, job and call at the start, and try again later.${orPackage}`,
    ];
  return cause.status === undefined
    ? [
        `A promise in the handler of ${cause.target} was rejected, and nothing handles that. That ends the process.`,
        `Catch errors in the handler and answer with 500. A promise that is not awaited needs its own .catch().${orPackage}`,
      ]
    : [
        `Work that ${cause.target} has started failed after its answer, and nothing handles that. That ends the process.`,
        `Give each timer, and each promise that is not awaited, its own catch.${orPackage}`,
      ];
}

function lostAnswer({ run, failure, suspects }: Evidence): Hint | undefined {
  const [call] = suspects.isStall ? hangingCalls(run, failure) : [];
  const state = call?.sql?.state;
  if (call === undefined || (state?.type === 'Waiting' && (state.on === 'locks' || state.on === 'log')))
    return undefined;
  const waits = `${call.host} waits for ever for an answer of ${call.peer}`;
  if (call.sql !== undefined)
    return [
      `${waits}. Its connection is gone, and nothing tells it so.`,
      'Give the pool TCP keep-alive. In pg: keepAlive: true, keepAliveInitialDelayMillis: 10_000.',
    ];
  if (call.kind === 'handshake')
    return [
      `${waits} in its handshake. It holds back all commands until then, so it never notices the dead connection.`,
      'Give the client TCP keep-alive or a timeout of its socket. In ioredis: keepAlive: 10_000, or socketTimeout.',
    ];
  return [
    `${waits}. The call has no timeout.`,
    call.kind === 'command'
      ? 'Give the client TCP keep-alive or a timeout of its socket. In ioredis: keepAlive: 10_000, or socketTimeout.'
      : 'Give it one, such as fetch(url, { signal: AbortSignal.timeout(5_000) }).',
  ];
}

function idleConsumer({ run, failure, suspects }: Evidence): Hint | undefined {
  const [last, loss] = suspects.isStall ? stoppedConsumer(run, failure) : [];
  return last === undefined || loss === undefined
    ? undefined
    : [
        `${last.host} has sent no blocking command since ${describeMs(last.entry.atMs)}. Its loop has probably not survived the loss of its connection.`,
        'Catch errors inside the loop, and ask again. If a library has the loop, look for a newer version.',
      ];
}

/**
 * Detects an exhausted pool: the last requests have reached the service but have sent no statement, although earlier ones of
 * their route did.
 */
function emptyPool({ run: { actions }, suspects }: Evidence): Hint | undefined {
  const { cause: { route, server } = { route: '', server: '' } } = suspects.actions[0] ?? {};
  const alike = actions.filter(({ cause }) => cause?.route === route && cause.server === server);
  const statement = alike.findLast(({ kind }) => kind === 'statement');
  if (!suspects.isStall || statement === undefined) return undefined;
  const idle = alike.filter(
    (each) => each.kind === 'request' && each.peer === server && placeOf(each) > placeOf(statement),
  );
  if (idle.length < MIN_WAITING || idle.some(({ cause }) => (cause?.status ?? 500) < 500)) return undefined;
  const waiting = openTransactions(actions, server).filter(({ cause }) => cause?.status === undefined);
  if (waiting.length >= MIN_WAITING)
    return [
      `${waiting.length} requests each hold a connection in a transaction and never go on, and later ones get none. The pool probably waits for itself.`,
      `Look after ${waiting[0]?.lines[0] ?? 'their last statement'} for a query on the pool. Inside a transaction, use only the client of that transaction.`,
    ];
  const line = keptConnections(actions, server)[0]?.lines[0] ?? '';
  return [
    `The last ${idle.length} requests sent no statement, so the pool probably has no connection left.${line === '' ? '' : ` Most were last used at ${line}.`}`,
    'Release each connection in a `finally`, also after an error or an early return.',
  ];
}

function openTransaction({ suspects, told }: Evidence): Hint | undefined {
  const open = suspects.actions.find(
    ({ leavesOpen, cause }) => leavesOpen === true && cause?.status !== undefined,
  );
  const isEnded = told.some(
    (each) => isCall(each) && each.transaction === open?.transaction && each.leavesOpen === false,
  );
  return open === undefined || isEnded || told.some(({ hasVanished }) => hasVanished)
    ? undefined
    : [
        `${open.cause?.label} was answered with ${open.cause?.status}, but has not ended its transaction.`,
        `Send COMMIT or ROLLBACK on each path after ${open.lines[0] ?? 'its last statement'}, also after an error or an early return.`,
      ];
}

function abortedStatement({ suspects, told }: Evidence): Hint | undefined {
  const causes = new Set(suspects.actions.map(({ cause }) => cause));
  const errors = told.filter(({ cause }) => causes.has(cause)).map(sqlStateOf);
  if (errors.includes('40P01'))
    return [
      'Two transactions took the same locks in different orders, so Postgres aborted one.',
      'Lock rows in one order everywhere, for example sorted by id. Or repeat the transaction after the error 40P01.',
    ];
  return errors.includes('40001')
    ? [
        'Postgres aborted a transaction because it overlapped another. That is normal at this isolation level.',
        'Repeat the whole transaction after the error 40001.',
      ]
    : undefined;
}

function swallowedError({ told }: Evidence): Hint | undefined {
  const commit = told.find((each) => isRolledBack(each) && (each.cause?.status ?? 500) < 300);
  const failed =
    commit && told.find((each) => each.transaction === commit.transaction && each.hasFailed === true);
  return (
    failed && [
      `${failed.cause?.label} went on after an error inside its transaction, and was answered with ${failed.cause?.status}. But its COMMIT has rolled back.`,
      `Do not catch the error at ${failed.lines[0] ?? 'that statement'}, or avoid it with ON CONFLICT or a savepoint.`,
    ]
  );
}

function keptError({
  run,
  suspects: {
    actions: [last],
  },
  calmUs,
}: Evidence): Hint | undefined {
  const [log, first] = last === undefined ? [] : repeatedError(run, last);
  if (log === undefined || first === undefined) return undefined;
  return first.entry.atUs < calmUs &&
    log.entry.atUs > calmUs + RECOVERY_US &&
    OF_CONNECTION.test(log.message ?? '')
    ? [
        `${log.host} still gives the error of ${describeMs(first.entry.atMs)}, although the faults ended at ${describeMs(calmUs / 1_000)}. It probably keeps a rejected promise or a closed client.`,
        'Remove a kept promise also when it is rejected. Make a new client after its connection has ended.',
      ]
    : undefined;
}
