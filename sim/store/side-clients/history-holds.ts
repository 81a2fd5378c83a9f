/** Acquires, renews, lists and releases history holds. As a server does, it plans the writes from one node's meta partition. */

import { radixGet } from '../../../core/collections/radix-array.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { META_GROUP } from '../../../core/placement/roster.js';
import { planHolds, type HistoryHoldRequest } from '../../../core/watches/hold-plan.js';
import { historyHoldsIn } from '../../../core/watches/hold-records.js';
import { PropertyBroken } from '../../world/state.js';
import { perform, type SideClient } from './round.js';

const LIMITS = { historyHoldMaxLeaseMs: 3_000, historyHoldMaxPerHolder: 2, historyHoldMaxTotal: 3 };

export const historyHolds: SideClient = {
  workers: 2,
  requests: 12,
  pauses: 2,
  *round({ settings, states, below, oneOf, reach }) {
    const metas = states().flatMap(({ groups }) => radixGet(groups, META_GROUP)?.partition ?? []);
    if (metas.length === 0) return;
    const meta = oneOf(metas);
    const live = historyHoldsIn(meta);
    if (live.length > LIMITS.historyHoldMaxTotal)
      throw new PropertyBroken('configured bounds are kept', `there are ${live.length} history holds`);
    const ids = live.slice(below(2)).map(({ id }) => id);
    const holder = oneOf(['ada', 'bob']);
    const terms = { timestamp: meta.lastModified, leaseMs: oneOf([300, 3_000, 3_001]) };
    const acquire = {
      type: 'Acquire',
      holder,
      partitions: [1 + below(settings.partitions)],
      ...terms,
    } as const;
    const request = oneOf<HistoryHoldRequest>([
      acquire,
      acquire,
      { type: 'Renew', ids, ...terms },
      { type: 'Release', ids },
      { type: 'List', holder },
    ]);
    for (const { operation } of planHolds(meta, request, settings.partitions, LIMITS).writes)
      if ((yield* perform(operation, true))?.code === KeyValueCode.set) reach('a history hold was written');
  },
};
