/** `wavetank entity`: the state, history, timers and outbox of entities, and their stuck messages. */

import { Command, InvalidArgumentError } from 'commander';

import { entityKey } from '../../../core/operations/entity-command.js';
import { requestAdmin } from '../../store/client/admin-request.js';
import { askCluster } from '../../store/client/cluster-client.js';
import { followIds, type IdPage } from '../../store/protocol/entity-pages.js';
import {
  addressIn,
  hiddenOutboxText,
  historyTable,
  idsPath,
  jsonOf,
  outboxTable,
  pathOf,
  readHistory,
  revisionText,
  stuckTable,
  timerTable,
  uncheckedPartitions,
  type Cells,
  type EntityAddress as Address,
  type ShownRevision as Revision,
} from '../../store/protocol/entity-views.js';
import type { StuckAnswer } from '../../store/protocol/outbox-answers.js';
import { table } from '../../adapter/support/table.js';
import { wholeNumber } from '../shared/arguments.js';
import { ExitCode } from '../shared/exit-codes.js';
import { askOf, EXIT_CODES, tell, withAskOptions, type AskFlags } from './members.js';
import { eraseEverywhere } from './retention-requests.js';

/** An error that ends the command with its message and exit code. */
class NoAnswer extends Error {
  readonly exitCode: number;
  constructor(message: string, exitCode: number) {
    super(message);
    this.exitCode = exitCode;
  }
}

const ASK_ANOTHER = { isUncertain: false };
const ENTITY = 'the entity, as NAME/ID';

export function entityCommand(): Command {
  const command = new Command('entity')
    .description('look into entities, retry or drop their stuck messages, and erase them')
    .addHelpText(
      'after',
      `
A dropped call gets a result with an unknown outcome. A dropped message that is on its way may still be handled.
\`stuck\`, \`retry\` and \`drop\` also take the calls and timers of a replicated service, which appears as NAME/1.
${EXIT_CODES}

Examples:
  wavetank entity list account
  wavetank entity show account/ada
  wavetank entity stuck
  wavetank entity erase user/ada`,
    );
  const add = (name: string, about: string): Command =>
    withAskOptions(command.command(name).description(about))
      .showHelpAfterError('(add --help to see what is expected)')
      .exitOverride();
  add('list', 'list the ids of a type, in no order')
    .argument('<name>', 'the type')
    .argument('[prefix]', 'the beginning of the ids', '')
    .action((name: string, prefix: string, flags: AskFlags) => reporting(list(flags, name, prefix)));
  add('show', 'show the state, the timers and the outbox')
    .argument('<entity>', ENTITY, addressOf)
    .action((address: Address, flags: AskFlags) => reporting(show(flags, address)));
  add('history', 'show the newest messages')
    .argument('<entity>', ENTITY, addressOf)
    .option('--last <count>', 'how many revisions', wholeNumber('--last', 1), 20)
    .action((address: Address, flags: AskFlags & { readonly last: number }) =>
      reporting(history(flags, address, flags.last)),
    );
  add('stuck', 'list the stuck messages that the given nodes know').action((flags: AskFlags) =>
    reporting(stuck(flags)),
  );
  for (const [verb, about] of [
    ['retry', 'try a stuck message again now'],
    ['drop', 'remove a message from an outbox'],
  ] as const) {
    add(verb, about)
      .argument('<entity>', 'the sender, as NAME/ID', addressOf)
      .argument('<message>', 'the id of the message')
      .action(async (address: Address, message: string, flags: AskFlags) =>
        tell(
          await askCluster(askOf(flags), {
            method: 'POST',
            path: `/v1/outboxes/${verb}`,
            body: { ...address, message },
          }),
          flags.json === true,
        ),
      );
  }
  add('erase', 'remove an entity with its history from memory and disk, permanently')
    .argument('<entity>', ENTITY, addressOf)
    .option('--no-compact', 'leave the files as they are, to erase more before one `wavetank compact`')
    .action(async ({ name, id }: Address, flags: AskFlags & { readonly compact: boolean }) =>
      tell(await eraseEverywhere(askOf(flags), entityKey(name, id), flags.compact), flags.json === true),
    );
  return command;
}

