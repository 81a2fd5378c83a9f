/** Mistakes in converting and reading what earlier releases have stored. Each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('upgrades');
const CONVERTED = 'core/versions/migrations/converted-version.ts';
const OLDER = 'runtime-node/adapter/storage/migrations/older-version.ts';
const OLD_LOG = 'runtime-node/adapter/storage/migrations/log-in-database.ts';
const PEERS = 'runtime-node/adapter/upgrades/peer-versions.ts';

export const STORE_READERS: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/node/upgrade.test.ts': [
    bug(
      'first-version-forgotten',
      'a converted folder forgets that its cluster began at the first version',
      edit(CONVERTED, 'ofFormat > FIRST_CLUSTER_VERSION', 'true'),
    ),
    bug(
      'first-version-rule-lost',
      'the entries of the first version archive revisions by the newest rule',
      edit('core/actors/consensus/applying.ts', 'entry.isUpgraded !== true &&', 'false &&'),
    ),
  ],
  'test/runtime-node/store/storage/upgrade.test.ts': [
    bug(
      'old-log-not-copied',
      'the log of the first release is deleted without a copy',
      edit(OLD_LOG, 'if (changes.length > 0) yield changes;', ''),
    ),
    bug(
      'version-key-of-user',
      "a user's machine raises the format of its folder with a key",
      edit('runtime-node/adapter/storage/open.ts', 'options.storesVersion === true &&', ''),
    ),
  ],
  'test/runtime-node/adapter/storage/filed-records.test.ts': [
    bug(
      'old-records-not-read',
      'the records that an earlier release has left in LevelDB are not found',
      edit(
        'runtime-node/adapter/storage/filed-records.ts',
        'place.file === removedFile) return own;',
        'place.file === removedFile) return undefined;',
      ),
    ),
  ],
  'test/runtime-node/adapter/storage/load-records.test.ts': [
    bug(
      'records-in-order-of-log',
      'the records of a used folder are read in the order of its files',
      edit(
        'runtime-node/adapter/storage/load-records.ts',
        'inKeyOrder([...state, ...logged])',
        '[...state, ...logged]',
      ),
    ),
    bug(
      'version-record-comes-last',
      'a conversion puts its new record behind all others',
      edit(OLDER, 'return inKeyOrder([', 'return Array.from(['),
    ),
  ],
  'test/runtime-node/store/storage/unsynced-writes.test.ts': [
    bug(
      'cleared-range-not-synced',
      'the removal of a range from LevelDB waits for the sync of a later batch',
      edit('runtime-node/adapter/storage/database.ts', 'write({ sync: true })', 'write({ sync: false })'),
    ),
    bug(
      'removed-places-not-synced',
      'the removal of a record in a file waits for the sync of a later batch',
      edit(
        'runtime-node/adapter/storage/filed-records.ts',
        'batch.write({ sync: true })',
        'batch.write({ sync: byKind.size > 0 })',
      ),
    ),
  ],
  'test/upgrades/conversion-crashes.long.test.ts': [
    bug(
      'format-before-version',
      'a crash leaves a folder of the first release with the new format, but without its version',
      edit(OLD_LOG, '.put(key, sealRecord(key, bytes))', ''),
    ),
    bug(
      'conversion-not-repeated',
      'a crash between the format and the record leaves the folder without its version',
      edit(OLDER, 'formatFile.raiseBeforeRecord(', 'formatFile.raise('),
    ),
    bug(
      'half-moved-log-is-used',
      'a start uses a log that a crash has left half copied',
      edit(
        'runtime-node/adapter/storage/claim.ts',
        'return moveLogToFiles(database, folder, ofDatabase, options);',
        'return { identity, log };',
      ),
    ),
  ],
  'test/upgrades/old-peers.long.test.ts': [
    bug(
      'converts-beside-old-peer',
      'a node converts its folder while an old peer runs',
      edit(OLDER, 'await beforeConversion?.(stored, identity);', 'void beforeConversion;'),
    ),
    bug(
      'member-without-address',
      'a node converts its folder although it cannot ask a member',
      edit(PEERS, 'unknown !== undefined &&', 'unknown === null &&'),
    ),
    bug(
      'later-member-not-asked',
      'a node asks only the peers of its command line',
      edit(PEERS, 'new Map([...known, ...peers])', 'new Map([...known.slice(0, 0), ...peers])'),
    ),
  ],
  'test/core/partition/scan.test.ts': [
    bug(
      'old-scan-skips-dead',
      'a scan in the log of release 0.1.0 ends at another key',
      edit('core/partition/scan.ts', 'if (operation.countsDead)', 'if (operation.countsDead === null)'),
    ),
  ],
  'test/core/collections/census.test.ts': [
    bug(
      'old-page-counts-as-dead',
      'a page without a census counts as one without live keys',
      edit(
        'core/collections/census.ts',
        '{ live: count, firstDeathMs: 0,',
        '{ live: 0, firstDeathMs: count,',
      ),
    ),
  ],
  'test/upgrades/generated-workflows.long.test.ts': [
    bug(
      'old-run-gets-new-keys',
      'a run of an earlier release derives its idempotency keys by the newest rule',
      edit(
        'core/workflows/keys.ts',
        'origin === undefined ? rules === 3 : origin.startsWith(BY_REQUEST)',
        'origin !== null || rules === 3',
      ),
    ),
  ],
  'test/upgrades/folders-and-backups.long.test.ts': [
    bug(
      'old-backup-refused',
      'a backup of the first format is refused',
      edit('core/backup/manifest.ts', 'format < 1 ||', 'format < 3 ||'),
    ),
  ],
  'test/runtime-node/store/security/secret-files.test.ts': [
    bug(
      'former-keys-not-tried',
      'a backup that is encrypted with a comment does not open',
      edit('runtime-node/store/backups/packing.ts', ', ...(formerKeys?.encryptionKeys ?? [])]', ']'),
    ),
  ],
};
