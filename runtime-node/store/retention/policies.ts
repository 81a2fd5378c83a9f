/** Reads and changes the retention policies: one key of the meta partition, written by compare-and-set. */

import { defaultPolicy } from '../../../core/actors/policies.js';
import { revision } from '../../../core/machine/units.js';
import type { ClientAnswer } from '../../../core/operations/command.js';
import { RETENTION_POLICIES_KEY as key } from '../../../core/operations/hold-command.js';
import { KeyValueCode, SetFlag, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import {
  decodePolicies,
  encodePolicies,
  MAX_POLICIES,
  type RetentionPolicy,
} from '../../../core/partition/mvcc/policies.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { withDefaultTuning } from '../../../core/settings/options.js';
import type { ChangeAnswer } from '../../adapter/support/member-answers.js';
import {
  answerOf,
  describePrefix,
  refusedAnswer,
  type PoliciesAnswer,
} from '../protocol/retention-answers.js';
import { ask, type RetentionNode } from './node.js';

const MAX_ATTEMPTS = 10;

export async function listPolicies(node: RetentionNode): Promise<PoliciesAnswer | ChangeAnswer> {
  const { options } = node;
  const { membership } = node.host.state();
  const read = options.meta ? await readPolicies(node) : { policies: [] };
  if (!('policies' in read)) return read;
  const { keepRevisions, keepMs, removeAfterMs } = defaultPolicy(withDefaultTuning(options));
  const members = membership.roster?.members.map((member) => nodeOfMember(member.node)) ?? options.voters;
  return {
    ...answerOf('Done', ''),
    policies: read.policies,
    defaults: { keepRevisions, keepMs, removeAfterMs },
    nodeId: options.node,
    nodes: members.map((nodeId) => ({ nodeId, endpoint: node.clientUrlOf(nodeId) ?? '' })),
  };
}

/** Sets the retention policy of a prefix. If `policy` is undefined, the prefix's policy is removed. */
export async function changePolicy(
  node: RetentionNode,
  prefix: string,
  policy?: RetentionPolicy,
): Promise<ChangeAnswer> {
  if (!node.options.meta)
    return refusedAnswer(
      'InvalidInput',
      'policies are kept in the meta partition, and this cluster has none',
    );
  const name = `the prefix ${describePrefix(prefix)}`;
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt += 1) {
    const read = await readPolicies(node);
    if (!('policies' in read)) return read;
    const others = read.policies.filter((one) => one.prefix !== prefix);
    if (policy !== undefined && others.length >= MAX_POLICIES)
      return refusedAnswer(
        'LimitReached',
        `at most ${MAX_POLICIES} policies are allowed: remove one, or use a shorter prefix for several`,
      );
    const value = encodePolicies(policy === undefined ? others : [...others, policy]);
    if (Buffer.compare(value, encodePolicies(read.policies)) === 0)
      return answerOf('Unchanged', `${name} has ${policy === undefined ? 'no' : 'this'} policy`);
    const condition = read.revision === undefined ? SetFlag.ifNotExists : SetFlag.ifEqualToRevision;
    const written = await ask(node, {
      type: 'Set',
      key,
      value,
      flags: condition,
      compareRevision: revision(read.revision ?? 0),
      compareValue: null,
    });
    if (written.code === KeyValueCode.set)
      return answerOf('Done', `the policy of ${name} is ${policy === undefined ? 'removed' : 'set'}`);
    if (written.code !== KeyValueCode.notSet) return failure(written, 'Unknown');
  }
  return answerOf('Unavailable', 'others change the policies at the same time: try again');
}

async function readPolicies(
  node: RetentionNode,
): Promise<{ readonly policies: readonly RetentionPolicy[]; readonly revision?: number } | ChangeAnswer> {
  const answer = (await ask(node, { type: 'Get', key })) as ClientAnswer & KeyValueOutcome;
  if (answer.code === KeyValueCode.doesNotExist) return { policies: [] };
  if (answer.code !== KeyValueCode.got || answer.value === null) return failure(answer, 'Unavailable');
  return { policies: decodePolicies(answer.value), revision: answer.revision };
}

/** The answer for an operation that was refused, or got no result. */
export function failure(
  { code, reason = 'the partition did not answer' }: ClientAnswer,
  otherwise: 'Unavailable' | 'Unknown',
): ChangeAnswer {
  if (code !== KeyValueCode.invalidInput) return answerOf(otherwise, reason);
  return refusedAnswer('InvalidInput', reason);
}
