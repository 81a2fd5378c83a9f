/** Mistakes in the operation of a replicated service. Each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('state machine');

export const REPLICATED_OPERATION: Readonly<Record<string, readonly Bug[]>> = {
  'test/sim/replicated/older-copy.test.ts': [
    bug(
      'replicated-shape-without-replica',
      'a node that drops its older copy checks the shape of nothing',
      edit(
        'core/replicated/machine.ts',
        'state.replica !== undefined && state.replica.service?.shape',
        'state.replica?.service?.shape',
      ),
    ),
    bug(
      'replicated-older-copy-unnoticed',
      'an older copy of a folder stays a member',
      edit('core/replicated/older-copy.ts', 'isBehind(marks.own, known)', 'known.reached < 0'),
    ),
  ],
  'test/core/replicated/older-copy.test.ts': [
    bug(
      'replicated-older-copy-heard',
      'a node takes the messages of a copy that it knows to be older',
      edit('core/replicated/machine.ts', 'if (isOutdated(work, message))', 'if (false)'),
    ),
    bug(
      'replicated-older-copy-catches-up',
      'an older copy passes when it has written as much as it lost',
      edit('core/replicated/marks.ts', 'mark.began < known.reached', 'mark.reached < known.reached'),
    ),
    bug(
      'replicated-mark-unsynced',
      'a mark shows writes that are not durable',
      edit('core/replicated/older-copy.ts', 'findLast(({ write }) => write <= durableWrite)', 'at(-1)'),
    ),
    bug(
      'replicated-marks-unsaved',
      'a restart forgets the marks of the others',
      edit('core/replicated/older-copy.ts', 'others: found.marks', 'others: []'),
    ),
    bug(
      'replicated-marks-not-relayed',
      'only the leader knows the marks of the followers',
      edit('core/replicated/older-copy.ts', "body.type === 'Heartbeat'", 'false'),
    ),
    bug(
      'replicated-marks-grow',
      'the marks of former members stay',
      edit('core/replicated/older-copy.ts', 'isMember(config, member)', 'config !== undefined'),
    ),
  ],
  'test/core/recovery/replicated.test.ts': [
    bug(
      'replicated-recovery-old-code',
      'a recovery accepts code that cannot start',
      edit('core/recovery/replicated.ts', 'codeAt(code, replica.version);', ''),
    ),
    bug(
      'replicated-effect-keys-repeat',
      'two restores give their effects the same keys',
      edit('core/replicated/proposing.ts', 'finish(mixText(0, work.state.run))', '0'),
    ),
    bug(
      'replicated-recovery-drops-tail',
      'a recovery drops the entries that are not known to be committed',
      edit('core/recovery/replicated.ts', 'index <= raft.log.lastIndex', 'index <= raft.commit'),
    ),
    bug(
      'replicated-recovery-counts-copy',
      'an older copy counts for the majority of a recovery',
      edit('core/recovery/replicated.ts', '!isOlderCopy(each)', 'true'),
    ),
    bug(
      'replicated-recovery-other-code',
      'a recovery accepts code that makes another state',
      edit('core/recovery/replicated.ts', '!acceptsOtherState', 'false'),
    ),
  ],
  'test/runtime-node/service/machines/replicated-operation.test.ts': [
    bug(
      'unused-setting-accepted',
      'a machine starts with a setting that it does not use',
      edit(
        'runtime-node/service/machines/settings.ts',
        'return noEffectOf(`the setting ${name}`, isReplicated);',
        'continue;',
      ),
    ),
    bug(
      'replicated-backup-lags',
      'a backup lacks acknowledged commands',
      edit('runtime-node/store/replicated/backups.ts', 'state.applied >= committed', 'true'),
    ),
    bug(
      'replicated-may-stop-twice',
      'a node that was just stopped counts for the quorum',
      edit(
        'runtime-node/service/machines/operator-routes.ts',
        '(heardMsAgo ?? Infinity) <= waitedMs',
        'true',
      ),
    ),
    bug(
      'replicated-copy-calls-original',
      'a moved cluster calls its old addresses',
      edit('runtime-node/service/machines/addresses.ts', 'hasMoved && flags.has(node)', 'false'),
    ),
  ],
};
