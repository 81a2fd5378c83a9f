/** The requests of `wavetank members`. The operator repeats each until it is answered, and does what a refusal asks for. */

import type { NodeId } from '../../../core/machine/units.js';
import { isAdminAnswer, type MembersReport } from '../../../core/messages/admin.js';
import { PropertyBroken } from '../../world/state.js';
import { hearOrder, toCommand } from '../members.js';
import { start } from './computers.js';
import { askOnce, insist, oneOf, type Surroundings, type Task } from './tasks.js';

export const GUIDES_WORK = 'the guides work';

export interface Change {
  readonly add: readonly NodeId[];
  readonly remove: readonly NodeId[];
}

/** Returns the version of the roster that has the change. */
export function changeMembers(at: Surroundings, endpoints: readonly NodeId[], change: Change): Task<number> {
  const add = change.add.map((node) => ({ node, role: 'voter' as const }));
  const admin = toCommand({ type: 'Change', add, promote: [], remove: change.remove });
  return insist(at, function* () {
    const answer = yield* askOnce(at, oneOf(at, endpoints), { admin });
    if (answer === undefined || !isAdminAnswer(answer)) return undefined;
    if (answer.refusal === 'CouldFoundAgain') {
      for (const node of answer.nodes ?? []) yield* restartWithJoin(at, node);
      return undefined;
    }
    const heard = hearOrder(answer);
    if (heard === 'refused')
      throw new PropertyBroken(GUIDES_WORK, `a change of the members is refused: ${answer.reason}`);
    return heard === 'done' ? answer.version : undefined;
  });
}

function* restartWithJoin(at: Surroundings, node: NodeId): Task {
  start(at.world, node, { peers: [] });
  yield* listMembers(at, [node], (report) => isMade(report, 0));
  at.reach('a member was restarted with --join');
}

/** Returns the first report that `accepts`. */
export function listMembers(
  at: Surroundings,
  endpoints: readonly NodeId[],
  accepts: (report: MembersReport) => boolean = () => true,
): Task<MembersReport> {
  return insist(at, function* () {
    const answer = yield* askOnce(at, oneOf(at, endpoints), { admin: { type: 'ListMembers' } });
    const report = answer !== undefined && isAdminAnswer(answer) ? answer.report : undefined;
    return report !== undefined && accepts(report) && report;
  });
}

/** Whether every partition has made the changes up to this version of the roster. */
export function isMade({ roster, unsettled, leaderless }: MembersReport, version: number): boolean {
  return roster.version >= version && unsettled.length + leaderless.length === 0;
}
