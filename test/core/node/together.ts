/** Calls that reach a node of a `Driver` in one turn, and what they leave in the logs. */

import type { NodeRequest, Operation } from '../../../core/index.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import type { TransactionAnswer } from '../../../core/transactions/calls.js';
import type { Driver } from './driver.js';
import { commandsAfter, operationsOf } from './operations.js';
import { groupOf, type InFlight } from './support.js';

/** The key with this number among those of a partition. */
export function keyOf(group: number, number = 0): string {
  for (let [i, left] = [0, number]; ; i += 1)
    if (partitionOfKey(`k${i}`, 4) === group && left-- === 0) return `k${i}`;
}

export function script(source: string): NodeRequest {
  return {
    transaction: { type: 'RunScript', script: utf8Bytes(source), parameters: [], priority: 'normal' },
  };
}

export const setAll = (text: string, ...keys: string[]) =>
  script(keys.map((key) => `set "${key}" "${text}"`).join(' '));

let token = 2_000_000;

/** Returns a function that gives the answers so far. */
export function askTogether({ cluster }: Driver, node: number, requests: readonly NodeRequest[]) {
  const events = requests.map(
    (request) => ({ type: 'RequestReceived', token: (token += 1), request }) as const,
  );
  cluster.turn(node, ...events);
  return (): (TransactionAnswer | undefined)[] =>
    events.map((event) => cluster.node(node).said.get(event.token));
}

export const codesOf = (answers: () => (TransactionAnswer | undefined)[]) =>
  answers().map((one) => one?.code);

export function operationsIn({ cluster }: Driver, group: number): readonly Operation[] {
  return commandsAfter(cluster.leader(group), 0, group).flatMap(operationsOf);
}

/** The number of members of each `Prepare` in the log. */
export function sizesIn(driver: Driver, group: number): readonly number[] {
  return operationsIn(driver, group).flatMap((one) =>
    one.type === 'Prepare' ? (one.members?.length ?? 1) : [],
  );
}

export function transactionsIn({ cluster }: Driver, group: number) {
  return groupOf(cluster.leader(group).state, group).partition.transactions;
}

/** Loses the entries of one partition on their way to its followers, so that it commits nothing. */
export const withoutAppendsOf =
  (group: number) =>
  ({ message }: InFlight): boolean =>
    !(message.type === 'Group' && message.group === group && message.message.type === 'Append');
