import { expect, it, vi } from 'vitest';
import type { EffectAttempt } from '../../../../core/actors/entities/courier-state.js';
import { KeyValueCode, type ClientAnswer } from '../../../../core/index.js';
import { refusal } from '../../../../core/operations/operation.js';
import { createReports } from '../../../../runtime-node/store/effects/reports.js';
import { until } from '../../adapter/support/lone-server.js';

const ATTEMPT = { key: 'order', id: '1', effect: 'pay', input: new Uint8Array(0) } as EffectAttempt;
const RESULT = new Uint8Array(10_000);

function refusing(times: number) {
  return vi.fn(async (): Promise<ClientAnswer> =>
    refusal((times -= 1) < 0 ? KeyValueCode.set : KeyValueCode.mustRetry),
  );
}

it.each([
  ['a result', RESULT, 3],
  ['a final failure', { reason: 'declined', isFinal: true }, 3],
  ['a result that cannot be stored', { reason: 'a function', isUnstorable: true }, 3],
  ['no other failure', { reason: 'status 500' }, 1],
])('%s is reported again until it is taken', async (_, outcome, times) => {
  const [request, onLost] = [refusing(2), vi.fn()];
  const reports = createReports(request, onLost);

  reports.send('a', ATTEMPT, outcome);
  await until(() => !reports.has('a'));

  expect([request.mock.calls.length, onLost.mock.calls.length]).toEqual([times, 0]);
});

it('a result is given up after a time', async () => {
  const onLost = vi.fn();
  const reports = createReports(refusing(Infinity), onLost, { forMs: 30, maxBytes: Infinity });

  reports.send('a', ATTEMPT, RESULT);
  await until(() => reports.count() === 0);

  expect(onLost).toHaveBeenCalledOnce();
});

it('the results that wait take a bounded memory', async () => {
  const onLost = vi.fn();
  const reports = createReports(refusing(3), onLost, { forMs: Infinity, maxBytes: 25_000 });

  for (const key of ['a', 'b', 'c']) reports.send(key, ATTEMPT, RESULT);
  await until(() => reports.count() === 0);

  expect(onLost).toHaveBeenCalledOnce();
});
