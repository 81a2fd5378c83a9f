/**
 * Scripts with fixed keys, which first run without a session and without locks (`transactions/fixed-keys.ts`).
 *
 * Such a script reads each key, unless it only sets keys, and then runs to its end. Small writes in one partition are one joined write
 * without a record. Any other commit takes the steps of `transactions/fixed-commit.ts`. After a conflict the script begins again in a session;
 * one that only sets keys first waits for the write intents that it meets.
 */

import { monotonicMs } from '../../machine/units.js';
import type { CallSite } from '../../messages/call-site.js';
import {
  KeyValueCode,
  OWN_REQUEST_ID_PREFIX,
  type ClientAnswer,
  type Operation,
  type RequestId,
} from '../../operations/command.js';
import {
  TransactionCode,
  transactionIdOf,
  type TransactionId,
} from '../../operations/transaction-command.js';
import { problemWith } from '../../operations/validate.js';
import { bytesOfStaged } from '../../operations/validate-transaction.js';
import { routeKey } from '../../placement/routing.js';
import { ScriptCode, type Answer } from '../../script/effects.js';
import type { Plan } from '../../script/plan.js';
import { onlySets } from '../../script/planner.js';
import { keyOf } from '../../script/statement.js';
import {
  failureOf,
  fixedCommitAnswered,
  type Failure,
  newFixedCommit,
  requestOf,
  type FixedCommit,
} from '../../transactions/fixed-commit.js';
import { evaluateOn, hasFixedKeys, UNREAD, viewOfRead } from '../../transactions/fixed-keys.js';
import { fixedPartsOf, type FixedPart } from '../../transactions/fixed-parts.js';
import { MAX_STAGED_BYTES, type KeyView } from '../../transactions/session-state.js';
import { newNumber, setAlarm } from '../alarms.js';
import { takeUnfinished } from '../finishing.js';
import { joinsWrites, mayJoin } from '../joinable.js';
import { whyLeaseMustWait } from '../long-leases.js';
import { newTimestamp } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import { basisOf, hasRecentIndex, mapOf } from '../views.js';
import { beginAgain, firstEvaluation } from './effects.js';
import { settle } from './settling.js';
import { answered, saveRun, type ScriptRun, type Scripts, type Sessionless } from './state.js';

/** A commit without a record is repeated for so long. Then nobody knows whether it took effect. */
const COMMIT_TIMEOUT_MS = 60_000;

/** How often a script that only sets keys runs without a session while it meets write intents. */
const MAX_BLOCKED_RUNS = 8;

export function needsNoSession(turn: Turn, plan: Plan): boolean {
  const { shortCommits, maxConcurrentScripts, maxTransactionMutations } = turn.options;
  // Places and limits belong to sessions.
  const isLimited =
    maxConcurrentScripts > 0 || (maxTransactionMutations > 0 && plan.keys.length > maxTransactionMutations);
  return shortCommits === 1 && !isLimited && joinsWrites(turn) && hasFixedKeys(plan);
}

/** Starts a script that waits for its transaction to begin. False if it needs a session after all; nothing was done then. */
export function startWithoutSession(turn: Turn, own: Scripts, number: number, run: ScriptRun): boolean {
  const { plan, parameters } = run.evaluation;
  const map = mapOf(turn);
  const views: KeyView[] = [];
  for (const planned of plan.keys) {
    const key = keyOf(planned.key, parameters, planned.line);
    if (typeof key !== 'string' || problemWith({ type: 'Get', key }) !== undefined) return false;
    if (views.some((view) => view.key === key)) continue;
    views.push({ key, participant: { group: routeKey(map, key) }, base: UNREAD, observed: false });
  }
  if (onlySets(plan)) return evaluate(turn, own, number, run, views);
  const round = run.round + 1;
  saveRun(own, number, { ...run, round, sessionless: { type: 'Reading', views } });
  views.forEach(({ key }, place) =>
    ask(turn, { run: number, round, place }, { type: 'Get', key, tombstone: true }),
  );
  return true;
}

function ask(turn: Turn, site: CallSite, operation: Operation): void {
  send(turn, { to: 'gateway', type: 'Ask', operation, asker: { type: 'Script', site } });
}

