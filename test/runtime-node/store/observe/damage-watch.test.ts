import { expect, it, vi } from 'vitest';

import { watchDamage } from '../../../../runtime-node/store/observe/damage-watch.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { startReadyNode } from '../../../core/node/support.js';

it('a shrinking list of damage is one error, and the machine hears of a damaged manifest until it is repaired', async () => {
  const { state } = startReadyNode();
  let damagedFiles = ['CURRENT', 'MANIFEST-000002'];
  const scrubber = {
    status: () => ({ damagedFiles, damagedRecords: 0, repaired: 0, checkedBytes: 0, passes: 0 }),
    heal: async () => [],
    pass: async () => undefined,
    close: async () => undefined,
  };
  const log = { ...SILENT_LOG, error: vi.fn(), info: vi.fn() };
  const request = vi.fn().mockImplementation(async () => (damagedFiles = []));

  const watch = watchDamage(scrubber, 0, { state: () => state, request }, log);
  damagedFiles = ['MANIFEST-000002'];
  await vi.waitUntil(() => log.info.mock.calls.length > 0, 60_000).finally(() => watch.stop());

  expect(log.error).toHaveBeenCalledOnce();
  expect(request.mock.calls).toEqual(
    [true, false].map((isDamaged) => [{ admin: { type: 'ReportDatabase', isDamaged } }]),
  );
});
