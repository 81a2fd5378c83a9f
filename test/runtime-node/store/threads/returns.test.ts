import { describe, expect, it } from 'vitest';

import { groupId } from '../../../../core/index.js';
import type { NodeState } from '../../../../core/node/state.js';
import type { PostToMain, PostToWorker } from '../../../../core/node/threads/posts.js';
import { createReturns } from '../../../../runtime-node/store/threads/returns.js';

function worker() {
  const happened: string[] = [];
  const copies: (() => void)[] = [];
  const returns = createReturns({
    channel: {
      send: (message) => void happened.push(`says ${message.type}`),
      copyAhead() {
        happened.push('copies');
        return new Promise((resolve) =>
          copies.push(() => resolve({ release: () => void happened.push('releases') })),
        );
      },
    },
    state: () => ({}) as NodeState,
    deliver: ({ recalls, mail }) =>
      void happened.push(`delivers ${mail.length} messages, recalls [${recalls.join()}]`),
  });
  return {
    returns,
    happened,
    recall: (...groups: number[]) =>
      returns.received({ mail: [{}], recalls: groups } as unknown as PostToWorker),
    giveBack: () => returns.sent({ parcels: [{}] } as unknown as PostToMain),
    async endCopy() {
      copies.shift()?.();
      await Promise.resolve();
    },
  };
}

describe('a worker that gives a group back', () => {
  it('says when it has copied it, and then lets the recall through at once', async () => {
    const { returns, happened, recall, giveBack, endCopy } = worker();

    returns.copy(groupId(3));
    await endCopy();
    recall(3);
    giveBack();

    expect(happened).toEqual([
      'copies',
      'says Copied',
      'delivers 1 messages, recalls []',
      'delivers 0 messages, recalls [3]',
      'releases',
    ]);
  });

  it('holds back recalls without a copy, but not the rest of their post, and copies one group at a time', async () => {
    const { happened, recall, giveBack, endCopy } = worker();

    recall(3, 4);
    expect(happened.splice(0)).toEqual(['delivers 1 messages, recalls []', 'copies']);
    await endCopy();
    expect(happened.splice(0)).toEqual(['delivers 0 messages, recalls [3]']);
    giveBack();
    await endCopy();

    expect(happened).toEqual(['releases', 'copies', 'delivers 0 messages, recalls [4]']);
  });

  it('copies a group once when its recall comes during the copy', async () => {
    const { returns, happened, recall, endCopy } = worker();

    returns.copy(groupId(3));
    recall(3);
    await endCopy();

    expect(happened).toEqual([
      'copies',
      'delivers 1 messages, recalls []',
      'delivers 0 messages, recalls [3]',
    ]);
  });
});
