/** `wavetank workflow`: lists and shows the runs of workflows, and signals, cancels, terminates or resumes them, or accepts changes of their code. */

import { Command, InvalidArgumentError, Option } from 'commander';

import { dataCodec } from '../../../core/data/codec.js';
import { readValue, writeValue } from '../../../core/data/tagged-json.js';
import { readStoredError } from '../../../core/entities/errors.js';
import { needsNoAcceptance, type Acceptance } from '../../../core/workflows/control.js';
import { needsPreviousCode } from '../../../core/workflows/previous-code.js';
import type { RunStep } from '../../../core/workflows/run-view.js';
import type { ApplicationClient } from '../../store/client/client.js';
import { isWavetankError } from '../../service/client/error.js';
import {
  addressIn,
  jsonOf,
  outboxTable,
  type Cells,
  type EntityAddress,
} from '../../store/protocol/entity-views.js';
import { NO_SUCH_RUN, type RunHandle, type WorkflowType } from '../../store/protocol/run-handle.js';
import {
  MAX_STEPS,
  RUN_STATUSES,
  runTable,
  runText,
  statusText,
  stepTable,
  whyStuck,
  whyUnchanged,
  type RunChange,
  type ListedRun,
  type RunDescription,
  type RunFilter,
} from '../../store/protocol/run-views.js';
import { table } from '../../adapter/support/table.js';
import { nameText } from '../../adapter/support/terminal.js';
import { wholeNumber } from '../shared/arguments.js';
import { duration } from '../shared/durations.js';
import { ExitCode } from '../shared/exit-codes.js';
import { refuseArguments } from '../shared/refuse.js';
import {
  done,
  failure,
  no,
  PROCESS_IO,
  runService,
  withServiceOptions,
  type CommandResult,
  type ServiceFlags,
} from '../shared/service.js';

type Run = RunHandle<unknown, unknown, unknown>;

interface ListFlags extends ServiceFlags, Omit<RunFilter, 'olderThanMs'> {
  readonly olderThan?: number;
  readonly limit: number;
}

interface ShowFlags extends ServiceFlags {
  readonly last: number;
  readonly open?: true;
}

interface AllFlags extends ServiceFlags {
  readonly all?: true;
}

const RUN = 'the run, as NAME/ID';
const RUNS = `${RUN}; with --all, NAME or NAME/PREFIX`;
const NO_EARLY_SIGNAL =
  'This command sends no signal before the start, because the id may be mistyped. A client can send one';
const HELP = `
Exit codes: 0 done; 1 there is no such run, or its status does not allow it; 2 bad arguments; 3 unknown whether it was done;
69 the cluster does not answer.

Examples:
  wavetank workflow list order --status running --older-than 1h
  wavetank workflow show order/17
  wavetank workflow signal order/17 '{"approved": true}'
  wavetank workflow cancel order/17 'the customer has called'
  wavetank workflow resume --all order
  wavetank workflow accept --all order 'call mail'`;

