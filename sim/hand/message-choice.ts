/** Turns a test's choice of messages into a condition. */

import { problemWithOptions } from '../../core/machine/known-options.js';
import { isRecord, mustBe } from '../../core/machine/value-checks.js';
import { nodesOf, type Roles } from '../faults/roles.js';
import { suggest } from '../scenario/shape.js';
import type { Waiting } from '../schedule/mail.js';
import { inWords } from '../world/authored.js';
import type { MessageChoice, NodeChoice, SeenMessage } from './driver-types.js';

const eachIs = (given: unknown, ...types: readonly string[]): boolean =>
  [given].flat().every((one) => types.includes(typeof one));
const NODES = mustBe('a node, the name of a role, or a list of them', (given) =>
  eachIs(given, 'number', 'string'),
);
const FIELDS = {
  from: NODES,
  to: NODES,
  type: mustBe('a type of message, or a list of them', (given) => eachIs(given, 'string')),
};

export function seenOf({ from, to, type, sent }: Waiting): SeenMessage<unknown> {
  return { from, to, type, message: sent.message };
}

/** @throws TypeError for a choice that can match nothing. */
export function conditionOf(
  choice: MessageChoice<unknown>,
  size: number,
  roles: Roles = [],
): (waiting: Waiting) => boolean {
  if (typeof choice === 'function') return (waiting) => choice(seenOf(waiting));
  const problem = isRecord(choice)
    ? problemWithOptions(choice, FIELDS)
    : `it must be a function, or an object such as { from: 1, to: 2, type: 'Vote' }`;
  if (problem !== undefined)
    throw new TypeError(`the choice of messages ${inWords(choice)} is wrong: ${problem}`);
  const nodesIn = (given: NodeChoice | undefined): readonly number[] | undefined =>
    given === undefined
      ? undefined
      : [given].flat().flatMap((one) => {
          if (typeof one === 'number') return requireNode(one, size);
          const role = roles.find(({ name }) => name === one);
          if (role !== undefined) return nodesOf(role, size);
          const names = roles.map(({ name }) => name);
          throw new TypeError(
            `"${one}" is no role. ${names.length === 0 ? 'Give the number of a node.' : suggest(one, names)}`,
          );
        });
  const { from, to, type } = choice as Exclude<MessageChoice<unknown>, (seen: never) => boolean>;
  const [senders, receivers, types] = [
    nodesIn(from),
    nodesIn(to),
    type === undefined ? undefined : [type].flat(),
  ];
  return (waiting) =>
    senders?.includes(waiting.from) !== false &&
    receivers?.includes(waiting.to) !== false &&
    types?.includes(waiting.type) !== false;
}

export function requireNode(node: number, size: number): number {
  if (Number.isInteger(node) && node >= 1 && node <= size) return node;
  throw new TypeError(`there is no node ${inWords(node)}. The nodes are numbered from 1 to ${size}`);
}
