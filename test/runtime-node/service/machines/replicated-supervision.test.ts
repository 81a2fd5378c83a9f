import { expect, it, vi } from 'vitest';
import { PROCESS_TRUST } from '../../../../runtime-node/adapter/host/supervisor.js';
import { createSupervision } from '../../../../runtime-node/service/machines/replicated-supervision.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';

const SERVED = { replica: { service: {} } };

it.each([
  ['may still get entries of release 0.5.0', { replica: {} }, 1],
  ['has committed results', SERVED, 0],
  ['has only proposed its first results', { replica: {}, lead: { newest: SERVED } }, 0],
])('after a stop, a node that %s stops at once, or first commits the refusal', (_what, state, stops) => {
  const stopFor = vi.fn();
  const others = new Set(PROCESS_TRUST.listeners);
  const cancel = createSupervision(1, SILENT_LOG).attach({
    host: { state: () => state } as never,
    transport: { connectSupervisor: () => undefined },
    handOver: () => Promise.resolve(),
    stopFor,
  });

  for (const listener of PROCESS_TRUST.listeners) if (!others.has(listener)) listener('a loop');
  cancel();

  expect(stopFor).toHaveBeenCalledTimes(stops);
});
