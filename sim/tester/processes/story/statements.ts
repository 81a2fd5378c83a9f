/** What the rules of a story ask about a statement of Postgres. Other actions give false or undefined. */

import type { Action } from './actions.js';

/** The first word, in lower case. */
export function verbOf({ sql }: Action): string | undefined {
  return /\w+/.exec(sql?.shape ?? '')?.[0].toLowerCase();
}

/** Whether the statement has begun a transaction, without options. */
export function isBareBegin({ sql }: Action): boolean {
  return (
    sql?.state?.type === 'Done' && !sql.isInTransaction && /^(begin|start transaction)$/i.test(sql.shape)
  );
}

export function endsTransaction(action: Action): boolean {
  return action.sql?.isInTransaction === true && ['commit', 'rollback', 'end'].includes(verbOf(action) ?? '');
}

/** Whether the server has answered a COMMIT with ROLLBACK. */
export function isRolledBack({ sql }: Action): boolean {
  return sql?.state?.type === 'Done' && sql.state.tag === 'ROLLBACK' && /^(commit|end)$/i.test(sql.shape);
}

export function findsNoRow({ sql }: Action, ...tags: readonly string[]): boolean {
  return sql?.state?.type === 'Done' && sql.state.rows === 0 && tags.includes(sql.state.tag);
}

/** The SQLSTATE of a statement that the server has refused. */
export function sqlStateOf({ sql }: Action): string | undefined {
  return sql?.state?.type === 'Failed' ? sql.state.error?.code : undefined;
}

/** Whether the statement may have committed the writes of a function, whose tables its SQL does not show. */
export function hidesWrite({ sql }: Action): boolean {
  return (
    sql?.state?.type === 'Done' && sql.state.mayHaveCommitted && ['SELECT', 'CALL'].includes(sql.state.tag)
  );
}
