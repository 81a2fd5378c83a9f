/**
 * Applies the checks of the store's nodes to real servers that run as simulated processes.
 *
 * Each server reports the inputs of its state machine, and the monitor feeds them to its own copy of that machine. The machine is
 * pure, so both have the same states and effects. The server cannot pass its states instead, because it may run in another
 * thread.
 */

import { isStateKey } from '../../../core/actors/background-writer/journal.js';
import type { Boot, Persist, Step, Turn } from '../../../core/machine/machine.js';
import { nodeId } from '../../../core/machine/units.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeEffect, NodeEvent, NodeMachine } from '../../../core/node/host.js';
import { createNode } from '../../../core/node/node.js';
import type { NodeState } from '../../../core/node/state.js';
import { withDefaultTuning, type NodeOptions } from '../../../core/settings/options.js';
import type { RunContext } from '../../system/system.js';
import { createDateRules } from '../check/date-rules.js';
import type { NodeObserver } from '../check/node-observer.js';
import { createNodeRules } from '../check/node-rules.js';
import { limitOnHolds } from '../node-options.js';
import { createSpaceRules } from '../check/space-rules.js';
import { withoutDetours } from '../detours.js';
import { createForgetting, showMembers } from '../identities.js';
import { createLogModel, type LogModel } from './log-model.js';
import { WALLET } from './wallet.js';

export type NodeProbe = { readonly node: number } & (
  | {
      readonly type: 'Started';
      readonly options: NodeOptions;
      readonly hostsWallets: boolean;
      readonly boot: Boot<Stored>;
    }
  | { readonly type: 'Stepped'; readonly turn: Turn<NodeEvent> }
  /** The storage says that this write and all earlier ones are durable; their background Puts only up to `background`. */
  | { readonly type: 'Synced'; readonly write: number; readonly background?: number }
);

interface Copy {
  readonly machine: NodeMachine;
  readonly log: LogModel;
  state: NodeState;
}

/**
 * A step and a turn, with the types that the checks declare. Those types name only clients' requests and answers, although the
 * checks get all kinds.
 */
type SeenStep = Parameters<NodeObserver['stepped']>[3];
type SeenTurn = Parameters<NodeObserver['stepped']>[2];

export function monitorNodes(context: RunContext): (probe: unknown) => void {
  const copies = new Map<number, Copy>();
  let rules: NodeObserver | undefined;

  function take(copy: Copy, { state, effects }: Step<NodeState, NodeEffect>): void {
    copy.state = state;
    for (const effect of effects) if (effect.type === 'Persist') copy.log.write(effect);
  }

  function start({ options, hostsWallets, boot }: Extract<NodeProbe, { type: 'Started' }>): void {
    const { node } = options;
    rules ??= rulesFor(options, context);
    const log = copies.get(node)?.log ?? createLogModel(node);
    // Only the restart shows which writes have survived the end of the process. Until then, the rules treat the node as paused.
    if (copies.has(node)) {
      const survivors: readonly Persist<Stored>[] = log.recover(
        boot.stored.filter(({ key }) => !isStateKey(key)),
      );
      if (survivors.length > 0) context.reach('unacknowledged write found after a restart');
      context.reach('node restarted from its files');
      rules.synced(node, survivors);
      rules.crashed(node);
    }
    const machine = createNode(hostsWallets ? { ...options, entities: { types: [WALLET] } } : options);
    const step = machine.start(boot);
    const copy = { machine, log, state: step.state };
    copies.set(node, copy);
    take(copy, step);
    rules.started(node, boot, step as SeenStep, 0);
  }

  return (given) => {
    const probe = given as NodeProbe;
    if (probe.type === 'Started') return start(probe);
    const copy = copies.get(probe.node) as Copy;
    const node = nodeId(probe.node);
    if (probe.type === 'Synced') return rules?.synced(node, copy.log.sync(probe.write, probe.background));
    const before = copy.state;
    const step = copy.machine.step(before, probe.turn);
    take(copy, step);
    rules?.stepped(node, before, probe.turn as SeenTurn, step as SeenStep, []);
  };
}

function rulesFor(given: NodeOptions, context: RunContext): NodeObserver {
  const options = withDefaultTuning(given);
  const { partitions, retryWindow, maxValueReads, maxClockDriftPercent } = options;
  const space = createSpaceRules(options.minFreeDiskBytes);
  const rules = createNodeRules(
    {
      partitions,
      retryWindow,
      maxValueReads,
      maxHolds: limitOnHolds(options),
      maxClockDriftPercent,
      snapshots: options,
      leases: options,
      versions: [options],
      isDiskLow: space.isLow,
      dates: createDateRules(options.voters.length, options, context.nowUs),
    },
    context,
  );
  const direct = withoutDetours(rules, context.reach);
  return space.watch(
    options.checksIdentity === true ? showMembers(direct, context, createForgetting()) : direct,
  );
}
