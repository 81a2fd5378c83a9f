import { expect, it } from 'vitest';

import {
  refusedByTokens,
  TOKENS_PER_RESERVATION,
  TOKENS_PER_TERM,
  tokensToReserve,
  withTokensOf,
} from '../../../core/actors/ephemeral-tokens.js';
import { LockCode, type ClientAnswer, type Operation } from '../../../core/index.js';
import { term, wallMs } from '../../../core/machine/units.js';
import { NOTHING_REMOVED } from '../../../core/partition/dead/removed.js';
import { EMPTY_PARTITION } from '../../../core/partition/partition.js';
import { ask, pass } from './kept-apart.js';
import { call } from './operations.js';
import { restartNode, startReadyNode, type TestNode } from './support.js';

const LOCK = { resource: 'job', owner: Uint8Array.of(1) };
const ACQUIRE = { type: 'AcquireLock', ...LOCK, expiresMs: 60_000 } as const;

function answer(node: TestNode, operation: Operation): ClientAnswer | undefined {
  const token = ask(node, call(operation));
  pass(node, 0);
  return node.answers.get(token);
}

it('the tokens of an ephemeral lock grow across a restart', () => {
  const first = startReadyNode();
  expect(answer(first, { ...ACQUIRE, ephemeral: true })).toMatchObject({ fencingToken: 0 });

  const node = restartNode(first);
  pass(node, 2_000);

  expect(answer(node, { ...ACQUIRE, ephemeral: true })).toMatchObject({ fencingToken: TOKENS_PER_TERM });
});

it('in a cluster that release 0.8.0 has restored, they begin above the time', () => {
  const restored = { ...EMPTY_PARTITION, removed: { ...NOTHING_REMOVED, needsLeastToken: true as const } };

  const { removed } = withTokensOf(EMPTY_PARTITION, term(2), restored, wallMs(5_000));

  expect(removed?.leastToken).toBe(5_000_000 + TOKENS_PER_TERM);
});

it('a leader gives no token of the next term, and none that is not exact', () => {
  const refusal = (leastToken: number, firstToken: number) =>
    refusedByTokens({
      operation: ACQUIRE,
      ephemeral: { ...EMPTY_PARTITION, removed: { ...NOTHING_REMOVED, leastToken, firstToken } },
      replicated: EMPTY_PARTITION,
      term: term(1),
    });

  expect(refusal(0, TOKENS_PER_TERM - 1)).toBeUndefined();
  expect(refusal(0, TOKENS_PER_TERM)?.reason).toContain('restart');
  expect(refusal(2 ** 53, 0)?.outcome.code).toBe(LockCode.errored);
});

it('after a restore, a leader gives only reserved tokens, and the next leader begins above them', () => {
  const span = TOKENS_PER_RESERVATION;
  const replicated = (reservedTokens: number) => ({
    ...EMPTY_PARTITION,
    parameters: { startedMs: 1, reservedTokens },
  });
  const grant = (firstToken: number, reservedTokens: number) => ({
    operation: ACQUIRE,
    ephemeral: { ...EMPTY_PARTITION, removed: { ...NOTHING_REMOVED, firstToken } },
    replicated: replicated(reservedTokens),
    term: term(1),
  });

  expect(tokensToReserve(grant(span / 2 - 1, 0))).toBe(0);
  expect(tokensToReserve(grant(span / 2, 0))).toBe(span);
  expect(refusedByTokens(grant(span, 0))?.outcome.code).toBe(LockCode.mustRetry);
  expect(refusedByTokens(grant(2 * span - 1, span))).toBeUndefined();
  expect(withTokensOf(EMPTY_PARTITION, term(2), replicated(span), wallMs(0)).removed?.leastToken).toBe(
    2 * span,
  );
});
