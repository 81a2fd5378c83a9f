/**
 * Keeps the pages of waiting work within `pinnedPageBytes`. A scan loads its pages in many rounds, and needs them all at once. Other
 * work needs few rounds.
 */

import { EMPTY_LIST } from '../../collections/list.js';
import { answer, tryAgain } from '../answer.js';
import type { Turn } from '../turn.js';
import { changePaging, type Consensus } from './state.js';

/** All scans that have begun must begin again later, but for the oldest. */
export function putOffLaterScans(turn: Turn, own: Consensus): void {
  const scans = own.open.flatMap((opened) =>
    (opened.paging?.waits ?? EMPTY_LIST).flatMap(({ work, since }) =>
      since !== undefined && work.type !== 'Search' && work.execution.operation.type === 'Scan'
        ? [{ opened, work, since }]
        : [],
    ),
  );
  const reason = `the scans on this node have used up their ${turn.limits.pinnedPageBytes} bytes of memory for keys from the disk`;
  for (const { opened, work } of scans.sort((a, b) => a.since - b.since).slice(1)) {
    changePaging(opened, {
      waits: (opened.paging?.waits ?? EMPTY_LIST).filter((wait) => wait.work !== work),
    });
    own.openReads -= 1;
    answer(turn, work.execution, tryAgain(opened, reason));
  }
}
