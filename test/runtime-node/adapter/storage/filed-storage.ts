/** A storage of texts with files of records, as a node has it. */

import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';

import type { StorageChange } from '../../../../core/machine/machine.js';
import { writeNumber } from '../../../../core/machine/units.js';
import type { Storage, StorageOptions } from '../../../../runtime-node/adapter/storage/open.js';
import { textCodec } from '../support/text-codec.js';

export const FILED: Omit<StorageOptions<string>, 'folder'> = {
  identity: { cluster: 'test', node: 1, partitions: 1, voters: [1] },
  codec: textCodec,
  isState: (key) => key.startsWith('state/'),
  fileKindOf: (key) => (key.startsWith('cold/') ? 'cold' : key.startsWith('state/') ? 'warm' : undefined),
};

/** Returns a function that writes, one call at a time. */
export function startWriting<Stored>(storage: Storage<Stored>) {
  let writes = 0;
  let settle: { completed(): void; failed(reason: Error): void };
  storage.start({ completed: () => settle.completed(), failed: (_, why) => settle.failed(new Error(why)) });
  return (...changes: StorageChange<Stored>[]): Promise<void> =>
    new Promise((completed, failed) => {
      settle = { completed, failed };
      storage.write({ type: 'Persist', write: writeNumber((writes += 1)), changes });
    });
}

export const put = (key: string, value: string) => ({ type: 'Put', key, value }) as const;
export const drop = (key: string) => ({ type: 'Drop', key }) as const;

/** The files below the folder that have this text. */
export async function filesWith(folder: string, text: string): Promise<string[]> {
  const found: string[] = [];
  for (const name of await readdir(folder, { recursive: true })) {
    const path = join(folder, name);
    if ((await stat(path)).isFile() && (await readFile(path)).includes(text)) found.push(name);
  }
  return found;
}
