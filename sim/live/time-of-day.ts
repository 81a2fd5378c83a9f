/** Formats a time of the wall clock as `hh:mm:ss`, in UTC. */

export function timeOfDay(atMs: number): string {
  return [(atMs / 3_600_000) % 24, (atMs / 60_000) % 60, (atMs / 1_000) % 60]
    .map((count) => String(Math.floor(count)).padStart(2, '0'))
    .join(':');
}
