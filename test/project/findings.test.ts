/** Every finding and every warning that the product prints, with its kind. A new one must be added here, so its kind is a decision. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { RULES } from '../../sim/system/findings/finding.js';
import { verdictOfKinds } from '../../sim/system/findings/kinds.js';
import { OF_COMMANDS } from '../../sim/system/findings/of-commands.js';
import { OF_MACHINES } from '../../sim/system/findings/of-machines.js';
import { OF_PROGRAMS } from '../../sim/system/findings/of-programs.js';
import { OF_SWEEPS } from '../../sim/system/findings/of-sweeps.js';

const KINDS = {
  broken: [
    'a migration gives every field',
    'answered but not done',
    'commands and reads stay within the limits',
    'different calls have different keys',
    'done twice',
    'error in overlap',
    'forgotten call',
    'half done',
    'ignored write',
    'no command or read crashes',
    'no program throws',
    'no server error without a fault',
    'overtaken job',
    'race',
    'retry doubles',
    'swallowed error',
    'the service answers',
    'the state survives a snapshot',
    'torn rows',
  ],
  untested: [
    'a check compares NaN',
    'a check compares with a misspelt text',
    'a check is given up',
    'a check is never called',
    'a check is not explored',
    'a check is switched off',
    'a check lists a Map as an object',
    'a check names an unknown request',
    'a check reads a missing field',
    'a check reports nothing',
    'a check saw nothing',
    'a condition is never met',
    'a field is unknown',
    'a final request is never sent',
    'a finished step is used again',
    'a goal is never reached',
    'a healthy majority is ready',
    'a program exits often',
    'a run of a stage is undecided',
    'a schedule has an unknown message',
    'a variable outside the state changes',
    'every run ends early',
    'goals share a name',
    'input is dropped',
    'leaders settle',
    'no check is explored',
    'no write has a value',
    'nothing succeeded',
    'nothing was read',
    'sick is no worse than dead',
    'the clients cannot make a spike',
    'the earlier rate returns',
    'the input of a step changes',
    'the order of time is not known',
    'the recorded tables are not loaded',
    'the search gave up',
    'too few requests succeeded',
    'too little was compared',
  ],
  advice: [
    'a batch is too large',
    'a body is not parsed',
    'a call was not recorded',
    'a client goes on without an answer',
    'a client overlaps itself',
    'a condition is not met yet',
    'a cost keeps growing',
    'a database gets no statement',
    'a port is closed',
    'a query always has a row',
    'a query saw no write',
    'a read is not tried',
    'a real secret is read',
    'a request is left out',
    'a request never succeeded',
    'a route replays in part',
    'a start fails',
    'a step compares objects by identity',
    'an entry matches nothing',
    'an entry of accept does not fit',
    'both succeed',
    'checks share a name',
    'deadlock',
    'examples are left out',
    'failed call',
    'failures are left out',
    'failures count as answers',
    'fault as refusal',
    'half done until retry',
    'lost job',
    'mixed orders',
    'no data is sent',
    'no run has shown it',
    'nothing was compared',
    'only default properties',
    'random rows',
    'refused but done',
    'retry fails',
    'side data',
    'slow jobs are not compared',
    'the initial value may differ',
    'the level needs no order of time',
    'the schema differs from the recording',
    'the simulator differs from Node',
    'the state is full',
    'unconfirmed write',
    'undone write',
    'wrong for a while',
  ],
};

/** These files print the advice of the rules above. */
const PRINT_RULES = [
  'runtime-node/tester/init/trial/advice.ts',
  'runtime-node/tools/exercises/grader.ts',
  'sim/tester/processes/words.ts',
  'sim/sweep/comparison-findings.ts',
  'sim/sweep/comparison-summary.ts',
  'sim/system/outcome.ts',
];

/** These warnings are advice of commands that give no verdict. The number is that of the places that print one. */
const OTHER_ADVICE = {
  'runtime-node/cli/cluster/backup-keys.ts': [
    1,
    'a file of keys has lines that are skipped, or a backup needs a former key',
  ],
  'runtime-node/cli/cluster/backup-source.ts': [1, 'the folder of the backups does not exist'],
  'runtime-node/cli/cluster/backup.ts': [1, 'what a node says of its backup'],
  'runtime-node/cli/cluster/recover.ts': [1, 'a read-only folder cannot be locked'],
  'runtime-node/cli/cluster/restore.ts': [3, 'what the restored data lacks'],
  'runtime-node/cli/cluster/workflow.ts': [1, 'what a real run has noted'],
  'runtime-node/cli/sim/view.ts': [1, 'what an exported page shows or leaves out'],
  'runtime-node/service/live/notices.ts': [1, 'what the nodes say of their health'],
  'runtime-node/service/modules/load-module.ts': [1, 'the named file is older than its source'],
  // It becomes an error at the end of the process.
  'runtime-node/service/check/awaited.ts': [1, 'nothing awaits a check yet'],
} as const;

const ROOT = join(import.meta.dirname, '../..');
const SOURCES = ['core', 'sim', 'runtime-node'].flatMap((part) =>
  readdirSync(join(ROOT, part), { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.tsx?$/.test(file))
    .map((file) => `${part}/${file.replaceAll('\\', '/')}`)
    .map((file) => ({ file, text: readFileSync(join(ROOT, file), 'utf8') })),
);

it.each(Object.entries(KINDS))('these rules are of the kind %s', (kind, names) => {
  const actual = Object.entries(RULES).flatMap(([name, each]) => (each === kind ? name : []));

  expect(actual.sort()).toEqual(names);
});

it('no two tables have a rule of one name', () => {
  const names = [OF_SWEEPS, OF_MACHINES, OF_PROGRAMS, OF_COMMANDS].flatMap((table) => Object.keys(table));

  expect(names).toEqual(Object.keys(RULES));
});

it('the product raises each rule', () => {
  const raising = SOURCES.filter(({ file }) => !file.startsWith('sim/system/findings/of-'));

  expect(
    Object.keys(RULES).filter((name) => !raising.some(({ text }) => text.includes(`'${name}'`))),
  ).toEqual([]);
});

it('the product prints no other warning', () => {
  const printing = SOURCES.filter(({ file }) => !PRINT_RULES.includes(file)).flatMap(({ file, text }) => {
    const places = text.match(/['"`]warning: /g)?.length ?? 0;
    return places === 0 ? [] : [[file, places]];
  });

  expect(Object.fromEntries(printing)).toEqual(
    Object.fromEntries(Object.entries(OTHER_ADVICE).map(([file, [places]]) => [file, places])),
  );
});

it('the worst kind decides the verdict', () => {
  expect(verdictOfKinds(['advice'])).toBe('valid');
  expect(verdictOfKinds(['advice', 'untested'])).toBe('unknown');
  expect(verdictOfKinds(['untested', 'broken', 'advice'])).toBe('invalid');
});
