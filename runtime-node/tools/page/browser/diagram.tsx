/** The space-time diagram: a line for each node, and the events in their order. */

import type { VNode } from 'preact';
import type { RunFrame } from '../../../../sim/page/protocol.js';
import { capitalized } from '../../../../sim/page/words.js';
import { DiagramLegend } from './legend.js';
import { Panel } from './parts.js';
import { goTo } from './player.js';
import { labelOf, words } from './words.js';

/** The tracks share this height, so that the whole diagram fits into the first screen. */
const HEIGHT = 115;
const MIN_TRACK = 13;
const MAX_TRACK = 30;
const MAX_LABEL_CHARS = 16;

export function SpaceTime({
  run: {
    diagram: { events, arrows },
    step,
  },
  n,
  nodes,
}: {
  readonly run: RunFrame;
  readonly n: number;
  readonly nodes: readonly number[];
}): VNode {
  const track = Math.max(MIN_TRACK, Math.min(MAX_TRACK, HEIGHT / nodes.length));
  const first = events[0]?.n ?? 1;
  const x = (event: number): string => `${2 + (97 * (event - first)) / Math.max(20, events.length)}%`;
  const y = (node: number): number => (nodes.indexOf(node) + 0.5) * track;
  const chain = new Set<number | undefined>(step?.chain.map((link) => link.n));
  return (
    <Panel title="Space-time diagram">
      <div class="tracks">
        <div class="faint" style={{ lineHeight: `${track}px` }}>
          {nodes.map((node) => (
            <div>{labelOf(node).slice(0, MAX_LABEL_CHARS)}</div>
          ))}
        </div>
        <svg
          class="diagram"
          height={nodes.length * track}
          role="img"
          aria-label={`${capitalized(words().line)}s ${first} to ${first + events.length - 1}. The next panel has the current one as text.`}
        >
          {nodes.map((node) => (
            <line class="lane" x2="100%" y1={y(node)} y2={y(node)} />
          ))}
          <line class="cursor" x1={x(n)} x2={x(n)} y1={0} y2="100%" />
          {arrows.map(({ from, to, sent, received, isLost }) => (
            <line
              class={
                isLost
                  ? 'cut'
                  : received === undefined
                    ? 'arrow pending'
                    : chain.has(sent) && chain.has(received)
                      ? 'cause'
                      : 'arrow'
              }
              x1={x(sent)}
              y1={y(from)}
              x2={x(received ?? sent + 2)}
              y2={y(to) - (received === undefined ? 0.4 * track * Math.sign(to - from) : 0)}
            />
          ))}
          {events.map((event) => (
            <circle
              class={`event ${event.type} ${chain.has(event.n) ? 'cause' : ''}`}
              cx={x(event.n)}
              cy={y(event.node)}
              r={event.n === n ? 7 : 4.5}
              onClick={() => goTo({ n: event.n })}
            >
              <title>{`${event.n} ${event.text}`}</title>
            </circle>
          ))}
        </svg>
      </div>
      <DiagramLegend />
    </Panel>
  );
}
