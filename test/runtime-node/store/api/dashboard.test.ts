import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { metricRows, type MetricRow } from '../../../../runtime-node/store/rest/metric-rows.js';
import { renderMetrics } from '../../../../runtime-node/adapter/support/exposition.js';
import { loneServer } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

it('a node has a status page for browsers, and its data', async () => {
  const { clientAddress } = await loneServer(join(await temporaryFolder(), '<b>'), {});
  const get = async (path: string, accept = '*/*') =>
    (await fetch(`http://127.0.0.1:${clientAddress.port}${path}`, { headers: { accept } })).text();
  const startTime = async () =>
    JSON.parse(await get('/v1/dashboard/metrics')).rows.find(
      ({ metric }: MetricRow) => metric === 'process_start_time_seconds',
    ).last;

  expect(await get('/', 'text/html, image/gif, */*; q=.2')).toBe('Kahuna.Server');
  expect(await get('/', 'text/html,application/xhtml+xml')).toMatch(/ready<td>true.*&#60;b&#62;/);
  expect(JSON.parse(await get('/v1/dashboard/summary'))).toMatchObject({
    nodeName: 'node-1',
    ready: true,
    memberCount: 1,
    localRole: 'Voter',
  });
  expect(await startTime()).toBe(await startTime());
});

it('each series of the metrics is one row, whatever its labels are', () => {
  const text = fc.string({ unit: fc.constantFrom(...'an"\\\n\r{} ,=#') });
  fc.assert(
    fc.property(text, fc.nat(), (label, value) => {
      const labels = { a: label };
      const rows = metricRows(
        renderMetrics([
          { name: 'g', help: label, type: 'gauge', samples: [{ labels, value }] },
          { name: 'c_count', help: label, type: 'counter', samples: [{ value }] },
          {
            name: 'h',
            help: label,
            type: 'histogram',
            samples: ['_sum', '_count', '_bucket'].map((suffix, i) => ({ suffix, labels, value: value + i })),
          },
        ]),
      );

      expect(rows).toMatchObject([
        { kind: 'Gauge', tags: `a=${label}`, last: value },
        { kind: 'Counter', tags: '', total: value },
        { kind: 'Histogram', total: value, count: value + 1 },
      ]);
    }),
  );
});
