/** Mistakes in the conversion of what waits for a later version of the code. Each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('state machine');

export const MIGRATIONS: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/service/machines/replicated-converting.test.ts': [
    bug(
      'command-skips-versions',
      'a command goes only through the newest `migrateCommand`',
      edit('core/replicated/code.ts', 'leader === undefined && next !== code', 'next !== code'),
    ),
    bug(
      'timer-converted-twice',
      'a converted timer keeps its version',
      edit('core/replicated/agenda.ts', 'Math.max(version, convertedTo)', 'version'),
    ),
    bug(
      'idle-version-counts-for-timer',
      'a `migrateCommand` is told a version that has not converted the timer',
      edit('core/replicated/converting.ts', 'item.type, command, writer)', 'item.type, command, version)'),
    ),
    bug(
      'idle-version-counts-for-command',
      'a `migrateCommand` is told a version that has not converted the command',
      edit(
        'core/replicated/code.ts',
        'undefined) continue;\n    current',
        'undefined) { from = next.version; continue; }\n    current',
      ),
    ),
    bug(
      'converter-forgotten',
      'the agenda does not keep the last version that has converted it',
      edit('core/replicated/agenda.ts', 'Math.max(version, convertedBy)', 'version'),
    ),
    bug(
      'converted-rows-dropped',
      'a migration drops the converted calls',
      edit('core/replicated/converting.ts', 'table === TABLE.Call', 'false'),
    ),
    bug(
      'result-of-stale-call',
      'a result gets the command from before the migration',
      edit('core/replicated/proposing.ts', 'itemOfResult(call, ', 'itemOfResult(open.call, '),
    ),
    bug(
      'unknown-result-converted',
      'a call is converted although `migrateCommand` replaces its result',
      edit('core/replicated/converting.ts', 'result === placeholder ?', 'true ?'),
    ),
    bug(
      'needed-conversion-skipped',
      'a command runs without a `migrateCommand` that it waits for',
      edit('core/replicated/deciding.ts', 'lack === undefined ?', 'true ?'),
    ),
    bug(
      'throwing-conversion-ignored',
      'a migration goes on after `migrateCommand` has thrown',
      edit('core/replicated/converting.ts', 'next.version > from', 'false'),
    ),
    bug(
      'old-timers-stay',
      'the timers that release 0.6.0 has left stay unconverted',
      edit('core/replicated/migration.ts', 'hasOldAgenda(tip) ?', 'false ?'),
    ),
    bug(
      'gap-of-versions-closed',
      'a timer is converted without the versions that the definition lacks',
      edit('core/replicated/converting.ts', '!mayLackVersions(code, first) && ', ''),
    ),
    bug(
      'founded-at-newest-version',
      'a cluster begins with a version that a founder lacks',
      edit('core/replicated/founding.ts', 'firstReplica(codeOfAll(work)', 'firstReplica(work.code'),
    ),
  ],
  'test/core/replicated/context.test.ts': [
    bug(
      'context-lists-functions',
      'a stored context has functions',
      edit(
        'core/replicated/context.ts',
        '    configurable: true,\n    get(',
        '    configurable: true,\n    enumerable: true,\n    get(',
      ),
    ),
  ],
  'test/sim/replicated/history.test.ts': [
    bug(
      'sweep-begins-at-previous',
      'a sweep begins only one version back',
      edit('sim/replicated/storms.ts', 'earlierVersions > 1 &&', 'false &&'),
    ),
    bug(
      'early-upgrade-never-fails',
      'a run that begins early never fails',
      edit('sim/replicated/history.ts', 'throw new PropertyBroken(', 'void new PropertyBroken('),
    ),
    bug(
      'no-client-two-behind',
      'no client stays more than one version behind',
      edit('sim/replicated/clients.ts', '[old, oldest]', '[old]'),
    ),
    bug(
      'replicated-calls-share-key',
      'the calls of a replicated service may share a key',
      edit('sim/replicated/outside.ts', 'keys.see(call);', ''),
    ),
  ],
  'test/core/entities/converting.test.ts': [
    bug(
      'entity-timer-unconverted',
      'the timer that migrates an entity is not converted',
      edit('core/entities/handle.ts', '{ ...input, message }, calls)', 'input, calls)'),
    ),
    bug(
      'entity-call-unconverted',
      'the open calls of an entity are not converted',
      edit('core/entities/handle.ts', 'outbox.map((item) => convertedCall(entity, before, item))', 'outbox'),
    ),
  ],
  'test/sim/store/entities/earlier-versions.test.ts': [
    bug(
      'entities-begin-at-previous',
      'a sweep of entities begins only one version back',
      edit('sim/store/entities/earlier-versions.ts', '.slice(0, back)', '.slice(0, 1)'),
    ),
  ],
};
