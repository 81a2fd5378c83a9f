/** Mistakes in what leaves the computer, and in the restart of `serve`. No sweep reaches them, so each is listed under its test. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('runtime');

export const OUTPUTS: Readonly<Record<string, readonly Bug[]>> = {
  'test/runtime-node/tester/programs/private-data.test.ts': [
    bug(
      'file-has-private-value',
      'a file is written with its private values',
      edit('runtime-node/adapter/support/output-file.ts', 'hidden(text)', 'text'),
    ),
    bug(
      'report-has-private-value',
      'a report is printed with its private values',
      edit('runtime-node/adapter/support/terminal.ts', 'hidden(text)', 'text'),
    ),
    bug(
      'error-has-private-value',
      'the error of a test has private values',
      edit('runtime-node/service/check/awaited.ts', 'hideInError(error);', ''),
    ),
    bug(
      'replay-keeps-marks',
      'a replay gives the marks to the programs',
      edit('runtime-node/cli/sim/replay.ts', 'filledInRun(text)', 'text'),
    ),
    bug(
      'failure-files-in-git',
      'git commits the files of a failure',
      edit('runtime-node/adapter/support/ignored-folder.ts', '!existsSync(file)', 'false'),
    ),
  ],
  'test/runtime-node/store/backups/stores.test.ts': [
    bug(
      'restored-folders-in-git',
      'git commits the data of a restored or recovered cluster',
      edit(
        'runtime-node/store/backups/new-cluster.ts',
        'if (only === undefined) makeIgnoredFolder(aside);',
        'if (false) makeIgnoredFolder(aside);',
      ),
    ),
  ],
  'test/runtime-node/adapter/support/known-values.test.ts': [
    bug(
      'escaped-piece-shown',
      'a cut value is shown in JSON within JSON',
      edit(
        'runtime-node/adapter/support/private/private-pieces.ts',
        "while (text[place] === '\\\\')",
        "while (text[place] === '')",
      ),
    ),
    bug(
      'rest-beside-part-shown',
      'a cut value is shown beside the mark of one of its parts',
      edit(
        'runtime-node/adapter/support/private/private-pieces.ts',
        'surroundings.get(mark) ?? []',
        "surroundings.get('') ?? []",
      ),
    ),
    bug(
      'encoded-rest-shown',
      'the mark of encoded text holds a piece of a value',
      edit('runtime-node/adapter/support/private/private-values.ts', 'hideRest(hidden)', 'hidden'),
    ),
    bug(
      'escaped-shell-value-missed',
      'a value of the shell is not noticed in JSON within JSON',
      edit(
        'runtime-node/adapter/support/private/shell-values.ts',
        'withoutEscapes(text).match',
        'text.match',
      ),
    ),
    bug(
      'cut-value-shown',
      'a private value is shown where it was cut',
      edit(
        'runtime-node/adapter/support/private/known-values.ts',
        'hidePieces(hideWhole(hideBytes(text)))',
        'hideWhole(hideBytes(text))',
      ),
    ),
    bug(
      'cut-signature-shown',
      'the signature of a token is shown where it was cut',
      edit('runtime-node/adapter/support/private/known-values.ts', ', ...signatures]', ']'),
    ),
  ],
  'test/runtime-node/tester/requests/recording/unused-secrets.test.ts': [
    bug(
      'unused-secret-copied',
      'init copies the secrets of unused rows',
      edit('runtime-node/tester/requests/recording/unused-secrets.ts', 'if (isUsed(secret))', 'if (secret)'),
    ),
    bug(
      'compared-secret-replaced',
      'init replaces a secret that the database compares',
      edit('runtime-node/tester/requests/recording/unused-secrets.ts', 'cells.some(namesRow)', 'false'),
    ),
  ],
  'test/integration/self-restart.long.test.ts': [
    bug(
      'restart-changed-environment',
      "a restart gets the environment that the user's file has changed",
      edit('runtime-node/cli/cluster/restart.ts', '{ ...env, [HUNG', '{ ...process.env, [HUNG'),
    ),
    bug(
      'restart-counts-signal-twice',
      'a signal to all processes stops a restarted node at once',
      edit('runtime-node/cli/shared/signals.ts', 'spareSignals = 1', 'spareSignals = 0'),
    ),
  ],
};
