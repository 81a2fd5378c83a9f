import { describe, expect, it } from 'vitest';
import { KeyValueCode } from '../../../../core/operations/command.js';
import { get, set, textOf } from '../support.js';
import { startThreaded } from './threaded-cluster.js';

describe('a direct request', () => {
  it('is answered by its worker, wherever the group is', () => {
    const t = startThreaded(1);

    t.direct(1, 1, set('k', 'on the main thread'));
    t.move(1, 1);
    t.direct(1, 2, get('k'));

    expect(t.worker(1).answers.get(1)?.code).toBe(KeyValueCode.set);
    expect(textOf(t.worker(1).answers.get(2))).toBe('on the main thread');
    expect(t.c.cluster.node(1).answers.size).toBe(0);
  });

  /** Two writes that the worker has proposed and cannot commit, until it hands them on. */
  function overdue(maxRequests: number) {
    const t = startThreaded(2, { placementIntervalMs: 0, forwardTimeoutMs: 50, maxRequests });
    t.move(t.leader, 1);
    t.lost.between = () => true;
    for (const token of [1, 2]) {
      t.direct(t.leader, token, set('k', `write ${token}`));
      expect(t.worker(t.leader).state.threads?.directCount).toBe(1);
      t.c.until(() => t.worker(t.leader).state.threads?.directCount === 0);
    }
    return t;
  }

  it('is continued by the main thread under the same id, so it takes effect once', () => {
    const t = overdue(100);
    expect(t.c.cluster.node(t.leader).state.requestCount).toBe(2);

    t.lost.between = () => false;
    t.c.until(() => t.worker(t.leader).answers.size === 2);

    expect([1, 2].map((token) => t.worker(t.leader).answers.get(token))).toMatchObject([
      { revision: 0 },
      { revision: 1 },
    ]);
    expect(t.c.call(t.leader, get('k'))).toMatchObject({ revision: 1 });
  });

  it('for which the gateway has no capacity gets an unknown outcome', () => {
    const t = overdue(1);

    expect([...t.worker(t.leader).answers]).toMatchObject([
      [
        2,
        {
          code: KeyValueCode.mustRetry,
          reason: expect.stringMatching(/maxRequests.*is not known/) as string,
        },
      ],
    ]);
  });
});
