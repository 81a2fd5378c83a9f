/**
 * What a quorum is, as the rules count it: on their own, without the core's arithmetic, which they judge.
 */

import type { NodeId } from '../../../../core/machine/units.js';
import type { Configuration } from '../../../../core/raft/configuration.js';

/** Whether those who hold something are more than half of each half of the configuration. */
export function isQuorum({ voters, outgoing }: Configuration, holds: (node: NodeId) => boolean): boolean {
  return isMajority(voters, holds) && (outgoing.length === 0 || isMajority(outgoing, holds));
}

function isMajority(half: readonly NodeId[], holds: (node: NodeId) => boolean): boolean {
  let count = 0;
  for (const node of half) if (holds(node)) count += 1;
  return 2 * count > half.length;
}

/** The highest number that a quorum reaches, each with its own; -1 when not even the lowest is. */
export function quorumNumber(config: Configuration, numberOf: (node: NodeId) => number): number {
  const { voters, outgoing } = config;
  const numbers = voters.map(numberOf);
  const others = outgoing.map(numberOf);
  let highest = -1;
  for (const number of others.length === 0 ? numbers : [...numbers, ...others]) {
    if (number > highest && mostReach(numbers, number) && (others.length === 0 || mostReach(others, number)))
      highest = number;
  }
  return highest;
}

function mostReach(numbers: readonly number[], least: number): boolean {
  let count = 0;
  for (const number of numbers) if (number >= least) count += 1;
  return 2 * count > numbers.length;
}
