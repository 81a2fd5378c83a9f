/** Faults as plain sentences. */

import type { Fault, StepTrigger } from '../scenario/fault.js';
import { kindOf } from '../scenario/fault-kinds.js';
import { ordinal } from '../scenario/fault-phrases.js';
import { readFault } from '../scenario/stored-faults.js';

/** A fault in one sentence: which nodes it affects, how, for how long, and the step that it waits for. */
export function describeFault(fault: Fault): string {
  return formatFault(readFault(fault));
}

/** @param hitNode the node to which the fault's target resolved. */
export function formatFault(fault: Fault, hitNode?: number): string {
  const { words, window } = kindOf(fault);
  const length =
    'untilMs' in fault && window !== 'acts once'
      ? `${window === 'is down' ? ' and is down' : ','} for ${fault.untilMs - fault.atMs} ms`
      : '';
  const step = fault.atStep === undefined ? '' : `, ${describeTrigger(fault.atStep)}`;
  return `${words(fault, whoOf(fault, hitNode))}${length}${step}`;
}

/**
 * The sentence for the end of a fault. Undefined for a fault that acts only once, and for one that ends with the node's restart,
 * which has its own row.
 */
export function describeFaultEnd(fault: Fault, hitNode?: number): string | undefined {
  const { words, window } = kindOf(fault);
  return 'untilMs' in fault && window === undefined
    ? `no longer: ${words(fault, whoOf(fault, hitNode))}`
    : undefined;
}

function describeTrigger({ node, kind, nth }: StepTrigger): string {
  const step = kind.replace(/^sets child to (?=starts|works|gets)/, 'has a child that ');
  return `when node ${node} ${step}${nth === 1 ? '' : ` for the ${ordinal(nth)} time`}`;
}

/**
 * Plain wording for the steps of a simulated host that can trigger a fault. A trigger names such a step by the field that it sets
 * in the host's state.
 */
const HOST_STEPS: Readonly<Record<string, string>> = {
  'sets file to create': 'creates a file',
  'sets file to write': 'writes to a file',
  'sets file to truncate': 'truncates a file',
  'sets file to rename': 'renames a file',
  'sets file to remove': 'removes a file',
  'sets file to attributes': 'changes the attributes of a file',
  'sets status to syncing': 'waits for a sync',
  'sets status to running': 'begins or continues to run',
  'sets status to ended': 'ends its process',
  'sets child to idle': 'has only idle children',
};

/** Rewords a text about faults or conditions for programs: hosts have names, and a crash is a power cut. */
export function withNames(text: string, names: readonly string[] | undefined): string {
  if (names === undefined) return text;
  const nameOf = (node: string): string => names[Number(node) - 1] ?? node;
  return text
    .replace(/\b(node \d+|nodes \d+(, \d+)*|\d+–\d+)\b/g, (nodes) =>
      nodes.replace(/^nodes? /, '').replace(/\d+/g, nameOf),
    )
    .replace(/ sets fact to /g, ' notes ')
    .replace(/\bsets \w+ to \w+/g, (step) => HOST_STEPS[step] ?? step)
    .replace(/ crashes\b/g, ' loses power')
    .replace(/ crash\b/g, ' lose power')
    .replace(/ nodes\b/g, ' hosts');
}

function whoOf(fault: Fault, hitNode: number | undefined): string {
  if (!('target' in fault)) return 'node' in fault ? `node ${fault.node}` : '';
  if ('node' in fault.target) return `node ${fault.target.node}`;
  const leader = `the leader of group ${fault.target.leaderOf}`;
  return hitNode === undefined ? leader : `node ${hitNode} (${leader})`;
}
