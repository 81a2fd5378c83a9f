/** `wavetank check` for each of its models. */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { historyOf, WORKLOADS } from './jepsen-files.js';
import { wavetank } from './processes.js';
import type { Suite } from './row.js';

export const CHECKS: Suite<string> = {
  open: (folder) => join(folder, 'history.edn'),
  rows: Object.entries(WORKLOADS).map(([model, workload]) => ({
    name: `check N operations of ${model}`,
    via: 'command line',
    size: 10_000,
    job: 'linear',
    startsCold: true,
    async run({ size, timed }, file) {
      writeFileSync(file, historyOf(workload, size));
      assert.match(await timed(() => wavetank('check', file, '--model', model)), /^verdict +valid/m);
    },
  })),
};
