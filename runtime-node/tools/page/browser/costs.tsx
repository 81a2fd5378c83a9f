/** The costs of the system over the size of the cluster. */

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { CostPlot } from '../../../../sim/page/protocol.js';
import { save } from './files.js';
import { Panel, Table } from './parts.js';
import { send } from './player.js';

const [WIDTH, HEIGHT] = [220, 110];

export function CostPanel({
  sizes,
  plot,
}: {
  readonly sizes: readonly number[];
  readonly plot: CostPlot | undefined;
}): VNode {
  const [nodes, setNodes] = useState(sizes.join(', '));
  const [seeds, setSeeds] = useState('3');
  const { figures = [], problem, csv } = plot ?? {};
  const measure = (): void =>
    void send({ type: 'Measure', sizes: nodes.trim().split(/[ ,]+/).map(Number), seeds: Number(seeds) });
  return (
    <Panel title="Costs without faults">
      <div class="row">
        <label>
          Sizes <input value={nodes} onInput={({ currentTarget }) => setNodes(currentTarget.value)} />
        </label>
        <label>
          Seeds <input value={seeds} onInput={({ currentTarget }) => setSeeds(currentTarget.value)} />
        </label>
        <button onClick={measure}>Measure</button>
        {csv !== undefined && <button onClick={() => save('costs.csv', csv)}>Save CSV</button>}
      </div>
      {problem !== undefined && <p role="status">{problem}</p>}
      {figures.length > 0 && (
        <>
          <div class="plots">
            {figures.map((figure) => (
              <Plot {...figure} />
            ))}
          </div>
          <p class="faint">A dot is the median of the seeds. Its bar reaches from the least to the most.</p>
          <details>
            <summary>The numbers</summary>
            <Table
              title="Costs"
              head={['figure', 'nodes', 'least', 'median', 'most']}
              rows={figures.flatMap(({ label, points }) =>
                points.map(({ nodes: size, min, median, max }) => [
                  label,
                  size,
                  ...[min, median, max].map(short),
                ]),
              )}
            />
          </details>
        </>
      )}
    </Panel>
  );
}

/** Both axes begin at 0. */
function Plot({ label, points }: CostPlot['figures'][number]): VNode {
  const top = Math.max(...points.map(({ max }) => max)) || 1;
  const right = Math.max(...points.map(({ nodes }) => nodes));
  const x = (nodes: number): number => (WIDTH * nodes) / right;
  const y = (value: number): number => HEIGHT * (1 - value / top);
  return (
    <div>
      <h3>{label}</h3>
      <svg
        viewBox={`-50 -10 ${WIDTH + 64} ${HEIGHT + 42}`}
        role="img"
        aria-label={`${label}, by the number of nodes`}
      >
        {[0, top / 2, top].map((value) => (
          <g>
            <line class="lane" x2={WIDTH} y1={y(value)} y2={y(value)} />
            <text x={-26} y={y(value) + 4}>
              {short(value)}
            </text>
          </g>
        ))}
        <polyline
          class="cause"
          fill="none"
          points={points.map(({ nodes, median }) => `${x(nodes)},${y(median)}`).join(' ')}
        />
        {points.map(({ nodes, min, median, max }) => (
          <g>
            <line class="cursor" x1={x(nodes)} x2={x(nodes)} y1={y(min)} y2={y(max)} />
            <circle class="flight" r={4} cx={x(nodes)} cy={y(median)}>
              <title>{`${nodes} nodes: ${short(median)}`}</title>
            </circle>
            <text x={x(nodes)} y={HEIGHT + 16}>
              {nodes}
            </text>
          </g>
        ))}
        <text x={WIDTH / 2} y={HEIGHT + 30}>
          nodes
        </text>
      </svg>
    </div>
  );
}

function short(value: number): string {
  return value.toLocaleString('en', { notation: 'compact', maximumSignificantDigits: 3 });
}
