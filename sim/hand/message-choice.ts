/** Turns a test's choice of messages into a condition. */

import { problemWithOptions } from '../../core/machine/known-options.js';
import { closestName, distance, suggest } from '../../core/machine/spelling.js';
import { isRecord, mustBe } from '../../core/machine/value-checks.js';
import { nodesOf, type Roles } from '../scenario/roles.js';
import type { Waiting } from '../schedule/mail.js';
import { inWords } from '../world/authored.js';
import type { MessageChoice, NodeChoice, NodeName, SeenMessage } from './driver-types.js';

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
    given === undefined ? undefined : [given].flat().flatMap((one) => nodesNamed(one, size, roles));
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

export function requireNode(node: NodeName, size: number, roles: Roles = []): number {
  const [first, ...others] = nodesNamed(node, size, roles);
  if (others.length === 0) return first as number;
  throw new TypeError(`the role "${node}" has several nodes. Give one of ${[first, ...others].join(', ')}`);
}

function nodesNamed(given: NodeName, size: number, roles: Roles): readonly number[] {
  if (typeof given !== 'string') {
    if (Number.isInteger(given) && given >= 1 && given <= size) return [given];
    throw new TypeError(`there is no node ${inWords(given)}. The nodes are numbered from 1 to ${size}`);
  }
  const role = roles.find(({ name }) => name === given);
  if (role !== undefined) return nodesOf(role, size);
  const names = roles.map(({ name }) => name);
  throw new TypeError(
    `"${given}" is no role. ${names.length === 0 ? 'Give the number of a node.' : suggest(given, names)}`,
  );
}

/** A choice that names such a type has silently matched nothing. A longer name, such as `Voted` for `Vote`, may be another type. */
export function misspeltType(named: Iterable<string>, sent: readonly string[]): string | undefined {
  for (const type of named) {
    const meant = sent.includes(type) ? undefined : closestName(type, sent);
    if (meant !== undefined && meant.length === type.length && distance(type, meant) <= 2)
      return `no message of the test has the type "${type}". Did you mean "${meant}"?`;
  }
  return undefined;
}
