/** Reports which properties and faults an exploration of a system has covered, and which it has left out. */

import { limitsOnDown, type Assumptions } from '../faults/assumptions.js';
import type { Property } from '../system/property.js';
import type { Tally } from './history-judge.js';
import type { Bounds } from './machine-spec.js';
import type { Checks } from './model.js';

export const ONLY_SIM = 'only `wavetank sim` checks this';

interface Clients {
  readonly checks: string;
  readonly finalReads?: unknown;
  readonly mayAskAgain?: boolean;
}

/** The faults that the bound allows, but that the assumptions of the system rule out or limit. */
export function faultsRuledOut(
  assumes: Assumptions,
  { duplicates = 0, losses = 0, crashes = 0 }: Bounds,
  nodes: number,
): Checks['notChecked'] {
  const maxDown = Math.min(...limitsOnDown(assumes, nodes));
  const reliable = assumes.linksLose === false && 'linksLose: false';
  const single =
    (assumes.linksKeepOrder === true && 'linksKeepOrder') ||
    (assumes.linkMs !== undefined && 'linkMs') ||
    reliable;
  return [
    ...(single !== false && duplicates > 0
      ? [{ name: 'repeated messages', why: `the system assumes \`${single}\`` }]
      : []),
    ...(reliable !== false && losses > 0
      ? [{ name: 'lost messages', why: `the system assumes \`${reliable}\`` }]
      : []),
    ...(maxDown < crashes
      ? [
          {
            name: `crashes of more than ${maxDown} of the nodes${assumes.groups ? ' of a group' : ''}`,
            why: 'the system assumes `maxDown`',
          },
        ]
      : []),
  ];
}

/**
 * Lists which properties an exploration has checked, and why it has not checked the others.
 *
 * @param tally the counts of the clients' judge; undefined for a system without one.
 */
export function checksOf(
  properties: readonly Pick<Property<never, never>, 'type' | 'name' | 'begin'>[],
  clients: Clients | undefined,
  tally: Readonly<Tally> | undefined,
  leftOut: Checks['notChecked'] = [],
): Checks {
  const invariants = properties.filter(({ type }) => type === 'always');
  const checked = invariants.map(({ name }) => name);
  const notChecked = [
    ...properties.filter(({ type }) => type === 'eventually').map(({ name }) => ({ name, why: ONLY_SIM })),
    ...invariants
      .filter(({ begin }) => begin !== undefined)
      .map(({ name }) => ({ name, why: 'each state was checked alone, not against earlier states' })),
    ...leftOut,
  ];
  if (clients === undefined || tally === undefined) {
    const remedy = 'give the system an `always` property, a `workload` or `clients.judge`';
    return { checked, judge: null, notChecked, remedy: checked.length === 0 ? remedy : null };
  }
  const name = clients.checks;
  const { judged, unchecked = 'no request was answered', undecided, whyUndecided } = tally;
  if (judged > 0) checked.push(name);
  if (undecided > 0)
    notChecked.push({ name, why: `${undecided} histories were not decided: ${whyUndecided}` });
  else if (judged === 0) notChecked.push({ name, why: `${unchecked} within the bound` });
  if (clients.finalReads !== undefined) notChecked.push({ name: 'final reads', why: ONLY_SIM });
  if (clients.mayAskAgain === true) notChecked.push({ name: 'repeated requests', why: ONLY_SIM });
  const remedy =
    undecided > 0
      ? 'let the judge pass a history whose operations have no answers yet'
      : 'raise --requests, --timeouts or --messages, or draw other requests with --seed';
  return {
    checked,
    judge: { name, histories: judged },
    notChecked,
    remedy: checked.length === 0 ? remedy : null,
  };
}
