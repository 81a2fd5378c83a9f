/**
 * Scripts whose keys are known in advance, which first run without a session and without locks (`transactions/fixed-keys.ts`).
 *
 * Such a script reads each key, unless it only sets keys, and then runs to its end. Small writes in one partition are committed
 * as one write in a batch, without a transaction record. Any other commit takes the usual steps, in `committing.ts`. After a
 * conflict the script begins again in a session. A script that only sets keys first waits and retries if it meets write intents.
 */

import { EMPTY_LIST } from '../../collections/list.js';
import { monotonicMs } from '../../machine/units.js';
import type { CallSite } from '../../messages/call-site.js';
import { KeyValueCode, type ClientAnswer, type Operation } from '../../operations/command.js';
import { TransactionCode, transactionIdOf } from '../../operations/transaction-command.js';
import { problemWith } from '../../operations/validate.js';
import { bytesOfStaged } from '../../operations/validate-transaction.js';
import { routeKey } from '../../placement/routing.js';
import { ScriptCode, type Answer } from '../../script/effects.js';
import type { Plan } from '../../script/plan.js';
import { onlySets } from '../../script/planner.js';
import { keyOf } from '../../script/statement.js';
import { mayBeShort, mayTakeOneRound } from '../../transactions/commit-requests.js';
import type { CommitInput, Part } from '../../transactions/commit-state.js';
import { evaluateOn, hasFixedKeys, UNREAD, viewOfRead } from '../../transactions/fixed-keys.js';
import { fixedPartsOf } from '../../transactions/fixed-parts.js';
import { MAX_STAGED_BYTES, type KeyView } from '../../transactions/session-state.js';
import { isEnabled } from '../../versions/cluster-version.js';
import { newNumber, setAlarm } from '../alarms.js';
import { joinsWrites, mayJoin } from '../joinable.js';
import { newTimestamp } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import { hasRecentIndex, mapOf } from '../views.js';
import { beginAgain, firstEvaluation } from './effects.js';
import { beginCommit, type Concluded } from './committing.js';
import { answered, saveRun, type ScriptRun, type Scripts, type Sessionless } from './state.js';

/** How long a commit that writes no transaction record is retried. After that its outcome is unknown. */
const COMMIT_TIMEOUT_MS = 60_000;

export function needsNoSession(turn: Turn, plan: Plan): boolean {
  const { maxConcurrentScripts, maxTransactionMutations } = turn.options;
  // Admission control and limits apply only in sessions.
  const isLimited =
    maxConcurrentScripts > 0 || (maxTransactionMutations > 0 && plan.keys.length > maxTransactionMutations);
  return !isLimited && joinsWrites(turn) && hasFixedKeys(plan);
}

/** Starts to run a script's transaction without a session. Returns false, having done nothing, if the script needs a session after all. */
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
  const parts = fixedPartsOf(views, effect.type === 'Commit', shownKey, isEnabled(turn, 'validatedExpiry'));
  if (!mayWrite(parts)) return false;
  const site = { run: number, round: before.round + 1, place: 0 };
  const run: ScriptRun = { ...before, evaluation, waits: [{ effect }], round: site.round };
  const [first] = parts;
  // Skip the commit if there is nothing to commit, or if the script only read one key. A single read needs no validation.
  if (first === undefined || (views.length === 1 && first.writes.length === 0)) {
    saveRun(own, number, { ...run, sessionless: undefined });
    answered(turn, own, site, { type: 'Done' });
    return true;
  }
  const { participant, writes, reads } = first;
  if (parts.length === 1 && writes.length > 0) {
    const { group } = participant;
    const transaction = transactionIdOf(stamp, 's');
    const operation = { type: 'CommitAtOnce', group, transaction, writes, reads, unrecorded: true } as const;
    if (mayJoin(turn, operation)) {
      const shown = writes.findIndex(({ key }) => key === shownKey);
      saveRun(own, number, { ...run, sessionless: { type: 'Joined', shown } });
      const asker = { type: 'Script', site } as const;
      send(turn, { to: 'gateway', type: 'Ask', operation, asker, timeoutMs: COMMIT_TIMEOUT_MS });
      return true;
    }
  }
  const isOneRound = turn.options.oneRoundCommits === 1 && mayTakeOneRound(parts, turn.limits);
  const input: CommitInput = {
    // This commit writes a transaction record, which needs an id that is never used again, even if the clock goes back.
    transaction: transactionIdOf(stamp, `${turn.incarnation}.s${newNumber(own)}`),
    parts,
    checks: EMPTY_LIST,
    oneRound: isOneRound ? true : undefined,
    isShort: !isOneRound && mayBeShort(parts, true),
    // Wait for another transaction's write intents only if the script has read nothing. Otherwise a key that it has read is
    // probably about to change, and waiting would be useless.
    waitsFor: views.some(({ observed }) => observed) ? 'nothing' : 'intents',
    shownKey,
    origin: undefined,
  };
  const unknown = parts.filter(
    (part) => part.writes.length > 0 && !hasRecentIndex(turn, part.participant.group),
  );
  if (unknown.length === 0) commit(turn, own, number, run, input);
  else {
    saveRun(own, number, { ...run, sessionless: { type: 'Routing', input } });
    const then = { to: 'scripts', type: 'RoutesKnown', run: number } as const;
    const groups = unknown.map((part) => part.participant.group);
    send(turn, { to: 'routing', type: 'AwaitRoutes', groups, then });
  }
  return true;
}

