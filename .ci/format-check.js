// Checks that Prettier has formatted the project. Prettier needs minutes for it, and oxfmt needs a second. The two differ in few
// places, so Prettier checks only the files that oxfmt would change.

import { spawnSync } from 'node:child_process';

function run(command, args, output) {
  return spawnSync(process.execPath, [`node_modules/${command}`, ...args], {
    stdio: ['ignore', output, 'inherit'],
    encoding: 'utf8',
  });
}

const fast = run('oxfmt/bin/oxfmt', ['--config', '.prettierrc.json', '--list-different', '.'], 'pipe');
const suspects = fast.stdout.split('\n').filter((file) => file !== '');
// If oxfmt itself fails, Prettier checks everything.
const hasWorked = fast.status === 0 || (fast.status === 1 && suspects.length > 0);
const files = hasWorked ? suspects : ['.'];

if (files.length > 0 && run('prettier/bin/prettier.cjs', ['--check', ...files], 'inherit').status !== 0)
  process.exitCode = 1;
