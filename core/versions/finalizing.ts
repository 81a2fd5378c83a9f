/** When an upgrade may be finalized, and what the operator is told. It is the same for every kind of node. */

import { CLUSTER_VERSION, PREVIOUS_VERSION, releaseOf } from './cluster-version.js';

/** What a survey has found out about the members' programs. */
export interface Programs {
  /** The members whose newest cluster version is this one; for undefined, those that have not answered. Undefined if there are none. */
  nameMembersWith(newestVersion: number | undefined): string | undefined;
  readonly canRemoveMembers: boolean;
}

/** How a cluster before `PREVIOUS_VERSION` is upgraded. */
export const STOP_ALL: string = `take a backup, stop all nodes, and then start them with ${releaseOf(CLUSTER_VERSION)}`;

export const CHANGE_UNDER_WAY =
  'a change of members is under way: finalize when `wavetank members` shows that it is done, or call it off by removing the new node';

/** Undefined if every member runs this release. */
export function whyNotFinalizable(programs: Programs): string | undefined {
  const problems: string[] = [];
  const old = programs.nameMembersWith(PREVIOUS_VERSION);
  if (old !== undefined)
    problems.push(
      `${releaseOf(PREVIOUS_VERSION)} still runs on ${old}: restart with ${releaseOf(CLUSTER_VERSION)} there`,
    );
  const silent = programs.nameMembersWith(undefined);
  const removal = programs.canRemoveMembers ? ', or use `wavetank members remove`' : '';
  if (silent !== undefined) problems.push(`no answer from ${silent}: start this version there${removal}`);
  return problems.length === 0 ? undefined : `${problems.join('; ')}. Nothing was changed`;
}

/** @param silent names the members that have not confirmed the new version. */
export function finalizedAnswer(
  isNew: boolean,
  silent: string | undefined,
): { readonly outcome: 'Done' | 'Unchanged'; readonly reason: string } {
  const what = isNew
    ? `the cluster has version ${CLUSTER_VERSION} now, and earlier releases cannot run in it any more`
    : `the cluster has version ${CLUSTER_VERSION} already`;
  const later = silent === undefined ? '' : `. No answer from ${silent}: a node follows when it is back`;
  return { outcome: isNew ? 'Done' : 'Unchanged', reason: what + later };
}