/** Whether the writes are allowed without a session. A session produces the right error for those that are not. */
function mayWrite(parts: readonly Part[]): boolean {
  let bytes = 0;
  for (const { writes } of parts) bytes += bytesOfStaged(writes);
  return bytes <= MAX_STAGED_BYTES;
}

function commit(turn: Turn, own: Scripts, number: number, run: ScriptRun, input: CommitInput): void {
  saveRun(own, number, { ...run, sessionless: { type: 'Committing' } });
  beginCommit(turn, own, { run: number, round: run.round, place: 0 }, input);
}

/** Continues a script without a session: starts its commit once the routes to its partitions are known, or runs it again after a pause. */
export function resumeWithoutSession(turn: Turn, own: Scripts, number: number, run: ScriptRun): void {
  const stage = run.sessionless;
  if (stage?.type === 'Routing') return commit(turn, own, number, run, stage.input);
  const awake = { ...run, continueAt: undefined };
  if (!startWithoutSession(turn, own, number, awake)) beginAgain(turn, own, number, awake);
}

/**
 * Handles a partition's answer to a script without a session. Returns the answer that ends the script's transaction; undefined
 * while it continues.
 */
export function answeredWithoutSession(
  turn: Turn,
  own: Scripts,
  site: CallSite,
  run: ScriptRun,
  answer: ClientAnswer,
): Answer | undefined {
  const stage = run.sessionless as Sessionless;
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
    if (code !== TransactionCode.aborted) {
      const unknown = `whether the transaction was committed could not be found out: ${reason}`;
      return { type: 'Stopped', code: ScriptCode.errored, reason: unknown };
    }
  }
  const isBlocked = answer.family === 'transaction' && answer.blockerAnchor !== undefined;
  return aborted(turn, own, site, run, reason, isBlocked);
}

/** Like `answeredWithoutSession`, for the result of the script's commit. */
export function concludedWithoutSession(
  turn: Turn,
  own: Scripts,
  run: ScriptRun,
  { site, verdict, isBlocked }: Concluded,
): Answer | undefined {
  if (verdict.type === 'Committed') return { type: 'Done', revision: verdict.revision };
  if (verdict.type === 'Unknown')
    return { type: 'Stopped', code: ScriptCode.errored, reason: verdict.reason };
  return aborted(turn, own, site, run, 'reason' in verdict ? verdict.reason : '', isBlocked);
}

/** Handles the abort of a script that ran without a session: runs it again, unless it began more than `requestTimeoutMs` ago. */
function aborted(
  turn: Turn,
  own: Scripts,
  site: CallSite,
  run: ScriptRun,
  reason: string,
  isBlocked: boolean,
): Answer | undefined {
  const evaluation = firstEvaluation(turn, run);
  if (evaluation === undefined) return { type: 'Stopped', code: ScriptCode.aborted, reason };
  // Pause and retry without a session. Taking locks would not end the write intent sooner, and would abort the other scripts that
  // wait for it.
  if (isBlocked && onlySets(evaluation.plan) && run.round < turn.limits.blockedScriptRuns) {
    const continueAt = monotonicMs(turn.now.monotonic + Math.min(1 << run.round, 20));
    saveRun(own, site.run, { ...run, evaluation, continueAt, sessionless: { type: 'Blocked' } });
    setAlarm(own, site.run, continueAt);
  } else beginAgain(turn, own, site.run, run);
  return undefined;
}
