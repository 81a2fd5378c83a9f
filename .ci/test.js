// Runs the standard tier of the tests of a built project, with the linter and the format check beside them. Those have a low priority, so they use the time in
// which tests wait. Their output comes last. Arguments go to vitest.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants, getPriority, setPriority } from 'node:os';

async function run(script, args, stdio) {
  const child = spawn(process.execPath, [process.env.npm_execpath, 'run', script, '--', ...args], { stdio });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream?.setEncoding('utf8').on('data', (text) => (output += text));
  const [code] = await once(child, 'close');
  return { script, code, output };
}

const tests = run('vitest', ['--mode', 'standard', ...process.argv.slice(2)], 'inherit');
// Processes that start from now on inherit it.
setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL));
// The linter's type checker is a Go program. With fewer garbage collections, it needs a sixth less time and a little more memory.
process.env.GOGC ??= '400';
const results = await Promise.all([tests, run('lint', [], 'pipe'), run('format:check', [], 'pipe')]);

for (const { output } of results) process.stdout.write(output);
for (const { script, code } of results) {
  if (code === 0) continue;
  process.stderr.write(`failed: npm run ${script}\n`);
  process.exitCode = 1;
}
