/** What the colours and lines of the two pictures mean. Red is only named, so that a healthy cluster shows nothing red. */

import type { VNode } from 'preact';
import { words } from './words.js';

export function RingLegend({ hasMessages }: { readonly hasMessages: boolean }): VNode {
  const { hasRoles } = words();
  return (
    <div class="legend faint" role="group" aria-label="Legend">
      {hasRoles && [dot('leader', 'leader', 7), dot('candidate', 'candidate', 7)]}
      {dot('chosen', 'selected', 6)}
      {hasMessages && dot('flight', 'message')}
      {hasMessages &&
        hasRoles && [
          dot('flight vote', 'vote'),
          dot('flight beat', 'heartbeat'),
          dot('flight client', 'request or answer'),
        ]}
      <span>Red: down, cut or lost</span>
    </div>
  );
}

export function DiagramLegend(): VNode {
  const { hasRoles, line } = words();
  return (
    <div class="legend faint" role="group" aria-label="Legend of the diagram">
      <span>Time goes right</span>
      {dot('event start', 'start')}
      {dot('event', line)}
      {hasRoles && dot('event lead', 'on a leader')}
      {stroke('arrow', 'message')}
      {stroke('arrow pending', 'on its way, or not known')}
      {stroke('cause', `cause of this ${line}`)}
      <span>Red: down or lost</span>
    </div>
  );
}

function dot(kind: string, text: string, radius: number = 4.5): VNode {
  return item(<circle class={kind} cx={8} cy={8} r={radius} />, text);
}

function stroke(kind: string, text: string): VNode {
  return item(<line class={kind} x2={16} y1={8} y2={8} />, text);
}

function item(shape: VNode, text: string): VNode {
  return (
    <span>
      <svg width={16} height={16} aria-hidden="true">
        {shape}
      </svg>
      {text}
    </span>
  );
}
