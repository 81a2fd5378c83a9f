/** The checks at the end of a run of the store: convergence, and the histories of all clients. */

import { isMuted } from '../../core/actors/identity/state.js';
import { nodeId } from '../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../core/messages/admin.js';
import type { Stored } from '../../core/messages/disk.js';
import type { NodeMessage } from '../../core/messages/node-message.js';
import type { NodeState } from '../../core/node/state.js';
import { checkLinearizable } from '../check/linearizability/check.js';
import { keyValueModel } from '../check/linearizability/key-value-model.js';
import { removingModel } from '../check/linearizability/removing-model.js';
import { withCounterexample, conflictRows, explainCounterexample } from '../check/linearizability/report.js';
import type { ToolContext } from '../system/run-listener.js';
import type { RunHooks } from '../system/system.js';
import type { Clients } from '../workload/clients.js';
import { writtenRecords } from '../world/disk.js';
import { failureBy, PropertyBroken } from '../world/state.js';
import type { BackupOperator } from './backups/operator.js';
import { checkBlocks } from './check/block-rules.js';
import type { Reference } from './check/reference.js';
import { checkStamps, type Stamps } from './check/stamps.js';
import { checkNothingLeft } from './check/value-rules.js';
import { checkWatches } from './check/watch-rules.js';
import { checkWriters } from './check/writer-rules.js';
import { checkClientHistory } from './client-history/check.js';
import type { DateRules } from './check/date-rules.js';
import type { ClientOperation } from './client-history/history.js';
import { keepsToDrift, wallSpreadOf } from './leases.js';
import { keyHistory, serviceHistory, type WorkInput, type WorkOutput } from './load.js';
import { hasManualTransaction, withTypedValues } from './manual.js';
import { nodeOptionsOf, reclaimsOf } from './node-options.js';
import type { RangeHooks } from './ranges/run-hooks.js';
import { checkConvergence, type NodeWorld } from './replicas.js';
import { checkServices } from './service-histories.js';
import type { KeyValueScenario } from './settings.js';
import type { ThreadedState } from './threads/machine.js';
import { finalKeys } from './transactions/final.js';
import { checkTransactions } from './transactions/judge.js';
import type { TransactionLoad } from './transactions/load.js';
import type { Watchers } from './watchers.js';

export type NodeHooks = RunHooks<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored>;

/** The data that a run has collected by its end, which the final checks read. */
interface Finished {
  readonly history: Clients<WorkInput, WorkOutput>['history'];
  readonly attempts: TransactionLoad['attempts'];
  readonly observed: readonly ClientOperation[];
  readonly dates: DateRules;
  /** The nodes, with the pages of their keys read back from the disk. */
  readonly whole: NodeWorld['nodes'];
  readonly references: readonly Reference[];
  readonly stamps: Stamps;
  readonly ranges: RangeHooks;
  readonly backups: BackupOperator | undefined;
  readonly watchers: Watchers;
}

export function judgeRun(
  scenario: KeyValueScenario,
  context: ToolContext,
  { history, attempts, observed, dates, whole, references, stamps, ranges, backups, watchers }: Finished,
): ReturnType<NodeHooks['judge']> {
  const clocks = { keepToDrift: keepsToDrift(scenario), mayDifferMs: wallSpreadOf(scenario) };
  // If the faults destroyed too many disks, the remaining replicas may lack committed data.
  const final = scenario.expect === 'refusal' ? [] : finalKeys(whole, references);
  const reclaims = reclaimsOf(nodeOptionsOf(scenario, nodeId(1)));
  const failure =
    failureBy(() => checkConvergence(whole), context.nowUs()) ??
    failureBy(() => checkRecords(whole), context.nowUs()) ??
    failureBy(() => ranges.checkPurged(whole), context.nowUs()) ??
    failureBy(() => checkStamps(stamps), context.nowUs()) ??
    failureBy(
      () =>
        checkServices(serviceHistory(history), clocks, { reclaims, hasPlaceholders: true }, context.listener),
      context.nowUs(),
    ) ??
    failureBy(() => checkTransactions(attempts, final, context.nowUs(), context.listener), context.nowUs()) ??
    failureBy(() => checkObserved(scenario, observed, dates), context.nowUs()) ??
    failureBy(() => checkWriters(observed, references), context.nowUs()) ??
    failureBy(() => backups?.check(), context.nowUs());
  if (failure !== undefined) return { verdict: 'invalid', failure };
  const own = keyHistory(history).filter(({ key }) => !hasManualTransaction(scenario, key));
  const complete = scenario.interventions === undefined ? own : own.map(withTypedValues);
  const checked = checkLinearizable(reclaims === 'entries' ? removingModel : keyValueModel, complete, {
    maxSteps: scenario.budgets.maxCheckSteps,
  });
  const { verdict } = checked;
  if (verdict !== 'invalid') {
    const ofWatches = failureBy(() => checkWatches(watchers.finish(), references), context.nowUs());
    return { verdict: ofWatches === undefined ? verdict : 'invalid', failure: ofWatches };
  }
  const detail = explainCounterexample(checked);
  return {
    verdict,
    failure: withCounterexample(
      {
        property: 'linearizability',
        detail,
        atUs: context.nowUs(),
        operations: conflictRows(checked),
      },
      checked,
    ),
  };
}

function checkObserved(
  scenario: KeyValueScenario,
  observed: readonly ClientOperation[],
  dates: DateRules,
): void {
  const [violation] = checkClientHistory(observed, {
    keepsToDrift: keepsToDrift(scenario),
    dates: { ended: dates.ended, earlyMs: dates.earlyMs() },
  });
  if (violation !== undefined) throw new PropertyBroken(violation.property, violation.detail);
}

/**
 * Checks that no disk keeps separated values (large values stored apart from their keys) that its node no longer needs, and
 * checks the blocks of old versions.
 */
function checkRecords(nodes: NodeWorld['nodes']): void {
  for (const { id, state, disk } of nodes) {
    if (state === undefined || state.halted || isMuted(state)) continue;
    const written = writtenRecords(disk);
    checkNothingLeft(id, state, written);
    for (const thread of (state as Partial<ThreadedState>).machines ?? [state])
      checkBlocks(id, state, thread, written);
  }
}