/** Runs the script to its end, and starts its commit. */
function evaluate(
  turn: Turn,
  own: Scripts,
  number: number,
  before: ScriptRun,
  given: readonly KeyView[],
): boolean {
  const stamp = newTimestamp(turn);
  const evaluated = evaluateOn(before.evaluation, given, turn.now, stamp);
  if (evaluated === undefined) return false;
  const { evaluation, effect, views, lastKey } = evaluated;
  const shownKey = views.some(({ observed }) => observed) ? undefined : lastKey;
  const parts = fixedPartsOf(views, effect.type === 'Commit', shownKey);
  if (!mayWrite(turn, parts)) return false;
  const site = { run: number, round: before.round + 1, place: 0 };
  const run: ScriptRun = { ...before, evaluation, waits: [{ effect }], round: site.round };
  const [first] = parts;
  // A single read is serializable by itself.
  if (first === undefined || (views.length === 1 && first.writes.length === 0)) {
    saveRun(own, number, { ...run, sessionless: undefined });
    answered(turn, own, site, { type: 'Done' });
    return true;
  }
  const { group, writes, written, unwritten } = first;
  const shown = writes.findIndex(({ key }) => key === shownKey);
  if (parts.length === 1 && writes.length > 0) {
    const reads = unwritten.length === 0 ? written : written.concat(unwritten);
    const transaction = transactionIdOf(stamp, 's');
    const operation = { type: 'CommitAtOnce', group, transaction, writes, reads, unrecorded: true } as const;
    if (mayJoin(turn, operation)) {
      saveRun(own, number, { ...run, sessionless: { type: 'Joined', shown } });
      const asker = { type: 'Script', site } as const;
      send(turn, { to: 'gateway', type: 'Ask', operation, asker, timeoutMs: COMMIT_TIMEOUT_MS });
      return true;
    }
  }
  // A record needs an id that is never used again, even if the clock goes back.
  const transaction = transactionIdOf(stamp, `${turn.incarnation}.s${newNumber(own)}`);
  const unknown = parts.filter((part) => part.writes.length > 0 && !hasRecentIndex(turn, part.group));
  if (unknown.length === 0) beginCommit(turn, own, number, run, { transaction, parts, shown });
  else {
    saveRun(own, number, { ...run, sessionless: { type: 'Routing', transaction, parts, shown } });
    const then = { to: 'scripts', type: 'RoutesKnown', run: number } as const;
    send(turn, { to: 'routing', type: 'AwaitRoutes', groups: unknown.map((part) => part.group), then });
  }
  return true;
}

/** A session has the answers for writes that are not allowed. */
function mayWrite(turn: Turn, parts: readonly FixedPart[]): boolean {
  let bytes = 0;
  for (const { writes } of parts) {
    for (const write of writes) if (whyLeaseMustWait(turn, write) !== undefined) return false;
    bytes += bytesOfStaged(writes);
  }
  return bytes <= MAX_STAGED_BYTES;
}

interface ToCommit {
  readonly transaction: TransactionId;
  readonly parts: readonly FixedPart[];
  readonly shown: number;
}

/** A commit needs a recent index of each partition that it writes (`Since`). */
function beginCommit(
  turn: Turn,
  own: Scripts,
  number: number,
  run: ScriptRun,
  { transaction, parts, shown }: ToCommit,
): void {
  const since = parts.map(({ group }) => basisOf(turn, group));
  const commit = newFixedCommit(transaction, parts, since);
  saveRun(own, number, { ...run, sessionless: { type: 'Committing', commit, shown } });
  askStep(turn, own, number, run, commit);
}

function askStep(turn: Turn, own: Scripts, number: number, { round }: ScriptRun, commit: FixedCommit): void {
  const asker = { type: 'Script', site: { run: number, round, place: 0 } } as const;
  for (let place = 0; place < commit.parts.length; place += 1) {
    let operation = requestOf(commit, place);
    if (operation === undefined) continue;
    if (operation.type === 'Decide') {
      // Its repetitions add no entries to the log of a slow partition.
      const requestId = `${OWN_REQUEST_ID_PREFIX}Deciding:${commit.transaction}` as RequestId;
      send(turn, { to: 'gateway', type: 'Ask', operation, asker, requestId });
      continue;
    }
    if (operation.type === 'CommitAtOnce' && operation.participants !== undefined) {
      const finishes = takeUnfinished(own, operation.group);
      if (finishes !== undefined) operation = { finishes, ...operation };
    }
    send(turn, { to: 'gateway', type: 'Ask', operation, asker });
  }
}

