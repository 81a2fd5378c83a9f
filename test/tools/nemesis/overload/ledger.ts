/** What the cluster has acknowledged to the clients of the overload. In the end the cluster must still have all of it. */

import type { ApplicationClient } from '../../../../runtime-node/client/index.js';
import { counter, job } from './system.js';

export interface Ledger {
  /** A value of this length that begins with a new version. */
  value(bytes: number): string;
  /**
   * Notes an acknowledged write. Each key has one writer at a time. So only a later write may replace it, or an earlier one that
   * got no answer.
   */
  written(key: string, value: string): void;
  /** Notes that the cluster has given out a fencing token or the value of a sequence. It may do that once. */
  given(source: string, number: number): void;
  counted(id: string, count: number): void;
  started(run: string): void;
  /** How many facts it has. */
  size(): number;
  /** Reads all that was acknowledged. Nobody may write meanwhile. */
  problems(client: ApplicationClient): Promise<readonly string[]>;
}

const VERSION_DIGITS = 12;
const READERS = 16;
const MAX_REPORTED = 10;

export function createLedger(): Ledger {
  const versions = new Map<string, number>();
  /** The acknowledged versions of each key that a later acknowledged write has replaced. */
  const replaced = new Map<string, number[]>();
  const numbers = new Set<string>();
  const counts = new Map<string, number>();
  const runs = new Set<string>();
  const problems: string[] = [];
  let newest = 0;

  function* checks(client: ApplicationClient): Generator<() => Promise<string | false>> {
    for (const [key, version] of versions)
      yield async () => {
        const found = versionOf((await client.keys.getText(key)) ?? '');
        const isLost = found === 0 || replaced.get(key)?.includes(found) === true;
        return isLost && `the key ${key.slice(0, 80)} has version ${found}, but had ${version}`;
      };
    for (const [id, count] of counts)
      yield async () => {
        const found = (await client.entity(counter, id).read())?.state.count ?? 0;
        return found < count && `the counter ${id} is at ${found}, but was at ${count}`;
      };
    for (const id of runs)
      yield async () =>
        (await client.workflow(job, id).describe({ steps: 0 })) === undefined && `the run ${id} is lost`;
  }

  return {
    value: (bytes) =>
      String((newest += 1))
        .padStart(VERSION_DIGITS, '0')
        .padEnd(bytes, '.'),
    written(key, value) {
      const [before, version] = [versions.get(key), versionOf(value)];
      if (before !== undefined && before !== version)
        replaced.set(key, [...(replaced.get(key) ?? []), before]);
      versions.set(key, version);
    },
    given(source, number) {
      const name = `${number} of ${source}`;
      if (numbers.has(name)) problems.push(`${name} was given out twice`);
      numbers.add(name);
    },
    counted: (id, count) => void counts.set(id, Math.max(count, counts.get(id) ?? 0)),
    started: (run) => void runs.add(run),
    size: () => versions.size + numbers.size + counts.size + runs.size,
    async problems(client) {
      const remaining = checks(client);
      async function read(): Promise<void> {
        for (const check of remaining) {
          const problem = await check();
          if (problem !== false) problems.push(problem);
        }
      }
      await Promise.all(Array.from({ length: READERS }, read));
      return problems.slice(0, MAX_REPORTED);
    },
  };
}

function versionOf(value: string): number {
  return Number(value.slice(0, VERSION_DIGITS));
}
