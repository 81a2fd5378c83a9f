import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';

const BUILT = new URL('../../../dist/runtime-node/cli/cluster/helper-threads.js', import.meta.url);

/** Prints how many threads have a lower priority, and their shares of the other threads' CPU time in two kinds of work. */
const PROGRAM = `
import { pbkdf2 } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { getPriority } from 'node:os';
import { promisify } from 'node:util';
import { lowerHelperThreads } from '${BUILT.href}';

const hash = () => promisify(pbkdf2)('a', 'b', 20_000, 32, 'sha256');
// This starts the threads that also do the work of the disk.
await hash();
lowerHelperThreads();
const tasks = existsSync('/proc/self/task') ? readdirSync('/proc/self/task').map(Number) : [];
const others = tasks.filter((id) => id !== process.pid);
const lowered = others.filter((id) => getPriority(id) > getPriority());
const ticksOf = (id) => Number(readFileSync('/proc/self/task/' + id + '/stat', 'utf8').split(') ')[1].split(' ')[11]);
const ticks = (ids) => ids.reduce((sum, id) => sum + ticksOf(id), 0);
async function shareOf(work) {
  const [low, all] = [ticks(lowered), ticks(others)];
  while (others.length > 0 && ticks(others) - all < 20) await work();
  return Math.round((ticks(lowered) - low) / (ticks(others) - all) || 0);
}
const pool = await shareOf(hash);
globalThis.kept = Array.from({ length: 500_000 }, (_, i) => ({ i }));
console.log(JSON.stringify({ lowered: lowered.length, pool, collections: await shareOf(gc) }));
`;

it('on Linux, the threads that collect garbage get a lower priority, and those of the disk do not', () => {
  const printed = execFileSync(process.execPath, ['--expose-gc', '--input-type=module', '-e', PROGRAM]);

  expect(JSON.parse(printed.toString())).toEqual(
    process.platform === 'linux'
      ? { lowered: 4, pool: 0, collections: 1 }
      : { lowered: 0, pool: 0, collections: 0 },
  );
});
