/** `--threads` of `serve` and `up`. */

import { Option, type Command } from 'commander';

import { MAX_THREADS } from '../../../core/messages/thread-post.js';
import { BALANCINGS, defaultThreads, machineSize, type Balancing } from '../../store/threads/options.js';
import { wholeNumber } from '../shared/arguments.js';
import { refuseArguments } from '../shared/refuse.js';

export interface ThreadFlags {
  readonly threads?: number;
  readonly threadBalancing?: Balancing;
}

/** @param byDefault in words. */
export function threadsOption(byDefault: string): Option {
  return new Option(
    '--threads <number>',
    `spread a node's partitions over so many threads (default: ${byDefault})`,
  ).argParser(wholeNumber('--threads', 1));
}

export function threadBalancingOption(): Option {
  return new Option(
    '--thread-balancing <rule>',
    'move partitions between threads by load, always to the workers, or at random for tests (default: load)',
  ).choices(BALANCINGS);
}

export interface ThreadedNode {
  /** What `--system` and `--record` gave. Each limits the node to one thread. */
  readonly service: object | undefined;
  readonly record: object | undefined;
  readonly memoryBytes?: number | undefined;
  /** How many nodes share the machine. */
  readonly nodes?: number;
}

export function threadCountOf({ threads }: ThreadFlags, node: ThreadedNode, command: Command): number {
  const { service, record, memoryBytes, nodes } = node;
  const needsOne = service === undefined ? record && '--record' : '--system';
  if (threads === undefined)
    return needsOne === undefined ? defaultThreads(machineSize(memoryBytes), nodes) : 1;
  if (threads > MAX_THREADS)
    refuseArguments(
      command,
      `--threads is ${threads}, but a node has at most ${MAX_THREADS}. For example --threads 8.`,
    );
  if (threads > 1 && needsOne !== undefined)
    refuseArguments(
      command,
      `a node with ${needsOne} has one thread, but --threads is ${threads}: leave out one of them.`,
    );
  return threads;
}
