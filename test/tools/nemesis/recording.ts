/** Replays what the nodes recorded under the nemesis, and compares the end with what they reported over HTTP. */

import { isDeepStrictEqual } from 'node:util';

import { nodeId } from '../../../core/index.js';
import type { NodeState } from '../../../core/node/state.js';
import { describeNode } from '../../../core/node/status.js';
import { readRecording } from '../../../runtime-node/index.js';
import { openRecording, type OpenedRecording } from '../../../sim/index.js';
import { buildTimeline } from '../../sim/store/trace/store-timeline.js';
import type { NodeReport } from '../../integration/real-cluster.js';

export interface RecordingVerdict {
  readonly verified: OpenedRecording['verified'];
  readonly problems: readonly string[];
}

export function judgeRecording(
  folder: string,
  reports: readonly (NodeReport | undefined)[],
): RecordingVerdict {
  const { trace, subject, verified, notes } = openRecording(readRecording([folder]), {
    verifiesAll: true,
    maxEvents: 10_000,
    untilUs: Infinity,
  });
  const { parted, moments } = buildTimeline(trace, subject);
  if (parted !== undefined) return { verified, problems: [[parted.how, ...notes].join('\n')] };
  const problems = reports.flatMap((report, i) => {
    const node = nodeId(i + 1);
    const same = moments.findLast(
      ({ line, after }) =>
        line.node === node &&
        after !== undefined &&
        isDeepStrictEqual(describeNode({ node }, after as NodeState).groups, report?.groups),
    );
    return same === undefined
      ? [`the replay of node ${node} never has the state that the node reported`]
      : [];
  });
  return { verified, problems };
}
