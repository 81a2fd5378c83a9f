/**
 * The statements of Postgres in a recorded run. The host of the database reports a statement in several notices if it overlaps
 * others. Here they become one row: a read is placed where it took its snapshot, and any other statement where it ended.
 */

import { firstWhere } from '../../../core/collections/binary-search.js';
import { assert } from '../../../core/machine/assert.js';
import { postgresCalls, type Statement, type StatementState } from '../protocols/postgres-statements.js';
import { locksRows, termsOf, writesIn } from '../protocols/sql-terms.js';
import { valuesInSql, withoutValues, withValues } from '../protocols/sql-text.js';
import { withFault, type Action } from './story/actions.js';
import { oneLine } from '../../story/rows.js';
import { findsNoRow } from './story/statements.js';
import { originsOf } from './attribution.js';
import type { RecordedConnection } from './connections.js';
import { AT_COMMIT, type HostFaultOf, type Origin, type SessionProgress } from './protocol.js';
import { actionAt, fateOf, IN_STEP, remarksOf, type RecordedRun } from './recorded-run.js';
import { describeHit } from './session-words.js';
import { tableAccesses } from './sql-accesses.js';

type SessionFault = HostFaultOf<'SessionFault'>;

const ONE_SNAPSHOT = /\b(repeatable read|serializable)\b/i;
const MAX_SQL_CHARS = 200;

export class PostgresSession {
  readonly actions: Action[] = [];
  readonly #calls: readonly Statement[];
  readonly #origins: readonly (Origin | undefined)[];
  readonly #told = new Set<Statement>();
  #running: Action | undefined;
  /** The faults that will be attached to the row of the next statement. */
  #faults: SessionFault[] = [];
  #transaction: Action[] = [];
  readonly #waiters: Action[] = [];
  #hasOneSnapshot = false;
  #snapshot: number | undefined;
  name: string;
  /** The last BEGIN that came inside a transaction. */
  nestedBegin: Action | undefined;

  constructor(
    readonly run: RecordedRun,
    readonly connection: RecordedConnection,
  ) {
    this.name = `${run.nameOf(connection.client)}→${run.nameOf(connection.server)}`;
    this.#calls = postgresCalls(connection.toServer.data, connection.toClient.data);
    this.#origins = originsOf(connection, this.#calls, (origin) => run.requestOf(origin, 0));
  }

  /** The statements of the transaction that is open. */
  get transaction(): readonly Action[] {
    return this.#transaction;
  }

  hit(fault: SessionFault): void {
    const last = this.#running ?? this.actions.at(-1);
    if (last !== undefined && (AT_COMMIT.includes(fault.kind) || fault.kind === 'vanished client'))
      applyFault(last, fault);
    else this.#faults.push(fault);
  }

