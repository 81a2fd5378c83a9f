/** Erases a key by the steps of `core/partition/dead/erase.ts`. */

import { setTimeout as sleep } from 'node:timers/promises';

import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { NO_ENTRY } from '../../../core/partition/dead/erase.js';
import { answerOf, refusedAnswer, type EraseAnswer } from '../../protocol/retention-answers.js';
import { otherCopies } from './copies.js';
import { ask, type RetentionNode } from './node.js';
import { failure } from './policies.js';

const TIMEOUT_MS = 8_000;
const PAUSE_MS = 50;

export async function eraseKey(node: RetentionNode, key: string): Promise<EraseAnswer> {
  const deadline = performance.now() + TIMEOUT_MS;
  const name = JSON.stringify(key);
  for (let hasDeleted = false; ;) {
    // Read first, so that the revision is never that of a value that is written after the erasure.
    const last = await ask(node, { type: 'Exists', key, tombstone: true });
    const isRead = last.code === KeyValueCode.exists || last.code === KeyValueCode.doesNotExist;
    const answer = isRead ? await ask(node, { type: 'Delete', key, erases: true }) : last;
    const { code } = answer;
    hasDeleted ||= code === KeyValueCode.deleted;
    if (code === KeyValueCode.doesNotExist) {
      const { revision } = last as KeyValueOutcome;
      const result =
        answer.reason === NO_ENTRY && !hasDeleted
          ? answerOf(
              'Unchanged',
              `there is no such key: ${name} was never written, or retention has removed it`,
            )
          : answerOf('Done', `${name} and its history are erased`);
      return {
        ...result,
        revision,
        copies: [...(await ephemeralCopy(node, key)), ...(await otherCopies(node))],
      };
    }
    if (isRead && code === KeyValueCode.errored) {
      const remedy =
        'release it (`wavetank hold floor` shows the earliest held time), or erase the key when it has ended';
      return refusedAnswer('Held', `a snapshot hold protects the history of ${name}: ${remedy}`);
    }
    if (code === KeyValueCode.invalidInput) return failure(node, answer, 'Unknown');
    if (performance.now() > deadline)
      return answerOf(
        'Unknown',
        `${name} is not erased yet: ${answer.reason ?? 'it is locked, or is written again and again'}`,
      );
    if (code !== KeyValueCode.deleted) await sleep(PAUSE_MS);
  }
}

async function ephemeralCopy(node: RetentionNode, key: string): Promise<readonly string[]> {
  const { code } = await ask(node, { type: 'Exists', key, ephemeral: true });
  return code === KeyValueCode.exists
    ? ['the ephemeral key of the same name: delete it with --ephemeral']
    : [];
}

/** A node without a replica of the key's partition never applies the erasure, but may have the values for its watches. */
export async function eraseFromWatches(
  node: RetentionNode,
  key: string,
  revision: number,
): Promise<EraseAnswer> {
  node.watches.erase(key, revision);
  return {
    ...answerOf('Done', 'the watch history of this node has no values of the key'),
    copies: await otherCopies(node),
  };
}
