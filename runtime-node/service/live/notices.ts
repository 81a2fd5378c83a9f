/** What a node's status tells an operator. `wavetank status` prints these sentences, and the live page shows them. */

import { CLUSTER_VERSION } from '../../../core/versions/cluster-version.js';
import type { Notice } from '../../../sim/live/report.js';
import { CLOCK_REMEDY, distanceInWords } from '../../adapter/support/clock-words.js';

/** The fields of `/v1/status` that tell of trouble. */
export interface NodeCondition {
  readonly node: number;
  readonly notReady?: string | undefined;
  readonly identity?: { readonly phase: string; readonly reason: string };
  readonly warnings?: readonly string[];
  readonly clock?: { readonly wrong: boolean; readonly aheadMs: number };
  readonly clusterVersion?: number;
}

const UPGRADE =
  'An upgrade is pending: the cluster uses the formats of an earlier release. See `wavetank upgrade status`.';

export function noticesOf(condition: NodeCondition): readonly Notice[] {
  const { node, notReady, identity, warnings = [], clock, clusterVersion = CLUSTER_VERSION } = condition;
  const notices: Notice[] = [];
  if (identity !== undefined && identity.phase !== 'running')
    notices.push({ type: 'not ready', text: `${identity.phase}: ${identity.reason}` });
  else if (notReady !== undefined)
    notices.push({ type: 'not ready', text: `node ${node} is not ready: ${notReady}` });
  for (const warning of warnings)
    notices.push({ type: 'warning', text: `warning: node ${node}: ${warning}` });
  if (clusterVersion < CLUSTER_VERSION) notices.push({ type: 'upgrade', text: UPGRADE });
  if (clock?.wrong === true)
    notices.push({
      type: 'clock',
      text: `The wall clock of node ${node} is ${distanceInWords(clock.aheadMs)} the others: ${CLOCK_REMEDY}.`,
    });
  return notices;
}