export function workflowCommand(): Command {
  const command = new Command('workflow')
    .description('list and show the runs of workflows, and signal, cancel or resume them')
    .addHelpText('after', HELP);
  const add = (name: string, about: string): Command =>
    withServiceOptions(command.command(name).description(about))
      .showHelpAfterError('(add --help to see what is expected)')
      .exitOverride();
  add('list', 'list runs of the whole cluster, the oldest first')
    .argument('[name]', 'the workflow; all by default')
    .addOption(new Option('--status <status>', 'only runs with this status').choices(RUN_STATUSES))
    .option(
      '--older-than <time>',
      'only runs that started at least this long ago, such as 90s, 12h or 30d',
      duration,
    )
    .option('--version <number>', 'only runs of this version', wholeNumber('--version', 1))
    .option('--prefix <text>', 'only runs whose ids begin with this')
    .option('--limit <count>', 'stop after this many runs', wholeNumber('--limit', 1), 1_000)
    .action((name: string | undefined, flags: ListFlags) =>
      serve(flags, (client) => list(client, name ?? '', flags)),
    );
  add('show', 'show a run as its steps')
    .argument('<run>', RUN, addressOf)
    .option('--last <count>', 'how many steps', wholeNumber('--last', 0), 50)
    .option('--open', 'only the steps that have not ended')
    .action((address: EntityAddress, flags: ShowFlags) =>
      serve(flags, (client) => show(runAt(client, address), flags)),
    );
  add('signal', 'send a signal to a run that has started')
    .argument('<run>', RUN, addressOf)
    .argument('<json>', 'the signal', signalOf)
    .action((address: EntityAddress, [signal]: [unknown], flags: ServiceFlags) =>
      serve(flags, (client) => change(client, address, 'signal', (run) => run.signal(signal))),
    );
  const addEnd = (verb: string, about: string): Command =>
    add(verb, about)
      .argument('<run>', RUN, addressOf)
      .argument('[reason]', 'it is stored with the run', 'by an operator');
  addEnd('cancel', 'let a run wait for its open calls, run its `finally` blocks, and end')
    .option('--again', 'throw the cancellation once more, for code that has caught it')
    .action((address: EntityAddress, reason: string, flags: ServiceFlags & { readonly again?: true }) =>
      serve(flags, (client) =>
        change(client, address, flags.again ? 'cancel again' : 'cancel', (run) =>
          run.cancel(reason, { again: flags.again === true }),
        ),
      ),
    );
  addEnd('terminate', 'end a run at once, without running its code').action(
    (address: EntityAddress, reason: string, flags: ServiceFlags) =>
      serve(flags, (client) => change(client, address, 'terminate', (run) => run.terminate(reason))),
  );
  add('resume', 'let a failed run go on with the deployed code')
    .argument('<run>', RUNS)
    .option('--all', 'resume all failed runs of a workflow')
    .action((text: string, flags: AllFlags, self: Command) => {
      const { name, id } = runsIn(text, flags, self, 'failed runs');
      return serve(flags, (client) =>
        flags.all
          ? resumeAll(client, name, id)
          : change(client, { name, id }, 'resume', (run) => run.resume()),
      );
    });
  add('accept', 'let a recorded step stand for one to which the deployed code gives another input')
    .argument('<run>', RUNS)
    .argument('<step>', "its place, such as 2.0.1, or the first words of its name, such as 'call mail'")
    .option('--all', 'accept it in all running and failed runs of a workflow')
    .action((text: string, step: string, flags: AllFlags, self: Command) => {
      const { name, id } = runsIn(text, flags, self, 'runs');
      return serve(flags, (client) =>
        flags.all
          ? acceptAll(client, { name, id }, step)
          : change(client, { name, id }, 'accept', () => accept(client, { name, id }, step)),
      );
    });
  return command;
}

/** Parses `NAME/ID`. With `--all`, the id is optional and is a prefix. */
function runsIn(text: string, { all }: AllFlags, command: Command, which: string): EntityAddress {
  const [, name, id = ''] = /^([\w-]+)(?:\/(.*))?$/s.exec(text) ?? [];
  if (name === undefined || (id === '' && !all))
    refuseArguments(command, `write NAME/ID for one run, or --all NAME for all ${which} of a workflow.`);
  return { name, id };
}

function addressOf(text: string): EntityAddress {
  const address = addressIn(text);
  if (address === undefined) throw new InvalidArgumentError('Write NAME/ID, such as order/17.');
  return address;
}

/** The signal is wrapped in a list, because commander replaces a null. */
function signalOf(text: string): [unknown] {
  try {
    return [readValue(text)];
  } catch (error) {
    throw new InvalidArgumentError(
      `Write JSON, such as '"yes"' or '{"approved": true}': ${(error as Error).message}`,
    );
  }
}

function serve(
  flags: ServiceFlags,
  work: (client: ApplicationClient) => Promise<CommandResult>,
): Promise<void> {
  return runService(PROCESS_IO, flags, (client) => work(client as ApplicationClient).catch(refusal));
}

/** Converts an error to the command's result. A message that the run has rejected is reported as refused: it changed nothing. */
function refusal(error: unknown, explain?: (reason: string) => string): CommandResult {
  if (!isWavetankError(error) || error.code !== 'handlerFailed' || error.isOutcomeUnknown)
    return failure(error);
  return no(`refused: ${explain?.(error.reason) ?? ''}${nameText(error.reason)}`, error.code, {
    reason: error.reason,
  });
}

/** All workflows have the default codec, so a name is enough. */
function typeNamed(name: string): WorkflowType<unknown, unknown, unknown> {
  return { kind: 'entity', isWorkflow: true, name, codec: dataCodec() } as never;
}

function runAt(client: ApplicationClient, { name, id }: EntityAddress): Run {
  return client.workflow(typeNamed(name), id);
}

/** Formats a table with escaped cells, so that a line break in user data cannot look like a new row. */
function tableOf({ head, rows }: Cells): string {
  return table(
    head,
    rows.map((cells) => cells.map((cell) => cell && nameText(cell))),
  ).trimEnd();
}

