/** Refuses a number of nodes that the roles of a system do not give. */

import type { Command } from 'commander';
import type { AnySystem } from '../../../sim/system/system.js';
import { refuseArguments } from './refuse.js';

export function requireSize({ sizes = [], deployment }: AnySystem, nodes: number, command: Command): number {
  if (deployment?.roleOf === undefined || sizes.includes(nodes)) return nodes;
  return refuseArguments(
    command,
    `--nodes is ${nodes}, but the roles of this system give ${[...new Set(sizes)].join(' or ')} nodes.`,
  );
}