/** The routes that a commit waited for are known, or a pause is over. */
export function resumeWithoutSession(turn: Turn, own: Scripts, number: number, run: ScriptRun): void {
  const stage = run.sessionless;
  if (stage?.type === 'Routing') return beginCommit(turn, own, number, run, stage);
  const awake = { ...run, continueAt: undefined };
  if (stage?.type === 'Committing') {
    saveRun(own, number, awake);
    askStep(turn, own, number, awake, stage.commit);
  } else if (!startWithoutSession(turn, own, number, awake)) beginAgain(turn, own, number, awake);
}

/** A partition answers a script that has no session. Returns what ends the script's transaction; undefined while it goes on. */
export function answeredWithoutSession(
  turn: Turn,
  own: Scripts,
  site: CallSite,
  run: ScriptRun,
  answer: ClientAnswer,
): Answer | undefined {
  const stage = run.sessionless as Sessionless;
  if (stage.type === 'Committing') return stepAnswered(turn, own, site, run, stage, answer);
  const { code, reason = 'a partition did not answer' } = answer;
  if (stage.type === 'Reading' && answer.family === undefined) {
    const isRead = code === KeyValueCode.got || code === KeyValueCode.doesNotExist;
    const views = stage.views.map((view, place) =>
      place === site.place ? viewOfRead(view.key, view.participant.group, answer) : view,
    );
    if (isRead && views.some(({ observed }) => !observed)) {
      saveRun(own, site.run, { ...run, sessionless: { type: 'Reading', views } });
      return undefined;
    }
    if (isRead && evaluate(turn, own, site.run, run, views)) return undefined;
  } else if (stage.type === 'Joined' && answer.family === 'transaction') {
    if (code === TransactionCode.committed)
      return { type: 'Done', revision: answer.revisions?.[stage.shown] };
    if (code !== TransactionCode.aborted) return unknown(reason);
  }
  return aborted(turn, own, site, run, failureOf(answer));
}

function stepAnswered(
  turn: Turn,
  own: Scripts,
  site: CallSite,
  run: ScriptRun,
  { commit: before, shown }: Extract<Sessionless, { readonly type: 'Committing' }>,
  answer: ClientAnswer,
): Answer | undefined {
  const next = fixedCommitAnswered(before, answer);
  if (next.type === 'Waits' || next.type === 'Asks') {
    const { commit } = next;
    const pauses = next.type === 'Asks' && next.afterMs > 0;
    const continueAt = pauses ? monotonicMs(turn.now.monotonic + next.afterMs) : undefined;
    saveRun(own, site.run, { ...run, continueAt, sessionless: { type: 'Committing', commit, shown } });
    if (pauses) setAlarm(own, site.run, continueAt);
    else if (next.type === 'Asks') askStep(turn, own, site.run, run, commit);
    return undefined;
  }
  if (next.decision !== undefined) settle(turn, site.run, before, next.decision);
  if (next.type === 'Committed') return { type: 'Done', revision: next.revisions?.[shown] };
  return next.type === 'Unknown' ? unknown(next.reason) : aborted(turn, own, site, run, next.failure);
}

function unknown(why: string): Answer {
  const reason = `whether the transaction was committed could not be found out: ${why}`;
  return { type: 'Stopped', code: ScriptCode.errored, reason };
}

/** Runs the script again, unless it has waited long. */
function aborted(
  turn: Turn,
  own: Scripts,
  site: CallSite,
  run: ScriptRun,
  { reason, isBlocked }: Failure,
): Answer | undefined {
  const evaluation = firstEvaluation(turn, run);
  if (evaluation === undefined) return { type: 'Stopped', code: ScriptCode.aborted, reason };
  // Locks would not end the write intent sooner, and they would abort the other scripts that wait for it.
  if (isBlocked && onlySets(evaluation.plan) && run.round < MAX_BLOCKED_RUNS) {
    const continueAt = monotonicMs(turn.now.monotonic + Math.min(1 << run.round, 20));
    saveRun(own, site.run, { ...run, evaluation, continueAt, sessionless: { type: 'Blocked' } });
    setAlarm(own, site.run, continueAt);
  } else beginAgain(turn, own, site.run, run);
  return undefined;
}
