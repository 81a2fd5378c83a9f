/**
 * `describeShrunk`, which is kept for compatibility. It describes only a scenario, and not its run. The command line prints the
 * report of `story/report.ts` instead.
 */

import type { Scenario } from '../scenario/scenario.js';
import { OF_NODES, ofHosts } from '../scenario/wording.js';
import { describeConditions, describeDecision } from '../story/conditions.js';
import { formatFault } from '../story/fault-words.js';
import { namesOf } from './cluster.js';
import type { Shrunk } from './shrink.js';
import { describeSize } from './size.js';

/** Describes a shrunk failure: the nodes and clients, the faults with their times, and the broken property. */
export function describeShrunk<S>(
  { scenario, failure, before, size, runs, unfinished }: Shrunk<S>,
  names?: readonly string[],
): string {
  const { nodes, spares = 0, faults, calm, network } = scenario;
  const decisions = network.decisions?.list ?? [];
  const say = names === undefined ? OF_NODES : ofHosts(names);
  const rows = [
    `from       ${describeSize(before, names === undefined)}`,
    `to         ${describeSize(size, names === undefined)}`,
    `after      ${runs} runs${unfinished ? ', which were all that it was given' : ''}`,
    ...describeConditions(scenario, say),
    '',
    names !== undefined
      ? `The hosts are ${names.join(', ')}.`
      : `${nodes} ${nodes === 1 ? 'node' : 'nodes'}${spares === 0 ? '' : ` and ${spares} spares`}, ${describeAsking(scenario)}.`,
    ...faults
      .slice(0, SHOWN)
      .map(
        (fault) =>
          `  ${at(fault.atMs)} ${fault.atStep === undefined ? '' : 'or later: '}${formatFault(fault, say)}`,
      ),
    ...(faults.length > SHOWN ? [`  … and ${faults.length - SHOWN} more faults`] : []),
    ...(faults.length === 0 && scenario.schedule === undefined && calm.heal !== 'quorum'
      ? ['  There is no fault.']
      : []),
    ...(scenario.interventions ?? [])
      .slice(0, SHOWN)
      .map(({ atUs, type, ...rest }) => `  ${at(Math.floor(atUs / 1_000))} ${type} ${JSON.stringify(rest)}`),
    ...(scenario.schedule === undefined
      ? []
      : [`  It follows a schedule of ${scenario.schedule.steps.length} steps.`]),
    `  ${at(calm.atMs)} calm`,
    ...(decisions.length === 0 ? [] : ['Messages with a fate of their own:']),
    ...decisions.slice(0, SHOWN).map((decision) => `  ${describeDecision(decision, say)}`),
    ...(decisions.length > SHOWN ? [`  … and ${decisions.length - SHOWN} more`] : []),
  ];
  return [
    ...rows,
    '',
    `broken     ${failure.property}, at ${Math.ceil(failure.atUs / 1_000)} ms`,
    failure.detail,
  ].join('\n');
}

const SHOWN = 20;

function at(ms: number): string {
  return `${String(ms).padStart(7)} ms `;
}

function describeAsking({ workload, interventions = [] }: Scenario): string {
  const skipped = new Set(workload.skip);
  const asked = namesOf(workload).filter((name) => !skipped.has(name));
  if (asked.length === 0)
    return interventions.length > 0 ? 'with interventions' : 'and nobody asks for anything';
  const shown = asked.slice(0, SHOWN).join(', ');
  return `asked for the operations ${shown}${asked.length > SHOWN ? ', …' : ''} (client:number)`;
}
