import { join } from 'node:path';
import { expect, it } from 'vitest';
import { importFile } from '../../../runtime-node/modules/load-module.js';
import { writeProject } from '../simulator/programs/projects.js';

it("an error of Wavetank in a system file has the user's frame, and none of ours", async () => {
  const stack = [
    'Error: a migration fails',
    '    at run (file:///shop/node_modules/wavetank/dist/runtime-node/simulator/databases/template.js:1:2)',
    '    at async file:///shop/system.mjs:3:4',
  ].join('\n');
  const folder = writeProject({
    'system.mjs': `throw Object.assign(new Error('a migration fails'), ${JSON.stringify({ stack })});`,
  });

  await expect(importFile(join(folder, 'system.mjs'))).rejects.toThrow(/fails\n.*shop\/system.mjs:3:4$/);
});
