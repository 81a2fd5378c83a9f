/**
 * Scripts with fixed keys, which first run without a session and without locks (`transactions/fixed-keys.ts`).
 *
 * In one partition such a script is one joined write, after a read of each key unless it only sets keys. A script that only sets keys of
 * several partitions gives its writes to the coordinator, for the steps of the commit. After a conflict a script begins again with locks.
 */

import type { Timestamp } from '../../clock/hybrid-clock.js';
import { EMPTY_LIST } from '../../collections/list.js';
import type { GroupId } from '../../machine/units.js';
import type { CallSite } from '../../messages/call-site.js';
import { KeyValueCode, type ClientAnswer, type Operation } from '../../operations/command.js';
import { TransactionCode, transactionIdOf, type StagedWrite } from '../../operations/transaction-command.js';
import { problemWith } from '../../operations/validate.js';
import { routeKey } from '../../placement/routing.js';
import { ScriptCode, type Answer, type BeginEffect } from '../../script/effects.js';
import type { Plan } from '../../script/plan.js';
import { onlySets } from '../../script/planner.js';
import { keyOf } from '../../script/statement.js';
import { evaluateOn, hasFixedKeys, UNREAD, viewOfRead } from '../../transactions/fixed-keys.js';
import { observationOf } from '../../transactions/key-view.js';
import { MAX_STAGED_BYTES, type KeyView } from '../../transactions/session-state.js';
import { bytesOfStaged, joinsWrites, mayJoin } from '../joinable.js';
import { whyLeaseMustWait } from '../long-leases.js';
import { newTimestamp } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import { mapOf } from '../views.js';
import { beginsAgain, sessionOptionsOf } from './effects.js';
import { answered, saveRun, type ScriptRun, type Scripts, type Sessionless } from './state.js';

/** A commit without a record is repeated for so long. Then nobody knows whether it took effect. */
const COMMIT_TIMEOUT_MS = 60_000;

/** Ends the ids of these transactions. That of a session ends with the run of its node. */
const WITHOUT_SESSION = 's';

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
  if (onlyGroupOf(views) === undefined) return false;
  const round = run.round + 1;
  saveRun(own, number, { ...run, round, sessionless: { type: 'Reading', views } });
  views.forEach(({ key }, place) =>
    ask(turn, { run: number, round, place }, { type: 'Get', key, tombstone: true }),
  );
  return true;
}

function onlyGroupOf(views: readonly KeyView[]): GroupId | undefined {
  const group = views[0]?.participant.group;
  return views.every(({ participant }) => participant.group === group) ? group : undefined;
}

function ask(turn: Turn, site: CallSite, operation: Operation): void {
  send(turn, { to: 'gateway', type: 'Ask', operation, asker: { type: 'Script', site } });
}

/** Runs the script to its end, and starts its commit. */
function evaluate(
  turn: Turn,
  own: Scripts,
  number: number,
  run: ScriptRun,
  given: readonly KeyView[],
): boolean {
  const stamp = newTimestamp(turn);
  const evaluated = evaluateOn(run.evaluation, given, turn.now, { ...stamp, counter: 0 });
  if (evaluated === undefined) return false;
  const { evaluation, effect, views, lastKey } = evaluated;
  const writes = effect.type === 'Commit' ? writesOf(views) : EMPTY_LIST;
  if (writes.some((write) => whyLeaseMustWait(turn, write) !== undefined)) return false;
  const isBlind = views.every(({ observed }) => !observed);
  const site = { run: number, round: run.round + 1, place: 0 };
  const save = (sessionless: Sessionless | undefined): void =>
    saveRun(own, number, { ...run, evaluation, waits: [{ effect }], round: site.round, sessionless });
  const group = onlyGroupOf(views);
  if (writes.length === 0) {
    save({ type: 'Validating' });
    // A single read is serializable by itself.
    if (isBlind || views.length === 1 || group === undefined) answered(turn, own, site, { type: 'Done' });
    else
      ask(turn, site, { type: 'Validate', group, transaction: idOf(stamp), reads: views.map(observationOf) });
    return true;
  }
  const reads = isBlind ? EMPTY_LIST : views.map(observationOf);
  const operation: Operation | undefined =
    group === undefined
      ? undefined
      : { type: 'CommitAtOnce', group, transaction: idOf(stamp), writes, reads, unrecorded: true };
  if (operation !== undefined && mayJoin(turn, operation)) {
    save({ type: 'Committing', shown: isBlind ? writes.findIndex(({ key }) => key === lastKey) : -1 });
    const asker = { type: 'Script', site } as const;
    send(turn, { to: 'gateway', type: 'Ask', operation, asker, timeoutMs: COMMIT_TIMEOUT_MS });
    return true;
  }
  if (!isBlind || lastKey === undefined || bytesOfStaged(writes) > MAX_STAGED_BYTES) return false;
  save(undefined);
  const options = sessionOptionsOf(turn, run, run.blind?.step.effects[0] as BeginEffect);
  const staged = { views, lastKey };
  send(turn, { to: 'coordinator', type: 'BeginSession', site, options, admittedAs: undefined, staged });
  return true;
}

function idOf(stamp: Timestamp): ReturnType<typeof transactionIdOf> {
  return transactionIdOf(stamp, WITHOUT_SESSION);
}

function writesOf(views: readonly KeyView[]): readonly StagedWrite[] {
  const writes: StagedWrite[] = [];
  for (const { staged } of views) if (staged !== undefined) writes.push(staged);
  // Watchers get the writes of a transaction in the order of their keys.
  return writes.sort((a, b) => (a.key < b.key ? -1 : 1));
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
  const { code, reason = 'the transaction has met a conflict' } = answer;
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
  } else if (stage.type === 'Validating' && code === TransactionCode.done) return { type: 'Done' };
  else if (stage.type === 'Committing' && answer.family === 'transaction') {
    if (code === TransactionCode.committed)
      return { type: 'Done', revision: answer.revisions?.[stage.shown] };
    if (code !== TransactionCode.aborted) {
      const unknown = `whether the transaction was committed could not be found out: ${reason}`;
      return { type: 'Stopped', code: ScriptCode.errored, reason: unknown };
    }
  }
  if (beginsAgain(turn, own, site, run)) return undefined;
  return { type: 'Stopped', code: ScriptCode.aborted, reason };
}
