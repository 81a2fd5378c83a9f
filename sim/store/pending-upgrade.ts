/**
 * A cluster that an earlier release has created, and whose upgrade an operator finalizes during the faults. All nodes run the current
 * code, so all rules of the store apply. The tests of upgrades mix it with the code of releases, but check only the clients' histories.
 */

import { nodeId } from '../../core/machine/units.js';
import type { NodeMessage } from '../../core/messages/node-message.js';
import { mailed } from '../../core/node/member-mail.js';
import { PREVIOUS_VERSION, isUpgradePending, versionInUse } from '../../core/versions/cluster-version.js';
import type { RunContext } from '../system/system.js';
import { drawBelow, streamOf } from '../world/chance.js';
import { ask } from '../world/client-link.js';
import { callAt, PropertyBroken } from '../world/state.js';
import type { NodeObserver } from './check/node-observer.js';
import { hasFeature } from './features.js';
import type { NodeHooks } from './final-checks.js';
import { hearOrder } from './members.js';
import type { NodeWorld } from './replicas.js';
import type { KeyValueScenario } from './settings.js';

const US_PER_MS = 1_000;
const FINALIZE_EVERY_US = 700_000;

/** Gives some scenarios a pending upgrade. The rules of entities run handlers again by the newest rules, so theirs get none. */
export function withPendingUpgrade(scenario: KeyValueScenario): KeyValueScenario {
  const { seed, settings, calm } = scenario;
  const isChosen = !hasFeature(seed, 'clusterVersion');
  if (!isChosen || !settings.node.meta || settings.entities === true) return scenario;
  const finalizeAtMs = drawBelow(streamOf(seed, 'fault', 'finalize'), calm.atMs, 0);
  return { ...scenario, settings: { ...settings, upgrade: { from: PREVIOUS_VERSION, finalizeAtMs } } };
}

export function finalizingUpgrade(
  hooks: NodeHooks,
  scenario: KeyValueScenario,
  context: RunContext,
): NodeHooks {
  const { upgrade } = scenario.settings;
  if (upgrade === undefined) return hooks;
  let isDone = false;

  function finalize(world: NodeWorld, attempt: number): void {
    if (isDone || world.calm) return;
    const node = nodeId(1 + (attempt % scenario.nodes));
    ask(world, node, { admin: { type: 'FinalizeUpgrade' } }, (answer) => {
      if (hearOrder(answer) !== 'done') return;
      isDone = true;
      context.reach('an upgrade was finalized');
    });
    callAt(world, world.nowUs + FINALIZE_EVERY_US, () => finalize(world, attempt + 1));
  }

  return {
    ...hooks,
    observer: withoutVersions(hooks.observer),
    startClients(world) {
      hooks.startClients(world);
      callAt(world, upgrade.finalizeAtMs * US_PER_MS, () => finalize(world, 0));
    },
  };
}

/** Each message of such a cluster is in an envelope with its version. The rules get the messages without it. */
function withoutVersions(observer: NodeObserver): NodeObserver {
  type Step = Parameters<NodeObserver['started']>[2];
  const opened = (message: NodeMessage): NodeMessage =>
    message.type === 'MemberMessage' ? mailed(message.from, message).message : message;
  const shown = (step: Step): Step => ({
    ...step,
    effects: step.effects.map((effect) =>
      effect.type === 'Send' ? { ...effect, messages: effect.messages.map(opened) } : effect,
    ),
  });
  return {
    ...observer,
    started: (node, boot, step, version) => observer.started(node, boot, shown(step), version),
    stepped(node, before, turn, step, bent) {
      if (isUpgradePending(step.state) && !isUpgradePending(before))
        throw new PropertyBroken(
          'an upgrade stays finalized',
          `node ${node} goes back to cluster version ${versionInUse(step.state.membership)}`,
        );
      const events = turn.events.map((event) =>
        event.type === 'MessageReceived' ? { ...event, message: opened(event.message) } : event,
      );
      observer.stepped(node, before, { ...turn, events }, shown(step), bent);
    },
  };
}
