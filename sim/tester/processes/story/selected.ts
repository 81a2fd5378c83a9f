/** What the page shows of the selected step of programs: its source lines, and its request with what that has changed. */

import type { Commit, RequestStep, RequestStory } from '../../../story/request.js';
import { oneLine } from '../../../story/rows.js';
import type { SourceLine } from '../../../world/place.js';
import { isWrite, type Action, type ProgramRun } from './actions.js';
import { ownLineOf, type Sourced } from './own-line.js';
import { hidesWrite } from './statements.js';

/** Each commit costs two reads of the database. */
export const MAX_COMMITS = 4;
export const MAX_WRITES = 8;

/**
 * The line that stands for each action of the step, and then the rest of their stacks. A request has the line of the first thing that
 * it causes. The stack of an uncaught exception comes before all.
 */
export function linesAt({ actions }: ProgramRun, n: number, label?: string): readonly SourceLine[] {
  const own = selectedIn(actions, n, label);
  const hasLines = ({ lines }: Action): boolean => lines.length > 0;
  const asked = own.find(({ kind }) => kind === 'request')?.cause;
  const caused = actions.filter((each) => asked !== undefined && each.cause === asked && hasLines(each));
  const shown = own.some(hasLines) ? own.filter(hasLines) : caused.slice(0, 1);
  const sourced = ({ sql, title, lines }: Action): Sourced => ({ shape: sql?.shape ?? title, lines });
  const firsts = shown.flatMap(
    (action) =>
      ownLineOf(sourced(action), actions.filter(({ kind }) => kind === action.kind).map(sourced)) ?? [],
  );
  const thrown = own.flatMap(({ thrownAt = [] }) => thrownAt.map(({ file, line }) => `${file}:${line}`));
  return [...new Set([...thrown, ...firsts, ...shown.flatMap(({ lines }) => lines)])].map((text) => {
    const colon = text.lastIndexOf(':');
    return { file: text.slice(0, colon), line: Number(text.slice(colon + 1)) };
  });
}

/** @param commitOf reads the rows that the database on a host has changed in a step. */
export function requestAt(
  { actions }: ProgramRun,
  n: number,
  label: string | undefined,
  commitOf: (host: string, step: number) => Commit,
): RequestStory | undefined {
  const selected = selectedIn(actions, n, label);
  const action =
    selected.find(({ cause }) => cause !== undefined) ?? selected.find(({ transaction }) => transaction);
  if (action === undefined) return undefined;
  const { cause, transaction } = action;
  const own = actions.filter((each) =>
    cause === undefined ? each.transaction === transaction : each.cause === cause,
  );
  const asked = cause && own.find(({ kind }) => kind === 'request');
  const answer = asked && own.findLast(({ answers }) => answers === asked);
  const all = own.filter((each) => isWrite(each) || hidesWrite(each));
  const commitOfWrite = ({ sql, committedBy }: Action): Action | undefined =>
    sql !== undefined && committedBy?.sql?.state?.type === 'Done' ? committedBy : undefined;
  const ends = [...new Set(all.flatMap((each) => commitOfWrite(each) ?? []))];
  // Of many commits, show those from the selected step on.
  const next = ends.findIndex(({ entry: { step = 0 } }) => step >= n);
  const first = Math.max(0, Math.min(next < 0 ? Infinity : next, ends.length - MAX_COMMITS));
  const commits = ends
    .slice(first, first + MAX_COMMITS)
    .map(({ peer = '', entry: { step = 0 } }) => commitOf(peer, step));
  const isUnread = (write: Action): boolean => {
    const step = commitOfWrite(write)?.entry.step;
    return step === undefined || commits.some((each) => each.step === step && each.notes.length > 0);
  };
  const writes = all.filter(isUnread);
  return {
    ...(cause && { label: oneLine(cause.label) }),
    who: oneLine(cause?.client ?? action.entry.who),
    ...(asked && { asked: stepOf(asked, asked.title) }),
    ...(answer && { answer: stepOf(answer, answer.entry.parts.join('; ')) }),
    commits,
    writes: writes.slice(0, MAX_WRITES).map((write) => ({
      ...stepOf(write, write.entry.parts.join('; ')),
      isCommitted: write.sql === undefined || write.committedBy !== undefined,
    })),
    more: ends.length - commits.length + Math.max(0, writes.length - MAX_WRITES),
  };
}

function selectedIn(actions: readonly Action[], n: number, label: string | undefined): readonly Action[] {
  const all = actions.filter(({ entry }) => entry.step === n);
  const chosen = all.filter(({ cause }) => (cause?.label ?? '') === label);
  return chosen.length > 0 ? chosen : all;
}

function stepOf({ entry: { step = 0 } }: Action, text: string): RequestStep {
  return { step, text: oneLine(text) };
}