  /** Adds or updates a row. @param sessionOf finds another session by its name. */
  hear(
    notice: SessionProgress,
    place: number,
    sessionOf: (name: string) => PostgresSession | undefined,
  ): void {
    const { statement, state, stateText, wasOpen, isOpen } = notice;
    if (state.type === 'Notified' && this.#running !== undefined) return;
    if (state.type === 'Notified' || statement === undefined) return this.#addRemark(place, notice);
    const call = this.#calls[firstWhere(this.#calls, ({ end }) => end > statement.offset)];
    assert(
      call?.start === statement.offset,
      () => `${this.name} has sent no statement at byte ${statement.offset}, where its server has read one`,
    );
    const sql = sqlOf(call);
    const action = this.#running ?? this.#begin(call, withoutValues(sql), statement.text, place, notice);
    for (const fault of this.#faults.splice(0)) applyFault(action, fault);
    if (statement.beginsTwice) this.nestedBegin = action;
    if (state.type === 'Waiting' && state.on === 'locks') {
      action.blockers = [];
      for (const name of state.blockers) sessionOf(name)?.blocks(action);
    }
    const isOver = state.type !== 'Waiting';
    const isRead = action.seesUpTo !== undefined && action.blockers === undefined;
    const at = isOver && !isRead ? this.#at('statement', place, '').entry : {};
    const joint = state.type === 'Done' || state.type === 'Failed' ? '=>' : '…';
    action.entry = {
      ...action.entry,
      ...at,
      parts: [stateText === '' ? action.title : `${action.title} ${joint} ${stateText}`],
    };
    setSql(action, sql, wasOpen, state);
    action.leavesOpen = isOpen;
    action.hasFailed ||= state.type === 'Failed' || state.type === 'SessionEnded';
    this.#running = isOver ? undefined : action;
    if (action.blockers !== undefined) delete action.seesUpTo;
    else if (findsNoRow(action, 'UPDATE', 'DELETE')) action.seesUpTo = action.entry.place;
    // A statement that only waits for the write-ahead log counts as committed: it has done its work, and only its answer is
    // missing.
    const commits =
      state.type === 'Waiting'
        ? state.on === 'log' || state.on === 'sync'
        : state.type === 'Done' && !isOpen && state.tag !== 'ROLLBACK';
    if (commits) for (const each of this.#transaction) each.committedBy = action;
    if (!isOpen) this.#transaction = [];
  }

  /** Records that this session blocks `waiter`. Outside a transaction, the blocking statement may be reported only later. */
  blocks(waiter: Action): void {
    const last = this.actions.at(-1);
    if (last === undefined || (this.#running === undefined && this.#transaction.length === 0))
      this.#waiters.push(waiter);
    else addBlocker(waiter, last);
  }

  /** Adds the statements that the server never reported, because they did not arrive or did not end. */
  finish(): readonly Action[] {
    const { toServer } = this.connection;
    this.#calls.forEach((call, place) => {
      const fate = fateOf(this.run, this.connection, call);
      if (this.#told.has(call) || fate.isAnswered || call.end === 0) return;
      const line = toServer.sentIn(call.start) + IN_STEP.output;
      const sql = oneLine(sqlOf(call).replace(/\s+/g, ' ').trim(), MAX_SQL_CHARS);
      const text = place === 0 ? 'logs in' : `${this.#transaction.length > 0 ? '| ' : ''}${sql}`;
      const action = this.#at(place === 0 ? 'handshake' : 'statement', line, `${text} … has no answer`);
      this.#attribute(action, call);
      action.title = text;
      setSql(action, sqlOf(call), this.#transaction.length > 0);
      action.accesses = action.accesses.map((access) => ({ ...access, writes: false }));
      for (const fault of this.#faults.splice(0)) applyFault(action, fault);
      this.actions.push(action);
    });
    const last = this.actions.findLast(({ kind }) => kind === 'statement');
    if (last !== undefined && this.connection.ends.client === undefined) last.keepsConnection = true;
    return this.actions;
  }

  #begin(
    call: Statement,
    shape: string,
    text: string,
    place: number,
    { transaction, wasOpen }: SessionProgress,
  ): Action {
    const action = {
      ...this.#at('statement', place, wasOpen ? `| ${text}` : text),
      transaction: `${this.connection.id} ${transaction}`,
    };
    this.#attribute(action, call);
    if (this.#transaction.length === 0) [this.#hasOneSnapshot, this.#snapshot] = [false, undefined];
    if (/^(begin|start|set)\b/i.test(shape)) this.#hasOneSnapshot ||= ONE_SNAPSHOT.test(shape);
    else this.#snapshot = this.#hasOneSnapshot ? (this.#snapshot ?? place) : place;
    const terms = termsOf(shape);
    if (/^(select|with)\b/i.test(shape) && !locksRows(terms) && writesIn(terms).length === 0)
      action.seesUpTo = this.#snapshot ?? place;
    for (const waiter of this.#waiters.splice(0)) addBlocker(waiter, action);
    this.#transaction.push(action);
    this.actions.push(action);
    return action;
  }

  #attribute(action: Action, call: Statement): void {
    const place = firstWhere(this.#calls, ({ end }) => end >= call.end);
    const fate = fateOf(this.run, this.connection, call);
    // If the handshake or the first statement has no origin and no answer, use the code that opened the connection. A pool opens
    // a connection for the statement that it sends first.
    const opener = place <= 1 && !fate.isAnswered ? this.connection.opener : undefined;
    const origin = this.#origins[place] ?? opener;
    this.#told.add(call);
    action.cause = this.run.requestOf(origin, 0);
    action.lines = (origin?.lines.length === 0 ? opener : origin)?.lines ?? [];
    action.entry = { ...action.entry, ...remarksOf(fate) };
    action.hasFailed = !fate.isAnswered && (fate.isAwaited || Object.keys(remarksOf(fate)).length > 0);
    action.isAwaited = fate.isAwaited;
  }

  /** Adds a row for the end of a session, or for a notification. */
  #addRemark(place: number, { transaction, state, stateText, wasOpen }: SessionProgress): void {
    const isEnd = state.type === 'SessionEnded';
    const text = wasOpen ? `| ${stateText}` : stateText;
    const open = this.#transaction.at(-1);
    const action = {
      ...this.#at(isEnd ? 'connection' : 'statement', place, text),
      ...(open !== undefined && { transaction: `${this.connection.id} ${transaction}`, cause: open.cause }),
      hasFailed: isEnd,
    };
    for (const fault of this.#faults.splice(0)) applyFault(action, fault);
    if (isEnd) this.#transaction = [];
    this.actions.push(action);
  }

  #at(kind: Action['kind'], place: number, text: string): Action {
    const { run, connection } = this;
    const action = actionAt(run, kind, place, run.nameOf(connection.client), this.name, text);
    return { ...action, peer: run.nameOf(connection.server) };
  }
}

/** The SQL with the values of its parameters. */
function sqlOf({ parts, parsed }: Statement): string {
  return parts.map(({ sql = '', values }) => withValues(sql, values)).join('; ') || parsed;
}

function setSql(action: Action, sql: string, isInTransaction: boolean, state?: StatementState): void {
  const shape = withoutValues(sql);
  const returned = state?.type === 'Done' ? state.firstRows.flat().filter((value) => value !== null) : [];
  action.sql = { shape, isInTransaction, ...(state && { state }) };
  action.values = [...valuesInSql(sql), ...returned];
  action.accesses = tableAccesses(sql, state);
  action.entry = { ...action.entry, traits: { shapes: [`${shape} ${state?.type} ${returned.length > 0}`] } };
}

function applyFault(action: Action, fault: SessionFault): void {
  action.entry = withFault(action.entry, describeHit(fault, 'this statement'));
  action.hasVanished ||= fault.kind === 'vanished client';
}

function addBlocker(waiter: Action, holder: Action): void {
  waiter.blockers = [...new Set([...(waiter.blockers ?? []), holder])];
}
