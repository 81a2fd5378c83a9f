/** The bank: every planted bug, and the legal changes beside them. */

import { VERSION_BLOCKS } from './bugs/blocks.js';
import type { Bug } from './bugs/bug.js';
import { BACKUPS } from './bugs/backups.js';
import { CLOCKS } from './bugs/clocks.js';
import { DAMAGE_REPAIR } from './bugs/damage.js';
import { DIFFERENCES } from './bugs/differences.js';
import { DISK_SPACES } from './bugs/disk-space.js';
import { DURABILITY } from './bugs/durability.js';
import { ELECTIONS } from './bugs/elections.js';
import { PAUSES } from './bugs/pauses.js';
import { ENTITIES } from './bugs/entities.js';
import { RUN_HOSTING, RUN_MODEL, RUN_REPORTS } from './bugs/run-model.js';
import { WORKFLOWS } from './bugs/workflows.js';
import { IDENTITIES } from './bugs/identity.js';
import { JOINED_WRITES } from './bugs/joined-writes.js';
import { WHOLE_ANSWERS } from './bugs/whole-answers.js';
import { LEASE_CLOCK } from './bugs/lease-clock.js';
import { LIMITS } from './bugs/limits.js';
import { LIVENESS } from './bugs/liveness.js';
import { LOCK_CLAIMS } from './bugs/lock-claims.js';
import { MEMBERSHIP } from './bugs/membership.js';
import { NODE } from './bugs/node.js';
import { DEAD_ENTRIES } from './bugs/dead-entries.js';
import { OPERATORS } from './bugs/operators.js';
import { MEMORY } from './bugs/memory.js';
import { PACKING } from './bugs/packing.js';
import { PAGING } from './bugs/paging.js';
import { KEY_HISTORY } from './bugs/key-history.js';
import { PLACEMENT } from './bugs/placement.js';
import { RANGES } from './bugs/ranges.js';
import { QUIESCENCES } from './bugs/quiescence.js';
import { READS } from './bugs/reads.js';
import { SPECIAL_READS } from './bugs/reads-special.js';
import { RECOVERY } from './bugs/recovery.js';
import { REGRESSIONS } from './bugs/regressions.js';
import { REPLICATIONS } from './bugs/replication.js';
import { RETRIES } from './bugs/retries.js';
import { RUNTIME } from './bugs/runtime.js';
import { SEQUENCE_BUGS } from './bugs/sequences.js';
import { SERVICES } from './bugs/services.js';
import { ONE_ROUND } from './bugs/one-round.js';
import { WAITERS } from './bugs/waiters.js';
import { SHARING_OF_COMMITS } from './bugs/sharing.js';
import { EXPIRY } from './bugs/expiry.js';
import { RESTORED_COUNTERS } from './bugs/restored-counters.js';
import { SETTLING } from './bugs/settling.js';
import { SHORT_COMMITS } from './bugs/short-commits.js';
import { YIELDING } from './bugs/yielding.js';
import { SNAPSHOTS } from './bugs/snapshots.js';
import { STATE_MACHINE } from './bugs/state-machine.js';
import { THREADS } from './bugs/threads.js';
import { TRANSACTION_BUGS } from './bugs/transactions.js';
import { TURNS } from './bugs/turns.js';
import { UPGRADES } from './bugs/upgrades.js';
import { VALUES } from './bugs/values.js';
import { WAL } from './bugs/wal.js';
import { WATCHES } from './bugs/watches.js';

export type { Bug } from './bugs/bug.js';
export { FALSE_ALARMS } from './bugs/false-alarms.js';
export { LEGAL } from './bugs/legal.js';

export const BUGS: readonly Bug[] = [
  ...ELECTIONS,
  ...PAUSES,
  ...REPLICATIONS,
  ...READS,
  ...SPECIAL_READS,
  ...DURABILITY,
  ...WAL,
  ...DAMAGE_REPAIR,
  ...DIFFERENCES,
  ...RECOVERY,
  ...SNAPSHOTS,
  ...STATE_MACHINE,
  ...JOINED_WRITES,
  ...WHOLE_ANSWERS,
  ...RETRIES,
  ...CLOCKS,
  ...NODE,
  ...LIMITS,
  ...DISK_SPACES,
  ...MEMBERSHIP,
  ...IDENTITIES,
  ...LIVENESS,
  ...QUIESCENCES,
  ...SERVICES,
  ...LOCK_CLAIMS,
  ...LEASE_CLOCK,
  ...SEQUENCE_BUGS,
  ...KEY_HISTORY,
  ...VERSION_BLOCKS,
  ...ENTITIES,
  ...WORKFLOWS,
  ...OPERATORS,
  ...RUN_MODEL,
  ...RUN_HOSTING,
  ...RUN_REPORTS,
  ...VALUES,
  ...PAGING,
  ...PACKING,
  ...MEMORY,
  ...DEAD_ENTRIES,
  ...WATCHES,
  ...BACKUPS,
  ...RESTORED_COUNTERS,
  ...TRANSACTION_BUGS,
  ...SHORT_COMMITS,
  ...ONE_ROUND,
  ...SHARING_OF_COMMITS,
  ...WAITERS,
  ...SETTLING,
  ...EXPIRY,
  ...YIELDING,
  ...TURNS,
  ...RANGES,
  ...PLACEMENT,
  ...THREADS,
  ...UPGRADES,
  ...REGRESSIONS,
  ...RUNTIME,
];
