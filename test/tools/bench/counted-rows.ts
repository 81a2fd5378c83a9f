/** The loads for which work is counted, on real nodes (`counts.ts`) and on simulated ones (`simulated-counts.ts`). */

import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import { VALUE, type Question } from './service-task.js';

export const PARTITIONS = 8;

export interface CountedRow {
  readonly name: string;
  readonly work: 'put' | 'get' | 'one partition' | 'two partitions';
  readonly outstanding: number;
  /** Whether a request goes to the leader of its partition. Otherwise each client keeps to one node. */
  readonly isRouted: boolean;
}

function rows(work: CountedRow['work'], outstanding: readonly number[], isRouted = true): CountedRow[] {
  const name = isRouted || work === 'two partitions' ? work : `${work}, any node`;
  return outstanding.map((count) => ({ name: `${name} (${count})`, work, outstanding: count, isRouted }));
}

export const COUNTED_ROWS: readonly CountedRow[] = [
  ...rows('put', [1, 64, 256]),
  ...rows('put', [64], false),
  ...rows('get', [1]),
  ...rows('one partition', [1, 64, 256]),
  ...rows('two partitions', [1, 64], false),
];

export function rowNamed(name: string): CountedRow {
  const row = COUNTED_ROWS.find((one) => one.name === name);
  if (row !== undefined) return row;
  const names = COUNTED_ROWS.map((one) => `"${one.name}"`).join(', ');
  throw new Error(`there is no row "${name}"; the rows are ${names}`);
}

export const KEYS = 10_000;
const SCRIPT = 'set @a @value set @b @value';
const VALUE_TEXT = VALUE.toString();

export interface CountedQuestion {
  readonly question: Question;
  /** The partition of its first key. */
  readonly partition: number;
}

/** Questions with numbers that differ by less than `KEYS` have different keys, so they do not conflict. */
export function questionOf(work: CountedRow['work'], number: number): CountedQuestion {
  const key = `bench-${String((number * 7_919) % KEYS).padStart(10, '0')}`;
  const partition = partitionOfKey(key, PARTITIONS);
  if (work === 'put' || work === 'get') return { question: { type: work, key }, partition };
  let bucket = key;
  if (work === 'two partitions') while (partitionOfKey(bucket, PARTITIONS) === partition) bucket += '+';
  const parameters = { '@a': `${key}/a`, '@b': `${bucket}/b`, '@value': VALUE_TEXT };
  return { question: { type: 'script', script: SCRIPT, parameters }, partition };
}
