/** The successes of a run over time, around a spike of load. */

import type { VNode } from 'preact';
import type { SpikePlot } from '../../../../sim/story/spike-plot.js';
import { Table } from './parts.js';

const [WIDTH, HEIGHT] = [420, 120];

export function SpikePanel({ plot }: { readonly plot: SpikePlot }): VNode {
  const { firstMs, stepMs, arrivals, successes, fixed, top } = plot;
  const lines = [
    { kind: 'arrivals', label: 'arrivals', counts: arrivals },
    ...(fixed === undefined ? [] : [{ kind: 'fixed', label: 'successes of the fixed code', counts: fixed }]),
    { kind: 'served', label: 'successes', counts: successes },
  ];
  const x = (step: number): number => (WIDTH * step) / arrivals.length;
  const y = (count: number): number => HEIGHT * (1 - Math.min(1, count / top));
  const msAt = (step: number): number => Math.round(firstMs + step * stepMs);
  const most = Math.max(...arrivals);
  return (
    <div class="panel spike" role="group" aria-label="Successes over time">
      <h3>Successes over time, in each {stepMs} ms</h3>
      <svg viewBox={`-30 -18 ${WIDTH + 66} ${HEIGHT + 40}`} aria-hidden="true">
        {[0, top / 2, top].map((count) => (
          <g>
            <line class="lane" x2={WIDTH} y1={y(count)} y2={y(count)} />
            <text x={-16} y={y(count) + 4}>
              {count}
            </text>
          </g>
        ))}
        {[0, arrivals.length / 2, arrivals.length].map((step) => (
          <text x={x(step)} y={HEIGHT + 18}>
            {msAt(step)} ms
          </text>
        ))}
        {most > top && (
          <text x={x(arrivals.indexOf(most) + 0.5)} y={-6}>
            up to {most}
          </text>
        )}
        {lines.map(({ kind, counts }) => (
          <polyline class={kind} points={counts.map((count, i) => `${x(i + 0.5)},${y(count)}`).join(' ')} />
        ))}
      </svg>
      <div class="row">
        {lines.map(({ kind, label }) => (
          <span>
            <svg class="key" viewBox="0 0 24 8" aria-hidden="true">
              <polyline class={kind} points="0,4 24,4" />
            </svg>{' '}
            {label}
          </span>
        ))}
      </div>
      <details>
        <summary>The numbers</summary>
        <Table
          title="Successes"
          head={['from (ms)', ...lines.map(({ label }) => label)]}
          rows={arrivals.map((_, i) => [msAt(i), ...lines.map(({ counts }) => counts[i] ?? '')])}
        />
      </details>
    </div>
  );
}
