/** What a trace that ends in a failure shows of it: the line that went wrong, the run that led there, and the members by then. */

import { radixForEach } from '../../core/collections/radix-array.js';
import type { NodeState } from '../../core/node/state.js';
import { isJoint, type Configuration } from '../../core/raft/configuration.js';
import { newestOf } from '../../core/raft/state.js';
import type { Scenario } from '../faults/scenario.js';
import type { System } from '../system/system.js';
import { factsOfRun, factsOfScenario } from './story/facts.js';
import { focusOf } from './story/focus.js';
import { tellStory } from './story/story.js';
import { lastLine, stateAt, type Timeline } from './timeline.js';

/**
 * The story of a failing run, as rows of text.
 *
 * @param file where the trace is, for the commands that show more; absent where it was not written.
 * @param system runs the scenario again. Without it, the story lacks the faults that waited for a step, and where a stall began.
 */
export function tellFailure<Settings, S, M, Q, A, D>(
  timeline: Timeline,
  file?: string,
  system?: System<Settings, S, M, Q, A, D>,
): readonly string[] {
  if (lastLine(timeline) === 0) return [];
  const { nodes, subject } = timeline;
  const scenario: Scenario = timeline.trace.header.scenario;
  const facts =
    system === undefined ? factsOfScenario(scenario) : factsOfRun(system, scenario as Scenario<Settings>);
  const focus = focusOf(timeline, facts);
  const story = tellStory(timeline, facts, focus);
  const members =
    subject.describeCluster?.(nodes, (id) => stateAt(timeline, id, focus.until)) ??
    tellMembers(timeline, focus.until);
  return [
    'what led to it',
    ...story.focus,
    '',
    'the run in order of time',
    ...story.rows,
    ...story.rest,
    '',
    'members by then',
    ...members.map((row) => `  ${row}`),
    ...(file === undefined
      ? []
      : [
          '',
          `more       npx wavetank replay ${file} --why ${focus.n}`,
          `           npx wavetank replay ${file} --debug`,
        ]),
  ];
}

/** Which nodes are up, and for each group who votes and who leads, as the node with the newest term knows it. */
function tellMembers(timeline: Timeline, n: number): readonly string[] {
  const known = timeline.nodes.map(
    (node) => [node, stateAt(timeline, node, n) as NodeState | undefined] as const,
  );
  const down = known.flatMap(([node, state]) => (state === undefined ? [node] : []));
  const up = known.flatMap(([node, state]) => (state === undefined ? [] : [node]));
  const groups = new Map<number, NewestView>();
  for (const [, state] of known) {
    if (state === undefined) continue;
    radixForEach(state.groups, ({ raft }, group) => {
      const { term, self, role } = raft;
      const view = groups.get(group);
      const leaders = role === 'leader' ? [`node ${self} in term ${term}`] : [];
      const isNewer = view === undefined || term > view.term;
      groups.set(group, {
        term: isNewer ? term : view.term,
        members: isNewer ? tellConfiguration(newestOf(raft.configs).config) : view.members,
        leaders: [...(view?.leaders ?? []), ...leaders],
      });
    });
  }
  return [
    `up: ${up.join(', ') || 'none'}; down: ${down.join(', ') || 'none'}`,
    ...[...groups].map(
      ([group, { members, leaders }]) =>
        `group ${group}: ${members}; led by ${leaders.join(' and ') || 'nobody'}`,
    ),
  ];
}

interface NewestView {
  readonly term: number;
  readonly members: string;
  readonly leaders: readonly string[];
}

function tellConfiguration(config: Configuration): string {
  const { voters, outgoing, learners } = config;
  const change = isJoint(config) ? `, on the way from ${outgoing.join(', ')}` : '';
  return `voters ${voters.join(', ') || 'unknown'}${change}${learners.length === 0 ? '' : `, learners ${learners.join(', ')}`}`;
}
