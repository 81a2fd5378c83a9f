import { join } from 'node:path';
import { Command } from 'commander';
import { expect, it } from 'vitest';
import { trySystem } from '../../../runtime-node/cli/sim/system-file.js';
import { importFile } from '../../../runtime-node/service/modules/load-module.js';
import { writeProject } from '../tester/programs/projects.js';

it("an error of Wavetank in a system file has the user's frame, and none of ours", async () => {
  const stack = [
    'Error: a migration fails',
    '    at run (file:///shop/node_modules/wavetank/dist/runtime-node/tester/databases/template.js:1:2)',
    '    at async file:///shop/system.mjs:3:4',
  ].join('\n');
  const folder = writeProject({
    'system.mjs': `throw Object.assign(new Error('a migration fails'), ${JSON.stringify({ stack })});`,
  });

  await expect(importFile(join(folder, 'system.mjs'))).rejects.toThrow(/fails\n.*shop\/system.mjs:3:4$/);
});

it('a migration that fails in the first run is reported without a frame', async () => {
  const command = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
  const error = new Error('a migration fails', { cause: 'wrong syntax' });
  error.stack = 'Error\n    at a (/w/dist/runtime-node/tester/a.js:1:2)\n    at b (/w/dist/sim/b.js:1:2)';

  await expect(trySystem('s.mjs', command, () => Promise.reject(error))).rejects.toThrow(/migration fails$/);
});
