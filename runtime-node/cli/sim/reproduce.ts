/** `wavetank reproduce`: writes a script that shows a finding of the comparison without Wavetank. */

import { basename, dirname, resolve } from 'node:path';
import { Command } from 'commander';
import { quoted } from '../../adapter/support/quoted.js';
import { loadSystem } from '../../tools/systems/load-system.js';
import { printResult, withJsonOption, type JsonFlag } from '../shared/json-option.js';
import { refuseArguments, refuseCaught } from '../shared/refuse.js';
import { withChosenSystem, readScenario } from './scenario-file.js';
import { trySystem } from './system-file.js';
import { writeOutput } from '../../adapter/support/output-file.js';
import { FAILURE_FOLDER } from '../../adapter/support/ignored-folder.js';

interface ReproduceFlags extends JsonFlag {
  readonly system?: string;
}

export function reproduceCommand(): Command {
  return withJsonOption(new Command('reproduce'))
    .description('turn a finding of the comparison into a script that needs only Node, pg and Postgres')
    .argument('<file>', 'the scenario of the finding. The script gets its name, with the ending .mjs')
    .option('--system <file>', 'the file that exports the system (default: wavetank.system.*)')
    .addHelpText(
      'after',
      `
The script starts your unchanged service on a database of its own, and holds or interrupts the request at each of up
to 60 statements. It exits with 1 if the bug shows, and with 0 after the fix. Outside hosts give their recorded
answers. Private values get stand-ins, but the rows of your tests are in it. TypeScript needs tsx, or a Node that runs it.
It carries the old schema, so give it a fix of the schema as an argument: node FILE.mjs MIGRATION.sql.

The schema and the service log in as a temporary role that owns only that database. The script stops before it starts the
service if the schema needs more, as for the extension dblink. The service can start no other program than Node.

It covers races, broken connections, failed calls and kills that leave wrong rows or calls. It refuses findings with jobs,
Valkey, SMTP or caches, and schemas with policies. The script cannot run a native driver, such as that of Prisma 5.

Exit codes: 0 written, 2 bad input, or the finding is not covered.

Examples:
  wavetank reproduce wavetank-failure-files/1.json`,
    )
    .action(reproduce);
}

async function reproduce(file: string, given: ReproduceFlags, command: Command): Promise<void> {
  const flags = await withChosenSystem(file, given, command);
  const system = await loadSystem(flags.system).catch((error: unknown) => refuseCaught(command, error));
  const scenario = readScenario(file, system, command);
  // The help of other commands does not load the simulator of programs.
  const { reproductionOf } = await import('../../tester/reproduction/reproduction.js');
  const { NotCovered } = await import('../../tester/reproduction/evidence.js');
  const text = await trySystem(flags.system, command, () => {
    try {
      return reproductionOf(system, scenario, flags.system ?? '');
    } catch (error) {
      if (!(error instanceof NotCovered)) throw error;
      return refuseArguments(
        command,
        `${file} cannot become a script, because ${error.message}. \`wavetank view\` can share its trace`,
      );
    }
  });
  const script = `${file.replace(/\.jsonl?$/, '')}.mjs`;
  try {
    // The script of an earlier finding may be replaced, but no file of the user.
    writeOutput(script, text, { isNew: basename(dirname(resolve(script))) !== FAILURE_FOLDER });
  } catch (error) {
    refuseCaught(command, error);
  }
  printResult(
    flags,
    { script },
    `Wrote ${script}. It holds the rows of your tests, so read it before you share it. Run it with:\n  DATABASE_URL=postgres://postgres@localhost/postgres node ${quoted(script)}`,
  );
}
