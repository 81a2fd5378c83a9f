/** A copy of the folder after each write of its conversion is what `kill -9` would leave at that moment. */

import { cpSync, promises as fs } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { Level } from 'level';
import { expect, vi } from 'vitest';

import { isStateKey } from '../../core/actors/background-writer/journal.js';
import { CLUSTER_VERSION_RECORD, PREVIOUS_VERSION } from '../../core/versions/cluster-version.js';
import { startEmbedded } from '../../runtime-node/embedded/index.js';
import type { DatabaseEngine } from '../../runtime-node/adapter/storage/database.js';
import { LEVELDB } from '../../runtime-node/adapter/storage/leveldb.js';
import { DATA_PREFIX, machineKey } from '../../runtime-node/adapter/storage/record.js';
import { openNodeData } from '../../runtime-node/store/assembly.js';
import { SILENT_LOG } from '../../runtime-node/adapter/support/log.js';
import { startParts } from '../../runtime-node/adapter/support/open-parts.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { sampleOf } from '../support/tiers.js';
import { expectAll, fill, oneNode, post, restart } from './one-node.js';
import { importRelease, NEWEST_RELEASE, releaseProgram, type ReleaseNumber } from './release.js';

const NODE = { partitions: 2, cluster: 'wavetank' };

/** Opens the folder as a server does, and returns its record of the cluster version. */
function convert(folder: string, database?: DatabaseEngine): Promise<unknown> {
  const identity = { ...NODE, node: 1, voters: [1] };
  const options = { folder, identity, database, hasOthers: false, keepsOldFormat: true, log: SILENT_LOG };
  return startParts(async (parts) => {
    const { storage, stored } = await openNodeData(options, parts);
    await storage.close();
    return stored.find(({ key }) => key === CLUSTER_VERSION_RECORD)?.value;
  });
}

/** The log's files do not drop such records, so a later start would find them again. */
async function logInDatabase(folder: string): Promise<readonly string[]> {
  await using database = new Level(folder);
  const keys = await database.keys({ gte: DATA_PREFIX }).all();
  return keys.filter((key) => key.startsWith(DATA_PREFIX) && !isStateKey(machineKey(key)));
}

async function statesOfConversion(folder: string): Promise<readonly string[]> {
  const copies = await temporaryFolder();
  const states: string[] = [];
  // A module that is first loaded during the conversion keeps the spies, and later test files call it.
  let isConverting = true;
  function keep(): void {
    states.push(join(copies, `${states.length}`));
    cpSync(folder, states.at(-1) as string, { recursive: true });
  }
  function keepAfter(owner: object, method: string): void {
    const methods = owner as Record<string, (...args: unknown[]) => Promise<unknown>>;
    const original = methods[method] as (typeof methods)[string];
    vi.spyOn(methods, method).mockImplementation(async function (this: unknown, ...args) {
      const result = await original.apply(this, args);
      if (isConverting) keep();
      return result;
    });
  }
  const database: DatabaseEngine = {
    ...LEVELDB,
    async open(...args) {
      const opened = await LEVELDB.open(...args);
      const batch = opened.batch();
      keepAfter(Object.getPrototypeOf(batch) as object, 'write');
      return opened;
    },
  };
  const file = await fs.open(copies);
  await file.close();
  for (const method of ['sync', 'datasync']) keepAfter(Object.getPrototypeOf(file) as object, method);
  for (const method of ['rename', 'mkdir']) keepAfter(fs, method);
  syncBuiltinESMExports();
  try {
    await convert(folder, database);
  } finally {
    isConverting = false;
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  }
  keep();
  return states;
}

interface History {
  readonly beganAt: ReleaseNumber;
  /** This release has finalized the folder, and was killed at once. */
  readonly finalizedBy?: ReleaseNumber;
}

const IN_GATE: readonly History[] = [{ beganAt: 1 }, { beganAt: 5 }];
const FURTHER: readonly History[] = [
  ...([2, 3, 4, 6, 7, 8] as const).map((beganAt) => ({ beganAt })),
  { beganAt: 1, finalizedBy: 4 },
  { beganAt: 2, finalizedBy: 6 },
];

sampleOf([...IN_GATE, ...FURTHER], IN_GATE.length)(
  'a crash after any write of the conversion loses nothing: %o',
  async ({ beganAt, finalizedBy }) => {
    const { cluster, client } = await oneNode([]);
    await restart(cluster, client, releaseProgram(beganAt));
    await fill(client);
    if (finalizedBy !== undefined) {
      await restart(cluster, client, releaseProgram(finalizedBy));
      await post(cluster, '/v1/cluster/upgrade/finalize');
    }
    await cluster.kill(1);
    const newest = await importRelease<{ startEmbedded: typeof startEmbedded }>(
      NEWEST_RELEASE,
      'runtime-node/embedded/index.js',
    );

    const states = await statesOfConversion(cluster.folderOf(1));

    expect(states.length).toBeGreaterThan(4);
    for (const folder of states) {
      cpSync(folder, `${folder}-back`, { recursive: true });
      expect(await convert(folder), folder).toEqual({
        type: 'ClusterVersion',
        version: PREVIOUS_VERSION,
        ...(beganAt > 1 && { beganLater: true }),
      });
      expect(await logInDatabase(folder), folder).toEqual([]);
      await using ours = await startEmbedded({ ...NODE, folder });
      await expectAll(ours);
      await using theirs = await newest.startEmbedded({ ...NODE, folder: `${folder}-back` });
      await expectAll(theirs);
    }
  },
);
