/**
 * Reports which checks and faults an exploration of a system has covered, and which it has left out. A check that was left out is
 * untested, so the exploration does not hold. A fault or a request that was left out only narrows the bound.
 */

import { limitsOnDown, type Assumptions } from '../faults/assumptions.js';
import { nodesOf } from '../scenario/roles.js';
import { finding, nameOf, sortFindings, type Finding } from '../system/findings/finding.js';
import type { Property } from '../system/property.js';
import type { LeftOut } from '../system/system.js';
import type { Tally } from './history-judge.js';
import type { Bounds } from './machine-spec.js';
import type { Checks } from './model.js';

const ONLY_SIM = 'only `wavetank sim` checks this';

export function skippedCheck(name: string, why: string = ONLY_SIM): LeftOut {
  return { name, why, isCheck: true };
}

export function beyondBound(name: string, why: string = ONLY_SIM): LeftOut {
  return { name, why, isCheck: false };
}

interface Clients {
  readonly checks: string;
  readonly converged?: unknown;
  readonly finalReads?: unknown;
  readonly mayAskAgain?: boolean;
}

/** The promises among the assumptions, and the faults that the bound allows but the assumptions rule out or limit. */
export function leftOutByAssumptions(
  assumes: Assumptions,
  { duplicates = 0, losses = 0, crashes = 0 }: Bounds,
  nodes: number,
): readonly LeftOut[] {
  const limits = limitsOnDown(assumes, nodes);
  const maxDown = Math.min(...limits.map(({ most }) => most));
  const reliable = assumes.linksLose === false && 'linksLose: false';
  const single =
    (assumes.linksKeepOrder === true && 'linksKeepOrder') ||
    (assumes.linkMs !== undefined && 'linkMs') ||
    reliable;
  const role = assumes.roles?.find((each) =>
    limits.some(({ among, most }) => most === maxDown && among.join() === nodesOf(each, nodes).join()),
  );
  const crashing = `crashes of more than ${maxDown} of the nodes${role ? ` of the role ${role.name}` : assumes.groups ? ' of a group' : ''}`;
  return [
    ...(['majorityAnswers', 'majorityProgresses', 'lastingFaults'] as const)
      .filter((promise) => (assumes[promise] ?? false) !== false)
      .map((promise) => skippedCheck(`assumes.${promise}`)),
    ...(single !== false && duplicates > 0
      ? [beyondBound('repeated messages', `the system assumes \`${single}\``)]
      : []),
    ...(reliable !== false && losses > 0
      ? [beyondBound('lost messages', `the system assumes \`${reliable}\``)]
      : []),
    ...(maxDown < crashes ? [beyondBound(crashing, 'the system assumes `maxDown`')] : []),
  ];
}

export interface Exploration {
  readonly properties: readonly Pick<Property<never, never>, 'type' | 'name' | 'begin'>[];
  readonly clients: Clients | undefined;
  /** The counts of the clients' judge; undefined for a system without one. */
  readonly tally: Readonly<Tally> | undefined;
  readonly leftOut: readonly LeftOut[];
  /** What our other rules have noticed. */
  readonly findings: readonly Finding[];
  readonly accept: Readonly<Record<string, string>> | undefined;
  /** The keys of `accept` that have excused a breach. */
  readonly accepted: ReadonlySet<string>;
}

/** Lists which properties an exploration has checked, and why it has not checked the others. */
export function checksOf(exploration: Exploration): Checks {
  const { properties, clients, tally, accept } = exploration;
  const invariants = properties.filter(({ type }) => type === 'always');
  const judge = clients && tally ? { name: clients.checks, histories: tally.judged } : null;
  const checked = [
    ...invariants.map(({ name }) => name),
    ...(judge && judge.histories > 0 ? [judge.name] : []),
  ];
  const leftOut = [
    ...properties.filter(({ type }) => type === 'eventually').map(({ name }) => skippedCheck(name)),
    ...invariants
      .filter(({ begin }) => begin !== undefined)
      .map(({ name }) => skippedCheck(name, 'each state was checked alone, not against earlier states')),
    ...exploration.leftOut,
    ...(clients === undefined ? [] : leftOutOfClients(clients, tally)),
  ];
  const remedy =
    checked.length === 0 || (tally?.judged ?? 1) === 0 || (tally?.undecided ?? 0) > 0
      ? remedyOf(tally)
      : null;
  const { untested, warnings, accepted } = sortFindings(
    [
      ...(checked.length === 0 ? [finding('no check is explored', 'nothing was checked')] : []),
      ...exploration.findings,
      ...leftOut
        .filter(({ name, isCheck }) => isCheck && !Object.hasOwn(accept ?? {}, name))
        .map(({ name }) => finding('a check is not explored', `"${name}" is left out`, name)),
    ],
    accept,
  );
  return {
    checked,
    judge,
    notChecked: leftOut
      .filter(({ name }, place) => leftOut.findIndex((each) => each.name === name) === place)
      .map(({ name, why }) => ({ name, why })),
    untested: [...new Map(untested.map((each) => [nameOf(each), each])).values()],
    accepted: [...new Set([...exploration.accepted, ...accepted])],
    warnings,
    remedy,
  };
}

function leftOutOfClients(clients: Clients, tally: Readonly<Tally> | undefined): readonly LeftOut[] {
  const ofJudge = ({
    judged,
    unchecked = 'no request was answered',
    undecided,
    whyUndecided,
  }: Tally): readonly LeftOut[] => {
    if (undecided > 0)
      return [skippedCheck(clients.checks, `${undecided} histories were not decided: ${whyUndecided}`)];
    return judged === 0 ? [skippedCheck(clients.checks, `${unchecked} within the bound`)] : [];
  };
  // With `converged`, the final reads have a check of their own. Without it, they are only further requests.
  const finalReads = clients.converged === undefined ? beyondBound : skippedCheck;
  return [
    ...(tally === undefined ? [] : ofJudge(tally)),
    ...((clients.finalReads ?? clients.converged) === undefined ? [] : [finalReads('final reads')]),
    ...(tally !== undefined && clients.mayAskAgain === true ? [beyondBound('repeated requests')] : []),
  ];
}

function remedyOf(tally: Readonly<Tally> | undefined): string {
  if (tally === undefined) return 'give the system an `always` property, a `workload` or `clients.judge`';
  return tally.undecided > 0
    ? 'let the judge pass a history whose operations have no answers yet'
    : 'raise --requests, --timeouts or --messages, or draw other requests with --seed';
}