async function list(client: ApplicationClient, name: string, flags: ListFlags): Promise<CommandResult> {
  const { status, olderThan: olderThanMs, version, prefix, limit } = flags;
  const found: ListedRun[] = [];
  for await (const run of client.runs(typeNamed(name), { status, olderThanMs, version, prefix }))
    if (found.push(run) > limit) break;
  const hasMore = found.length > limit;
  const runs = found.slice(0, limit).sort((a, b) => a.startedAt - b.startedAt);
  const count = hasMore
    ? `${limit} of more runs, which may be older: use a filter, or raise --limit`
    : `${runs.length} run${runs.length === 1 ? '' : 's'}`;
  return done(runs.length === 0 ? count : `${tableOf(runTable(runs))}\n${count}`, 'listed', {
    runs,
    hasMore,
  });
}

async function show(handle: Run, { last, open }: ShowFlags): Promise<CommandResult> {
  const newest = await handle.describe({ steps: Math.min(last, MAX_STEPS), open });
  if (newest === undefined) return no(NO_SUCH_RUN, 'notFound');
  let steps: readonly RunStep[] = newest.steps;
  let { earlierSteps } = newest;
  while (earlierSteps > 0 && steps.length < last) {
    const page = await handle.describe({
      steps: Math.min(last - steps.length, MAX_STEPS),
      before: earlierSteps,
      open,
    });
    // Skip steps that are already listed. Pages may overlap if the run has advanced between the requests.
    const known = new Set(steps.map(({ place }) => place));
    steps = [...(page?.steps.filter(({ place }) => !known.has(place)) ?? []), ...steps];
    earlierSteps = page?.earlierSteps ?? 0;
  }
  const run = JSON.parse(writeValue({ ...newest, steps, earlierSteps })) as RunDescription;
  const stuck = whyStuck(run);
  const lines = [
    runText(run),
    stuck !== undefined && `stuck  ${nameText(stuck)}`,
    run.error !== undefined && `reason ${nameText(run.error)}`,
    ...warningLines(run),
    `input  ${jsonOf(run.input)}`,
    'output' in run && `output ${jsonOf(run.output)}`,
    steps.length > 0 && `\n${tableOf(stepTable(run.steps))}`,
    earlierSteps > 0 && `${earlierSteps} earlier steps are not shown: raise --last`,
    run.stuck.length > 0 && `\n${tableOf(outboxTable({ outbox: run.stuck }))}`,
    run.stuckCount !== undefined && `${run.stuckCount - run.stuck.length} more stuck calls are not shown`,
  ];
  return done(lines.filter(Boolean).join('\n'), 'got', { run });
}

async function change(
  client: ApplicationClient,
  address: EntityAddress,
  verb: RunChange,
  act: (run: Run) => Promise<Acceptance | void>,
): Promise<CommandResult> {
  const run = runAt(client, address);
  // Check that the run exists, because a message to a mistyped name or id would be stored. A user without read permission skips
  // the check.
  const before = await run.describe({ steps: 0 }).catch((error: unknown) => {
    if (!isWavetankError(error) || error.code !== 'permissionDenied') throw error;
    return { status: 'not allowed' } as const;
  });
  if (before === undefined)
    return no(verb === 'signal' ? `${NO_SUCH_RUN}. ${NO_EARLY_SIGNAL}` : NO_SUCH_RUN, 'notFound');
  const { status } = before;
  let accepted: Acceptance | void;
  try {
    accepted = await act(run);
  } catch (error) {
    return refusal(error, verb === 'resume' && status === 'failed' ? whyStillFailed : undefined);
  }
  const unchanged = before.status === 'not allowed' ? undefined : whyUnchanged(before, verb);
  if (unchanged !== undefined) {
    const remedy =
      '. If it runs its clean-up, wait. If its code has caught the cancellation, give --again. `workflow show` has its steps';
    return done(`unchanged: ${unchanged}${status === 'running' ? remedy : ''}`, 'unchanged', { status });
  }
  if (accepted === undefined) return standing(run, verb === 'cancel' || verb === 'cancel again');
  const { unfit: reason, ...json } = accepted;
  const result =
    reason === undefined
      ? await standing(run, false)
      : no(`accepted, but the run still does not fit: ${nameText(reason)}`, 'unfit', { reason });
  return {
    ...result,
    text: `${acceptedText(address, accepted)}\n${String(result.text)}`,
    json: { ...result.json, ...json },
  };
}

function warningLines({ warnings = [] }: RunDescription): readonly string[] {
  return warnings.map((text) => `warning: ${nameText(text)}`);
}