function addressOf(text: string): Address {
  const address = addressIn(text);
  if (address === undefined) throw new InvalidArgumentError('Write NAME/ID, such as account/ada.');
  return address;
}

async function reporting(work: Promise<void>): Promise<void> {
  await work.catch((error: unknown) => {
    if (!(error instanceof NoAnswer)) throw error;
    process.stderr.write(`${error.message}\n`);
    process.exitCode = error.exitCode;
  });
}

async function get<Answer>(flags: AskFlags, path: string): Promise<Answer> {
  const { tls, token, ...target } = askOf(flags);
  const result = await requestAdmin<{
    readonly status: number;
    readonly fields: Readonly<Record<string, unknown>>;
  }>(
    { ...target, connections: { ...tls, token } },
    {
      method: 'GET',
      path,
      judge: ({ status, fields }) =>
        fields === undefined || status >= 500 ? ASK_ANOTHER : { answer: { status, fields } },
    },
  );
  if (result.type === 'Refused') throw new NoAnswer(`refused: ${result.reason}`, ExitCode.no);
  if (result.type !== 'Answered')
    throw new NoAnswer(`the cluster does not answer: ${result.reason}`, ExitCode.unreachable);
  const { status, fields } = result.answer;
  if (status !== 200) throw new NoAnswer(String(fields['message']), ExitCode.no);
  return fields as Answer;
}

/** Replaces control characters, because ids and errors come from users and must not control the terminal. */
function print(text: string): void {
  process.stdout.write(`${text.replace(/(?!\n)\p{Cc}/gu, '\uFFFD')}\n`);
}

async function list(flags: AskFlags, name: string, prefix: string): Promise<void> {
  const pageAt = (cursor: string): Promise<IdPage> => get(flags, idsPath({ name, prefix, cursor }));
  for await (const id of followIds(pageAt))
    print(flags.json === true || id.includes('\n') ? JSON.stringify(id) : id);
}

const tableOf = ({ head, rows }: Cells): string => table(head, rows).trimEnd();

async function show(flags: AskFlags, address: Address): Promise<void> {
  const found = await get<Revision>(flags, pathOf(address));
  if (flags.json === true) return print(jsonOf(found));
  print(`${revisionText(found)}\nstate ${jsonOf(found.state)}`);
  for (const cells of [timerTable(found), outboxTable(found)])
    if (cells.rows.length > 0) print(`\n${tableOf(cells)}`);
  if (found.outboxCount !== undefined) print(hiddenOutboxText(found));
}

async function history(flags: AskFlags, address: Address, count: number): Promise<void> {
  const found = await readHistory(await get<Revision>(flags, pathOf(address)), count, (revision) =>
    get<Revision>(flags, pathOf(address, revision)).catch((error: unknown) => {
      if (!(error instanceof NoAnswer) || error.exitCode !== ExitCode.no) throw error;
      return undefined;
    }),
  );
  print(flags.json === true ? jsonOf(found) : tableOf(historyTable(found)));
}

async function stuck(flags: AskFlags): Promise<void> {
  const asked = await Promise.allSettled(
    flags.endpoints.map((endpoint) =>
      get<StuckAnswer>({ ...flags, endpoints: [endpoint] }, '/v1/outboxes/stuck'),
    ),
  );
  const answers = asked.flatMap((each) => (each.status === 'fulfilled' ? each.value : []));
  if (answers.length === 0) throw (asked[0] as PromiseRejectedResult).reason;
  const unchecked = uncheckedPartitions(answers);
  const items = answers.flatMap((answer) => answer.stuck);
  const count = answers.reduce((sum, answer) => sum + answer.count, 0);
  if (flags.json === true) return print(jsonOf({ stuck: items, count, unchecked }));
  if (count > 0) print(tableOf(stuckTable(items)));
  print(items.length < count ? `${count} stuck, of which ${items.length} are shown` : `${count} stuck`);
  if (unchecked.length > 0)
    print(`not checked, because no node of --endpoints leads them: partitions ${unchecked.join(', ')}`);
}
