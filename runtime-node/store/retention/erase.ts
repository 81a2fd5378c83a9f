/** Erases a key by the steps of `core/partition/dead/erase.ts`. */

import { setTimeout as sleep } from 'node:timers/promises';

import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import type { ChangeAnswer } from '../../protocol/member-answers.js';
import { answerOf, refusedAnswer } from '../../protocol/retention-answers.js';
import { ask, type RetentionNode } from './node.js';
import { failure } from './policies.js';

const TIMEOUT_MS = 8_000;
const PAUSE_MS = 50;

export async function eraseKey(node: RetentionNode, key: string): Promise<ChangeAnswer> {
  const deadline = performance.now() + TIMEOUT_MS;
  const name = JSON.stringify(key);
  for (;;) {
    const answer = await ask(node, { type: 'Delete', key, erases: true });
    const { code } = answer;
    if (code === KeyValueCode.doesNotExist) return answerOf('Done', `${name} and its history are erased`);
    if (code === KeyValueCode.errored) {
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
