/** Mistakes in reading what earlier releases have stored for a replicated service. Each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('upgrades');
const ENTRIES = 'core/replicated/migrations/command-entries.ts';

export const REPLICATED_READERS: Readonly<Record<string, readonly Bug[]>> = {
  'test/upgrades/machines.readers.test.ts': [
    bug(
      'old-commands-skipped',
      'the commands of release 0.5.0 do not run',
      edit(ENTRIES, ': applyCommands(applier, replica, index, entry, limits)', ': replica'),
    ),
    bug(
      'old-upgrade-skipped',
      'a change of the version by release 0.5.0 is left out',
      edit(ENTRIES, '? applyUpgrade(applier, replica, index, entry.upgrade)', '? replica'),
    ),
    bug(
      'old-failed-upgrade-counts',
      'a migration of release 0.5.0 that throws changes the version',
      edit(
        ENTRIES,
        '{ ...replica, failedUpgrade: { version,',
        '{ ...replica, version, failedUpgrade: { version,',
      ),
    ),
    bug(
      'old-keys-forgotten',
      'an entry of release 0.5.0 does not use up its key',
      edit(ENTRIES, '{ ...replica, contents, sessions }', '{ ...replica, contents }'),
    ),
    bug(
      'old-refusal-runs',
      'an entry of release 0.5.0 runs although its session had moved on',
      edit(ENTRIES, ' || whyNotRun(replica, index, request, last) !== undefined', ''),
    ),
    bug('old-retry-runs', 'a retry in the log of release 0.5.0 runs again', edit(ENTRIES, 'isRetry || ', '')),
    bug(
      'old-limit-ignored',
      "an entry of release 0.5.0 runs with today's limit",
      edit(
        ENTRIES,
        'clientVersion, maxBytes, isHeapLimit',
        'clientVersion, maxBytes: code.maxBytes, isHeapLimit',
      ),
    ),
    bug(
      'old-digests-ignored',
      'a node that has come to differ under release 0.5.0 leads',
      edit(ENTRIES, 'digest === replica.check[1]', 'true'),
    ),
    bug(
      'replicated-old-entry-late',
      'an entry of release 0.5.0 runs after results',
      edit(ENTRIES, 'if (replica.service !== undefined) return replica;', ''),
    ),
    bug(
      'old-entry-converted-anew',
      'an entry of release 0.5.0 gets another result than it had',
      edit('core/replicated/code.ts', 'leader === undefined && next !== code', 'false'),
    ),
    bug(
      'old-entry-sets-timer',
      'a command that was refused for its timer takes effect',
      edit('core/replicated/context.ts', 'if (leader === undefined)', 'if (false)'),
    ),
    bug(
      'replicated-replay-unchecked',
      'changed code rewrites acknowledged commands at a start',
      edit('core/replicated/machine.ts', 'applied?.index === work.state.applied', 'applied?.index === -1'),
    ),
    bug(
      'old-replay-recovered',
      'changed code rewrites acknowledged commands in a recovery',
      edit('core/recovery/replicated.ts', 'index === applied?.index &&', 'false &&'),
    ),
    bug(
      'replicated-upgraded-is-strict',
      'a cluster of release 0.5.0 gets the new limits',
      edit('core/replicated/results.ts', 'before.now > 0', 'false'),
    ),
    bug(
      'replicated-old-entries-stay',
      'a start after the upgrade still runs old commands',
      edit('core/replicated/snapshots.ts', 'last.service === undefined &&', 'false &&'),
    ),
    bug(
      'old-snapshot-loses-keys',
      'a snapshot of release 0.5.0 loses its sessions',
      edit(
        'core/replicated/parts.ts',
        'table: tables[0] ?? EMPTY_TABLE',
        'table: (service && tables[0]) ?? EMPTY_TABLE',
      ),
    ),
  ],
};