function whyStillFailed(reason: string): string {
  if (readStoredError(reason) === 'refused by run') return '';
  return `the run stays failed, because ${needsPreviousCode(reason) ? 'the deployed code does not fit it' : 'its code threw again'}: `;
}

/** Describes the state of a run after a change. */
async function standing(run: Run, tellsStep: boolean): Promise<CommandResult> {
  const after = await run.describe({ steps: tellsStep ? 1 : 0, open: true }).catch(() => undefined);
  if (after === undefined) return done('done', 'done');
  const {
    status,
    error,
    steps: [step],
  } = after;
  const why = status === 'failed' ? `: ${nameText(error ?? '')}` : '';
  const waits =
    status === 'running' && step !== undefined
      ? `, and waits for step ${step.place}, "${nameText(step.what)}". No cancellation interrupts a call that is under way, or a step in \`uncancellable\``
      : '';
  const lines = [`done: the run is now ${statusText(after)}${why}${waits}`, ...warningLines(after)];
  return done(lines.join('\n'), 'done', { status, error });
}

/** Does not use the handle of the run, because that does not return the reply. */
async function accept(
  client: ApplicationClient,
  { name, id }: EntityAddress,
  step: string,
): Promise<Acceptance> {
  return (await client.entity(typeNamed(name), id).ask({ accept: step } as never)) as Acceptance;
}

function acceptedText({ name, id }: EntityAddress, { count, steps }: Acceptance): string {
  const rows = steps.map(({ place, what, was, now }) => [place, what, was, now]);
  return [
    `accepted in ${nameText(`${name}/${id}`)}:`,
    tableOf({ head: ['step', 'what', 'recorded input', 'new input'], rows }),
    ...(count > steps.length ? [`and ${count - steps.length} more steps`] : []),
  ].join('\n');
}

async function resumeAll(client: ApplicationClient, name: string, prefix: string): Promise<CommandResult> {
  let [resumed, failedAgain] = [0, 0];
  let first: ListedRun | undefined;
  for await (const { id } of client.runs(typeNamed(name), { status: 'failed', prefix })) {
    const run = runAt(client, { name, id });
    const refused = await run.resume().catch((error: unknown) => {
      if (!isWavetankError(error) || error.code !== 'handlerFailed') throw error;
      return error.reason;
    });
    const after = await run.describe({ steps: 0 });
    // The run may no longer be failed because somebody else has resumed or terminated it. That does not count as resumed by this
    // command.
    if (after?.status !== 'failed') resumed += refused === undefined ? 1 : 0;
    else {
      failedAgain += 1;
      first ??= { ...after, error: refused ?? after.error ?? '' };
    }
  }
  const text = `${resumed} resumed, ${failedAgain} failed again`;
  if (first === undefined) return done(text, 'done', { resumed, failedAgain });
  const example = `, such as ${nameText(`${name}/${first.id}`)}: ${nameText(first.error ?? '')}`;
  return { ...done(text + example, 'failedAgain', { resumed, failedAgain }), exitCode: ExitCode.no };
}

async function acceptAll(
  client: ApplicationClient,
  { name, id: prefix }: EntityAddress,
  step: string,
): Promise<CommandResult> {
  let [accepted, unchanged, unfit, partly] = [0, 0, 0, 0];
  let [first, example] = ['', ''];
  for await (const { id, status } of client.runs(typeNamed(name), { prefix })) {
    if (status !== 'running' && status !== 'failed') continue;
    const answer = await accept(client, { name, id }, step).catch((error: unknown) => {
      if (!isWavetankError(error) || error.code !== 'handlerFailed') throw error;
      return error.reason;
    });
    const isRefused = typeof answer === 'string';
    if (!isRefused) {
      accepted += 1;
      first ||= `${acceptedText({ name, id }, answer)}\n`;
    }
    const problem = isRefused ? answer : answer.unfit;
    if (problem === undefined) continue;
    if (needsNoAcceptance(problem)) unchanged += 1;
    else {
      unfit += 1;
      if (!isRefused) partly += 1;
      example ||= `, such as ${nameText(`${name}/${id}`)}: ${nameText(problem)}`;
    }
  }
  const overlap = partly === 0 ? '' : ` (${partly} of them after the acceptance)`;
  const text = `${first}${accepted} accepted, ${unchanged} had no change, ${unfit} still do not fit${overlap}${example}`;
  const result = done(text, unfit === 0 ? 'done' : 'unfit', { accepted, unchanged, unfit });
  return unfit === 0 ? result : { ...result, exitCode: ExitCode.no };
}
