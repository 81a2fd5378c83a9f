/** Shows the rules a message that takes a detour as if it went directly. To them the third node is a part of the network. */

import type { NodeId } from '../../core/machine/units.js';
import type { NodeMessage } from '../../core/messages/node-message.js';
import type { NodeEffect, NodeEvent } from '../../core/node/host.js';
import type { NodeObserver } from './check/node-observer.js';

type Seen = Parameters<NodeObserver['stepped']>;

const isDetour = ({ type }: NodeMessage): boolean => type === 'Detour';

/** @param rules they know the nodes by their member ids. */
export function withoutDetours(rules: NodeObserver, reach: (feature: string) => void): NodeObserver {
  return {
    ...rules,
    stepped(member, before, turn, step, bent) {
      const gets = turn.events.some((event) => event.type === 'MessageReceived' && isDetour(event.message));
      const sends = step.effects.some((effect) => effect.type === 'Send' && effect.messages.some(isDetour));
      if (!gets && !sends) return rules.stepped(member, before, turn, step, bent);
      if (gets) reach('message on a detour');
      const events = turn.events.map((event) => directEvent(member, event));
      const effects = step.effects.flatMap((effect) => directEffects(member, effect));
      rules.stepped(member, before, { ...turn, events } as Seen[2], { ...step, effects } as Seen[3], bent);
    },
  };
}

function directEvent(member: NodeId, event: NodeEvent): NodeEvent {
  if (event.type !== 'MessageReceived' || event.message.type !== 'Detour') return event;
  const { from, to, message } = event.message;
  return to === member ? { type: 'MessageReceived', from, message } : event;
}

function directEffects(member: NodeId, effect: NodeEffect): readonly NodeEffect[] {
  if (effect.type !== 'Send') return [effect];
  const frames = new Map<NodeId, NodeMessage[]>();
  for (const sent of effect.messages) {
    const { to, message } =
      sent.type === 'Detour' && sent.from === member ? sent : { to: effect.to, message: sent };
    frames.set(to, [...(frames.get(to) ?? []), message]);
  }
  return [...frames].map(([to, messages]) => ({ ...effect, to, messages }));
}
