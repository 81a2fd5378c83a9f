/**
 * A node with an older copy of its folder becomes a new member, like one with an empty folder.
 *
 * Each message has the marks of its sender and of its receiver (`marks.ts`), and a heartbeat those of all members. So a node that
 * knows of the lost writes takes no message of the copy, and its first message ends the copy's membership. Nobody can notice a loss
 * of which no running node knows.
 */

import { mixText } from '../data/digest.js';
import { NO_NODE, type NodeId } from '../machine/units.js';
import { isMember } from '../raft/configuration.js';
import { becomeFollower } from '../raft/role.js';
import { restoreRaft } from '../raft/state.js';
import { openTurn } from '../raft/turn.js';
import { isBehind, progressOf, type Mark, type Marks } from './marks.js';
import { dropAll, NO_IMAGE, put, putSelf, type Restored } from './records.js';
import { answerReads, giveUpProposals } from './requests.js';
import { newMemberId, nodeOf } from './roster.js';
import { abandonSnapshot } from './snapshots.js';
import type { Body, Message, Work } from './state.js';

export function firstMarks(
  member: NodeId,
  run: string,
  found: Pick<Restored, 'image' | 'nextRecord' | 'marks' | 'hasOlderCopy'>,
): Marks {
  const began = progressOf(found.image, found.nextRecord);
  return {
    own: { member, run: mixText(0, run), began, reached: began },
    unsynced: [],
    others: found.marks,
    unsavedSince: undefined,
    hasOlderCopy: found.hasOlderCopy,
  };
}

export function marksFor({ state: { marks }, group }: Work, to: NodeId, body: Body): readonly Mark[] {
  const isWanted = ({ member }: Mark): boolean =>
    member === to || (body.type === 'Heartbeat' && isMember(group.raft.config, member));
  return [marks.own, ...marks.others.filter(isWanted)];
}

/** Call it before any event of the turn is handled, because the former member must do nothing more. */
export function checkOwnFolder(work: Work, { cluster, marks: seen }: Message): void {
  const { marks } = work.state;
  if (seen.some((known) => isBehind(marks.own, known))) becomeNewMember(work, cluster, marks.others);
}

function becomeNewMember(work: Work, cluster: number, others: readonly Mark[]): void {
  const { state, now } = work;
  const { raft, context } = work.group;
  becomeFollower(work.group, raft.term, NO_NODE);
  answerReads(work);
  giveUpProposals(work);
  abandonSnapshot(work);

  const self = newMemberId(work.node, `${state.run} ${raft.self}`, context.entropy);
  const members = { group: raft.group, self, voters: [] };
  work.group = openTurn(restoreRaft(members, NO_IMAGE, now.monotonic, raft.electionPatienceMs), context);
  state.cluster = cluster;
  state.replica = undefined;
  state.applied = 0;
  state.storedApplied = 0;
  state.digest = 0;
  state.logBytes = 0;
  state.unsent = [];
  const { nextRecord } = state;
  state.marks = firstMarks(self, state.run, {
    image: NO_IMAGE,
    nextRecord,
    marks: others,
    hasOlderCopy: true,
  });
  state.selfWrite = context.write;
  work.changes.push(putSelf(self, cluster, true));
}

/** Call it when the cluster addresses the new member. Until then, `wavetank recover` may need the old records. */
export function dropOlderCopy({ state, group, changes }: Work): void {
  if (!state.marks.hasOlderCopy) return;
  state.marks = { ...state.marks, hasOlderCopy: false };
  changes.push(putSelf(group.raft.self, state.cluster), ...dropAll(state));
}

/** Whether a message is of an older copy, or of an earlier start of its sender. */
export function isOutdated({ state }: Work, { marks: seen }: Message): boolean {
  const mark = seen[0];
  return mark !== undefined && state.marks.others.some((known) => isBehind(mark, known));
}

/** Keeps the marks of the members in Raft's configurations, and at most one more for each node. */
export function noteMarks({ state, group, node, now }: Work, { marks: seen }: Message): void {
  const { unsavedSince = now.monotonic } = state.marks;
  let { others } = state.marks;
  for (const mark of seen) {
    if (nodeOf(mark.member) === node) continue;
    const known = others.find(({ member }) => member === mark.member);
    if (known !== undefined && (mark.reached <= known.reached || isBehind(mark, known))) continue;
    const isKept = ({ member }: Mark): boolean =>
      nodeOf(member) !== nodeOf(mark.member) ||
      (member !== mark.member && group.raft.configs.some(({ config }) => isMember(config, member)));
    others = [...others.filter(isKept), mark];
  }
  if (others !== state.marks.others) state.marks = { ...state.marks, others, unsavedSince };
}

/** Call it when all other changes of the turn are known. */
export function saveMarks({ state, group, changes, now }: Work, hasTimerFired: boolean): void {
  if (changes.length === 0 && !hasTimerFired) return;
  const { own, unsynced, others, unsavedSince = Infinity } = state.marks;
  if (now.monotonic - unsavedSince >= state.tuning.heartbeatIntervalMs) {
    changes.push(put({ type: 'Marks', marks: others }));
    state.marks = { ...state.marks, unsavedSince: undefined };
  }
  const reached = progressOf(group.raft, state.nextRecord);
  if (reached > (unsynced.at(-1) ?? own).reached)
    state.marks = { ...state.marks, unsynced: [...unsynced, { write: group.context.write, reached }] };
}

/** A mark shows only durable writes. Otherwise a crash would look like an older copy. */
export function advanceOwnMark(state: Work['state']): void {
  const { marks, durableWrite } = state;
  const last = marks.unsynced.findLast(({ write }) => write <= durableWrite);
  if (last === undefined) return;
  const unsynced = marks.unsynced.filter(({ write }) => write > durableWrite);
  state.marks = { ...marks, own: { ...marks.own, reached: last.reached }, unsynced };
}
