/** Checks that the nodes found no second cluster, and that the nodes of different clusters ignore each other. */

import type { NodeId } from '../../../core/machine/units.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeEffect, NodeEvent } from '../../../core/node/host.js';
import { isIdentityMessage } from '../../../core/node/member-mail.js';
import type { NodeState } from '../../../core/node/state.js';
import { whyNotStart } from '../../../core/raft/founders.js';
import type { RunContext } from '../../system/system.js';
import { hashValue } from '../../trace/state-hash.js';
import { nodeOf, PropertyBroken } from '../../world/state.js';
import type { NodeObserver } from '../check/node-observer.js';
import { kindOf } from '../message-info.js';
import type { NodeWorld } from '../replicas.js';
import { GUIDES_WORK } from './member-commands.js';

export const ONE_CLUSTER = 'no second cluster is founded';
export const CLUSTERS_APART = 'clusters ignore each other';

type Step = Parameters<NodeObserver['stepped']>[3];

export function createClusterRules(worldOf: () => NodeWorld, context: RunContext): NodeObserver {
  /** The cluster of each message's sender. The network delivers the very object that was sent. */
  const origins = new WeakMap<NodeMessage, string>();

  function checkFounding(node: NodeId, cluster: string): void {
    const others = worldOf().nodes.flatMap(({ id, idle, disk }) => {
      const record = disk.durable.get('identity');
      const isOther = !idle && id !== node && record?.type === 'Identity' && record.cluster !== '';
      return isOther ? [{ id, cluster: record.cluster }] : [];
    });
    if (others.length === 0 || others.some((other) => other.cluster === cluster)) return;
    throw new PropertyBroken(
      ONE_CLUSTER,
      `node ${node} founds the cluster ${cluster}, but node ${others[0]?.id} belongs to ${others[0]?.cluster}`,
    );
  }

  function noteSent({ state, effects }: Step): void {
    const cluster = clusterOf(state);
    if (cluster === '') return;
    for (const effect of effects)
      if (effect.type === 'Send') for (const message of effect.messages) origins.set(message, cluster);
  }

  return {
    started(node, { stored }, step) {
      const isNew = !stored.some(({ value }) => value.type === 'Identity' && value.cluster !== '');
      if (isNew && clusterOf(step.state) !== '') checkFounding(node, clusterOf(step.state));
      checkFlags(node, step.state);
      noteSent(step);
    },
    stepped(node, before, turn, step) {
      const cluster = clusterOf(before);
      if (cluster === '' && clusterOf(step.state) !== '') checkFounding(node, clusterOf(step.state));
      noteSent(step);
      const strangers = step.state.identity?.strangers;
      if (strangers !== before.identity?.strangers && strangers?.some(({ why }) => why === 'other cluster'))
        context.reach('a node met another cluster');
      const isForeign = (event: NodeEvent): boolean =>
        event.type === 'MessageReceived' &&
        !isIdentityMessage(event.message) &&
        (origins.get(event.message) ?? cluster) !== cluster;
      const foreign = cluster === '' ? undefined : turn.events.find(isForeign);
      if (foreign?.type !== 'MessageReceived') return;
      const events = turn.events.filter((event) => !isForeign(event));
      const without = nodeOf(worldOf(), node).machine.step(before, { ...turn, events });
      if (hashOfDeeds(without) === hashOfDeeds(step)) return;
      throw new PropertyBroken(
        CLUSTERS_APART,
        `node ${node} of cluster ${cluster} acts on a ${kindOf(foreign.message)} from node ${foreign.from} of cluster ${origins.get(foreign.message)}`,
      );
    },
    synced: () => undefined,
    crashed: () => undefined,
  };
}

/** The operator changes flags only when a refusal asks for it. So no host may refuse them at a start. */
function checkFlags(node: NodeId, { identity, membership }: NodeState): void {
  const members = membership.book?.members.length ?? identity?.named.length ?? 0;
  const why = whyNotStart(node, identity?.foundsWith ?? 0, members);
  if (why !== undefined) throw new PropertyBroken(GUIDES_WORK, `node ${node} does not start: ${why}`);
}

function clusterOf({ identity }: NodeState): string {
  return identity?.cluster ?? '';
}

/** A node may note a stranger, ask for its identity, and set a timer for that. All else counts. */
function hashOfDeeds({ state, effects }: { state: NodeState; effects: readonly NodeEffect[] }): number {
  const deeds = effects.flatMap((effect): readonly unknown[] => {
    if (effect.type === 'Send') return effect.messages.filter((message) => !isIdentityMessage(message));
    return effect.type === 'SetTimer' ? [] : [effect];
  });
  return hashValue([{ ...state, identity: undefined, timerAt: undefined }, deeds]);
}
