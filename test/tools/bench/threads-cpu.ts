/** The processor time of a node's threads, by what they do. Linux only: it comes from /proc. */

import { readdirSync, readFileSync } from 'node:fs';

export const THREAD_ROLES = ['main', 'workers', 'v8', 'storage'] as const;
export type ThreadRole = (typeof THREAD_ROLES)[number];

/** Microseconds for each role, and the bytes that the process has written to its disk. */
export type Usage = Readonly<Record<ThreadRole | 'diskBytes', number>>;

/** The usage at one moment. It is evaluated later, when the roles of new threads are known. */
export type Reading = () => Usage;

export const NO_USAGE: Usage = { main: 0, workers: 0, v8: 0, storage: 0, diskBytes: 0 };

/** Node starts them before any other: one for delayed tasks, and four that compile and collect garbage. */
const V8_THREADS = 5;
const TICK_MICROSECONDS = 10_000;

/**
 * All threads have the same name. A worker is known by having waited for events, which it does whenever the node is idle.
 * The others are libuv's, which write the log, and LevelDB's, which compacts.
 */
export function watchUsage(pid: number): () => Reading {
  const workers = new Set<number>();
  const read = (file: string): string => readFileSync(`/proc/${pid}/${file}`, 'utf8');
  return () => {
    const diskBytes = Number(/^write_bytes: (\d+)/m.exec(read('io'))?.[1]);
    const ids = readdirSync(`/proc/${pid}/task`).map(Number);
    // In the order of their starts; ids begin again from below when they run out.
    ids.sort((a, b) => Number(a < pid) - Number(b < pid) || a - b);
    const ticks = ids.map((id) => {
      if (/epoll|ep_poll/.test(read(`task/${id}/wchan`))) workers.add(id);
      const stat = read(`task/${id}/stat`);
      const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
      return Number(fields[11]) + Number(fields[12]);
    });
    return () => {
      const usage = { ...NO_USAGE, diskBytes };
      for (const [place, id] of ids.entries()) {
        const role =
          place === 0 ? 'main' : place <= V8_THREADS ? 'v8' : workers.has(id) ? 'workers' : 'storage';
        usage[role] += TICK_MICROSECONDS * (ticks[place] as number);
      }
      return usage;
    };
  };
}

export function combine(a: Usage, b: Usage, by: (a: number, b: number) => number): Usage {
  const names = Object.keys(NO_USAGE) as (keyof Usage)[];
  return Object.fromEntries(names.map((name) => [name, by(a[name], b[name])])) as Usage;
}

export function totalOf(usage: Usage): number {
  return THREAD_ROLES.reduce((sum, role) => sum + usage[role], 0);
}
