/** The CPU time of this process and of all that it has started, also of those that have ended. Linux only. */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const TICK_MS = 10;
const LOOK_MS = 100;
const MOST_LOOKS = 30;

export function cpuMs(pid: number = process.pid): number {
  try {
    const read = (name: string): string => readFileSync(`/proc/${pid}/${name}`, 'utf8');
    const ticks = read('stat').split(') ').at(-1)?.split(' ').slice(11, 15) ?? [];
    const children = readdirSync(`/proc/${pid}/task`).flatMap(
      (task) => read(`task/${task}/children`).match(/\d+/g) ?? [],
    );
    const parts = [...ticks.map((each) => TICK_MS * Number(each)), ...children.map((child) => cpuMs(+child))];
    return parts.reduce((sum, part) => sum + part);
  } catch (error) {
    if (!['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    // The process has ended, and its parent has its time. Or only a thread has.
    return existsSync(`/proc/${pid}`) ? cpuMs(pid) : 0;
  }
}

/** Waits for the work that a preparation has left behind, such as a compaction. */
export async function untilQuiet(): Promise<void> {
  for (let look = 0; look < MOST_LOOKS; look += 1) {
    const before = cpuMs();
    await sleep(LOOK_MS);
    if (cpuMs() - before < LOOK_MS / 3) return;
  }
}
