/**
 * A run in which an operator follows the guides. The ledger and the rules of clusters hold throughout. The rules of the nodes
 * follow each log from its first entry, so they end at the first restore.
 */

import { nameOf } from '../../scenario/fault-kinds.js';
import type { FaultOf } from '../../scenario/fault.js';
import type { RunContext } from '../../system/system.js';
import { hashValue } from '../../trace/state-hash.js';
import { scheduleOperations } from '../../workload/clients.js';
import { drawBelow, streamOf } from '../../world/chance.js';
import { countEffect } from '../../world/fault-effects.js';
import { callAt, failureBy, nodeOf } from '../../world/state.js';
import { createBackupTaker } from '../backups/taker.js';
import { createDateRules } from '../check/date-rules.js';
import { createKeyPages, everythingOn } from '../check/key-pages.js';
import type { NodeObserver } from '../check/node-observer.js';
import { createNodeRules } from '../check/node-rules.js';
import { withoutDetours } from '../detours.js';
import type { NodeHooks } from '../final-checks.js';
import { createForgetting, showMembers } from '../identities.js';
import { hearOrder, toCommand, unsettled } from '../members.js';
import { foundersOf, ruleSettingsOf } from '../node-options.js';
import { checkConvergence, describeReplicas, hashFinal, type NodeWorld } from '../replicas.js';
import type { KeyValueScenario, OperatorSettings } from '../settings.js';
import { createApplication } from './application.js';
import { createClusterRules } from './cluster-rules.js';
import { reportProcess, runningNodes } from './computers.js';
import { createLedger } from './ledger.js';
import { planStep, type Site } from './steps.js';
import { insist, oneOf, runTask, surroundingsOf, waitFor, type Surroundings, type Task } from './tasks.js';

/** The coverage points that a long sweep must reach. */
export const OPERATOR_GOALS: readonly string[] = [
  'a member was restarted with --join',
  'a replaced member served before its successor ran',
  'a node met another cluster',
  'a second restore',
];

interface Waiting {
  readonly step: FaultOf<'OperatorStep'>;
  readonly begun: (node?: number) => void;
}

export function beginOperated(
  scenario: KeyValueScenario,
  own: OperatorSettings,
  context: RunContext,
): NodeHooks {
  const { settings, workload, calm } = scenario;
  let world: NodeWorld;
  const pages = createKeyPages();
  const ledger = createLedger(context.nowUs);
  const application = createApplication(settings.keys, own, ledger);
  const stream = streamOf(scenario.seed, 'backups');
  let draws = 0;
  const below = (bound: number): number => drawBelow(stream, bound, (draws += 1));
  const taker = createBackupTaker(scenario, context, { below, committed: () => [] });
  const dates = createDateRules(scenario.nodes, settings.node, context.nowUs);
  const ofNodes = createNodeRules({ ...ruleSettingsOf(scenario), dates }, context, pages);
  const ofFirstCluster = showMembers(withoutDetours(ofNodes, context.reach), context, createForgetting());
  const ofClusters = createClusterRules(() => world, context);
  const founders = foundersOf(scenario.nodes);
  const site: Site = {
    members: founders,
    used: founders,
    backups: [],
    restores: 0,
    application,
    ledger,
    taker,
    store: { files: taker.files, notes: [] },
    longestLeaseMs: Math.max(0, ...own.leasesMs),
  };
  const isFirst = (): boolean => site.restores === 0;
  const observer: NodeObserver = {
    started(node, boot, step, version) {
      ofClusters.started(node, boot, step, version);
      reportProcess(world, node);
      // The flags of a node change none of the settings that its rules depend on.
      if (isFirst()) ofFirstCluster.started(node, boot, step, 0);
      else pages.note([everythingOn(nodeOf(world, node).disk), ...step.effects]);
    },
    stepped(node, before, turn, step, bent) {
      ofClusters.stepped(node, before, turn, step, bent);
      if (isFirst()) ofFirstCluster.stepped(node, before, turn, step, bent);
      else pages.note(step.effects);
    },
    synced: (node, writes) => void (isFirst() && ofFirstCluster.synced(node, writes)),
    crashed: (node) => void (isFirst() && ofFirstCluster.crashed(node)),
  };

  const waiting: Waiting[] = [];
  let wake: (() => void) | undefined;
  let doing: string | undefined = 'set up the application';
  let clients = workload.clients;

  function wakeOperator(): void {
    const resume = wake;
    wake = undefined;
    resume?.();
  }

  function* operate(at: Surroundings): Task {
    yield* application.setUp(at, founders);
    while (!world.calm || waiting.length > 0) {
      const next = waiting.shift();
      if (next === undefined) yield* waitFor<void>((resume) => void (wake = resume));
      else yield* take(at, next);
    }
    doing = 'use the cluster through each member';
    for (const node of site.members) yield* insist(at, () => application.write(at, node));
    for (const use of application.uses) yield* insist(at, () => use(at, oneOf(at, site.members)));
  }

  function* take(at: Surroundings, { step, begun }: Waiting): Task {
    const planned = planStep(at, site, step.kind, step.rank);
    if (planned === undefined) return countEffect(world.felt, `${nameOf(step)} held back`);
    doing = step.kind;
    begun(planned.node);
    yield* planned.task;
    countEffect(world.felt, nameOf(step));
  }

  function* use(at: Surroundings): Task {
    const nodes = runningNodes(world);
    if (nodes.length > 0) yield* oneOf(at, application.uses)(at, oneOf(at, nodes));
  }

  const members = (): NodeWorld['nodes'] => site.members.map((node) => nodeOf(world, node));
  const groups = Array.from({ length: settings.partitions + 1 }, (_, group) => group);
  const whyUnsettled = (): string | undefined => unsettled(members(), site.members, groups);
  return {
    observer: taker.around(observer),
    orders: {
      toRequest: (wish) => ({ admin: toCommand(wish) }),
      hear: hearOrder,
      electorates: () => [site.members],
      takeStep(step, begun) {
        waiting.push({ step, begun });
        wakeOperator();
      },
    },
    startClients(opened) {
      world = opened;
      const at = (name: string): Surroundings => surroundingsOf(world, scenario, context, name);
      runTask(world, operate(at('steps')), () => (doing = undefined));
      callAt(world, calm.atMs * 1_000, wakeOperator);
      scheduleOperations(
        world,
        workload,
        () => (clients -= 1),
        (client, number, done) => runTask(world, use(at(`client ${client}:${number}`)), done),
      );
    },
    unfinished: () => clients + (doing === undefined ? 0 : 1),
    settled: () => whyUnsettled() === undefined,
    describe: () =>
      [doing && `the operator tries to ${doing}`, whyUnsettled(), describeReplicas(members(), site.members)]
        .filter((words) => words !== undefined)
        .join('; '),
    judge() {
      const failure = failureBy(() => checkConvergence(pages.wholeNodes(members())), context.nowUs());
      return { verdict: failure === undefined ? 'valid' : 'invalid', failure };
    },
    checked: () => ({ invariants: true, ...(!isFirst() && { 'promises across restores': true }) }),
    operations: () => application.operations,
    finalHash: () => hashValue(pages.wholeNodes(members()).map(({ state }) => hashFinal(state))),
  };
}
