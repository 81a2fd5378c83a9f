import { expect, it } from 'vitest';
import { KeyValueCode } from '../../../../core/operations/key-value-command.js';
import { LockCode } from '../../../../core/operations/lock-command.js';
import { SequenceCode } from '../../../../core/operations/sequence-command.js';
import { SessionCode } from '../../../../core/transactions/calls.js';
import { failureOf, type CodeInFamily } from '../../../../runtime-node/store/observe/request-outcomes.js';

const inSession = (code: number): CodeInFamily => ({
  family: 'session',
  code: SessionCode.operated,
  outcome: { code },
});

it.each<[CodeInFamily | undefined, string | undefined]>([
  [{ code: KeyValueCode.doesNotExist }, undefined],
  [{ family: 'lock', code: LockCode.busy }, undefined],
  [inSession(KeyValueCode.set), undefined],
  [{ code: KeyValueCode.mustRetry }, 'mustRetry'],
  [{ family: 'page', code: KeyValueCode.mustRetry }, 'mustRetry'],
  [{ family: 'sequence', code: SequenceCode.mustRetry }, 'mustRetry'],
  [{ family: 'session', code: SessionCode.aborted }, 'aborted'],
  [inSession(KeyValueCode.invalidInput), 'invalidInput'],
  [undefined, 'stopped'],
])('the failure of %j is %s', (outcome, failure) => {
  expect(failureOf(outcome)).toBe(failure);
});
