/** `wavetank members`: lists and changes the members of a cluster. */

import { Command, Option } from 'commander';

import {
  changeMembers,
  listMembers,
  transferLeader,
  type ClusterRequest,
  type ClusterResult,
  type MembersChange,
} from '../../store/client/cluster-client.js';
import type { ChangeAnswer, MemberAnswer, MembersAnswer } from '../../adapter/support/member-answers.js';
import { formatAddress, type Address } from '../../adapter/support/address.js';
import { table } from '../../adapter/support/table.js';
import { endpointsOption, hostAndPort } from '../shared/addresses.js';
import { adminKeyOption, type AdminKeyFlags } from '../shared/admin-key-flag.js';
import { wholeNumber } from '../shared/arguments.js';
import { pc } from '../../adapter/support/colours.js';
import { ExitCode } from '../shared/exit-codes.js';
import { refuseArguments } from '../shared/refuse.js';
import { rewriteLine } from '../../adapter/support/terminal.js';
import { credentialsOf, withTlsOptions, type TlsFlags } from '../shared/tls-options.js';

export interface AskFlags extends AdminKeyFlags, TlsFlags {
  readonly endpoints: readonly string[];
  readonly timeout: number;
  readonly json?: boolean;
}

interface ChangeFlags extends AskFlags {
  readonly wait: boolean;
  readonly waitTimeout: number;
}

export const EXIT_CODES = `
Exit codes: 0 done, or nothing to do; 1 refused, with the reason; 2 bad arguments; 3 unknown whether it was done (ask
again, which is harmless); 69 the cluster does not answer.`;

const POLL_EVERY_MS = 250;
/** A change that takes longer than this is waiting for some node, so the command says for which. */
const REPORT_AFTER_MS = 3_000;

export function withAskOptions(command: Command): Command {
  return withTlsOptions(command.addOption(endpointsOption()))
    .addOption(adminKeyOption())
    .option('--timeout <ms>', 'how long to try, retries included', wholeNumber('--timeout', 1), 15_000)
    .option('--json', 'print one JSON object');
}

function withChangeOptions(command: Command): Command {
  return withAskOptions(command)
    .option('--no-wait', 'return when the change is agreed, not when every partition has made it')
    .option(
      '--wait-timeout <ms>',
      'how long to wait for the partitions',
      wholeNumber('--wait-timeout', 1),
      120_000,
    );
}

export function membersCommand(): Command {
  const command = withAskOptions(
    new Command('members').description('show the members of the cluster, or change them'),
  )
    .addHelpText(
      'after',
      `
"behind" is the most log entries that a member lacks in any partition. The meta partition (0) holds the list itself.
${EXIT_CODES}

Examples:
  wavetank members
  wavetank members add 4 --address 10.0.0.4:2075
  wavetank members replace 2 --with 6 --address 10.0.0.6:2075
  wavetank members remove 5`,
    )
    .action(list);
  for (const make of [addCommand, promoteCommand, removeCommand, replaceCommand, priorityCommand]) {
    command.addCommand(make().showHelpAfterError('(add --help to see what is expected)').exitOverride());
  }
  return command;
}

function addressOption(): Option {
  return new Option('--address <host:port>', 'the address at which the node listens for other nodes')
    .argParser(hostAndPort('--address'))
    .makeOptionMandatory();
}

function addCommand(): Command {
  return withChangeOptions(
    new Command('add')
      .description('add a node to the cluster; it votes as soon as it has caught up')
      .argument('<node>', "the node's id, as in `serve --id`", wholeNumber('<node>', 1))
      .addOption(addressOption())
      .option('--learner', 'add it as a learner, which gets the data but does not vote until it is promoted'),
  )
    .addHelpText(
      'after',
      `
Start the node with \`wavetank serve --id N --join …\` before or after.
${EXIT_CODES}`,
    )
    .action((node: number, flags: ChangeFlags & { address: Address; learner?: boolean }, command: Command) =>
      change(command, {
        add: [
          {
            nodeId: node,
            endpoint: formatAddress(flags.address),
            role: flags.learner === true ? 'Learner' : 'Voter',
          },
        ],
      }),
    );
}

function promoteCommand(): Command {
  return withChangeOptions(
    new Command('promote')
      .description('make a learner a voter')
      .argument('<node>', 'its number', wholeNumber('<node>', 1)),
  )
    .addHelpText('after', EXIT_CODES)
    .action((node: number, _flags: ChangeFlags, command: Command) => change(command, { promote: [node] }));
}

function removeCommand(): Command {
  return withChangeOptions(
    new Command('remove')
      .description('remove nodes from the cluster, all in one step')
      .argument('<nodes...>', 'the ids of the nodes', (text: string, before?: readonly number[]) => [
        ...(before ?? []),
        wholeNumber('<node>', 1)(text),
      ]),
  )
    .addHelpText('after', EXIT_CODES)
    .action((nodes: readonly number[], _flags: ChangeFlags, command: Command) =>
      change(command, { remove: nodes }),
    );
}

function replaceCommand(): Command {
  return withChangeOptions(
    new Command('replace')
      .description('replace a node, which may be dead, by a new one in one step')
      .argument('<node>', 'the id of the old node', wholeNumber('<node>', 1))
      .requiredOption('--with <node>', 'the id of the new node', wholeNumber('--with', 1))
      .addOption(addressOption()),
  )
    .addHelpText(
      'after',
      `
The old node votes and serves until the new one is caught up, so the cluster always tolerates as many failures as before.
${EXIT_CODES}`,
    )
    .action((node: number, flags: ChangeFlags & { with: number; address: Address }, command: Command) => {
      if (flags.with === node) refuseArguments(command, `--with names the node that is to go, ${node}`);
      return change(command, {
        add: [{ nodeId: flags.with, endpoint: formatAddress(flags.address), role: 'Voter' }],
        remove: [node],
      });
    });
}

function priorityCommand(): Command {
  return withChangeOptions(
    new Command('priority')
      .description("set a node's priority; leaders are chosen among the voters with the highest one")
      .argument('<node>', 'its number', wholeNumber('<node>', 1))
      .argument(
        '<priority>',
        '0 to 1000; 0 for a node that leads only when no other can',
        wholeNumber('<priority>', 0),
      ),
  )
    .addHelpText('after', EXIT_CODES)
    .action((node: number, priority: number, _flags: ChangeFlags, command: Command) =>
      change(command, { priorities: [{ nodeId: node, priority }] }),
    );
}

export function transferLeaderCommand(): Command {
  return withAskOptions(
    new Command('transfer-leader')
      .description('transfer the leadership of a partition to another node')
      .requiredOption('--group <number>', 'the partition', wholeNumber('--group', 0))
      .option('--to <node>', 'the new leader; 0 lets the cluster choose', wholeNumber('--to', 1), 0),
  )
    .addHelpText(
      'after',
      `
The cluster spreads its leaders by itself, and may later move this one back. For a lasting choice, set priorities
(\`wavetank members priority\`).
${EXIT_CODES}

Example:
  wavetank transfer-leader --group 3 --to 2`,
    )
    .action(async ({ group, to, ...flags }: AskFlags & { group: number; to: number }) => {
      const result = await transferLeader(askOf(flags), { partitionId: group, nodeId: to });
      tell(result, flags.json === true);
    });
}

export function askOf({ endpoints, timeout, ...flags }: AskFlags): ClusterRequest {
  return {
    endpoints,
    timeoutMs: timeout,
    ...credentialsOf(flags),
    adminApiKey: flags.adminApiKeyFile?.keys[0],
  };
}

async function list({ json, ...flags }: AskFlags): Promise<void> {
  const result = await listMembers(askOf(flags));
  if (result.type !== 'Answered' || result.answer.outcome !== 'Done') return tell(result, json === true);
  process.stdout.write(json === true ? `${JSON.stringify(result.answer)}\n` : render(result.answer));
}

async function change(command: Command, wanted: MembersChange): Promise<void> {
  // The parent command `members` has options of the same names, and commander may assign the subcommand's values to the parent.
  // So both are read.
  const { json, wait, waitTimeout, ...flags } = command.optsWithGlobals<ChangeFlags>();
  const ask = askOf(flags);
  const result = await changeAfterDrain(ask, wanted, wait ? waitTimeout : 0);
  const isAgreed = result.type === 'Answered' && result.answer.refusal === null;
  if (!isAgreed || !wait) return tell(result, json === true);
  const settled = await waitUntilSettled(ask, json !== true && process.stderr.isTTY, waitTimeout);
  const version = result.answer.membershipVersion;
  if (settled === undefined) {
    const reason =
      `the change is agreed (version ${version}), but not every partition has made it ` +
      `within ${waitTimeout} ms; \`wavetank members\` shows how far it is`;
    return tell({ type: 'Unknown', reason }, json === true);
  }
  if (settled.membershipVersion > version && !isMade(settled, wanted)) {
    const reason = `the change was agreed (version ${version}), and a later one called it off (version ${settled.membershipVersion})`;
    const answer: ChangeAnswer = { ...settled, outcome: 'Refused', refusal: 'CalledOff', reason };
    return tell({ ...result, answer }, json === true);
  }
  tell(result, json === true);
}

/** A node with placed replicas hands them over before it is removed. The cluster continues the drain only while the request is repeated. */
async function changeAfterDrain(
  ask: ClusterRequest,
  wanted: MembersChange,
  waitTimeoutMs: number,
): Promise<ClusterResult> {
  const deadline = performance.now() + waitTimeoutMs;
  for (let told = ''; ;) {
    const result = await changeMembers(ask, wanted);
    if (result.type !== 'Answered') return result;
    const { refusal, reason } = result.answer;
    // When a drain has ended, its last replica moves may still be in progress. So `ChangeInProgress` after a drain is retried
    // too.
    if (refusal !== 'Draining' && (refusal !== 'ChangeInProgress' || told === '')) return result;
    if (performance.now() >= deadline)
      return { type: 'Unknown', reason: `${reason}. Run the command again to finish the removal` };
    if (reason !== told && process.stderr.isTTY) process.stderr.write(`${pc.dim(reason)}\n`);
    told = reason;
    await new Promise((resolve) => setTimeout(resolve, POLL_EVERY_MS));
  }
}

/** Whether all nodes to add are members now, and none of the nodes to remove is. */
function isMade({ members }: MembersAnswer, { add = [], remove = [] }: MembersChange): boolean {
  const isMember = (id: number): boolean =>
    members.some(({ nodeId, leaving }) => nodeId === id && leaving !== true);
  return add.every(({ nodeId }) => isMember(nodeId)) && !remove.some(isMember);
}

/** Waits until the members of every partition match the roster. Returns undefined after the timeout. */
async function waitUntilSettled(
  ask: ClusterRequest,
  showProgress: boolean,
  waitTimeoutMs: number,
): Promise<MembersAnswer | undefined> {
  const startedAt = performance.now();
  let told = '';
  for (;;) {
    const result = await listMembers(ask);
    const isLate = performance.now() - startedAt >= REPORT_AFTER_MS;
    if (result.type === 'Answered' && result.answer.outcome === 'Done') {
      const { groups, unsettled, leaderless } = result.answer;
      const left = unsettled.length + leaderless.length;
      if (showProgress) {
        const progress = pc.dim(`${groups - left} of ${groups} partitions have made the change`);
        rewriteLine(process.stderr, left === 0 ? '' : progress);
      }
      if (left === 0) return result.answer;
      const awaited = isLate ? describeAwaited(result.answer) : '';
      if (awaited !== '' && awaited !== told) {
        if (showProgress) rewriteLine(process.stderr, '');
        process.stderr.write(`${pc.yellow(awaited)}\n`);
        told = awaited;
      }
    }
    if (performance.now() - startedAt >= waitTimeoutMs) return undefined;
    await new Promise((resolve) => setTimeout(resolve, POLL_EVERY_MS));
  }
}

/** Describes the future voters that do not answer, and so block the change; empty if there are none. */
export function describeAwaited({ members, groups }: MembersAnswer): string {
  const silent = members.filter(
    ({ alive, role, leaving, votesIn }) => !alive && role === 'Voter' && leaving !== true && votesIn < groups,
  );
  if (silent.length === 0) return '';
  const names = silent.map(({ nodeId, endpoint }) => `node ${nodeId} at ${endpoint}`).join(', ');
  const ids = silent.map(({ nodeId }) => nodeId).join(' ');
  return (
    `waiting for ${names}: no answer. Start it with \`wavetank serve --id N --join …\`, ` +
    `or call the change off with \`wavetank members remove ${ids}\`.`
  );
}

export function tell(result: ClusterResult, json: boolean): void {
  const exitCode = exitCodeOf(result);
  process.exitCode = exitCode;
  if (json) {
    const body = result.type === 'Answered' ? result.answer : { outcome: result.type, reason: result.reason };
    process.stdout.write(`${JSON.stringify({ ...body, exitCode })}\n`);
    return;
  }
  if (result.type !== 'Answered') {
    const what = result.type === 'Unknown' ? 'unknown whether it was done' : 'the cluster does not answer';
    process.stderr.write(`${pc.yellow(`${what}: ${result.reason}`)}\n`);
    return;
  }
  const { outcome, reason } = result.answer;
  if (outcome === 'Refused') process.stderr.write(`${pc.yellow(`refused: ${reason}`)}\n`);
  else process.stdout.write(`${outcome === 'Unchanged' ? 'unchanged' : 'done'}: ${reason}\n`);
}

function exitCodeOf(result: ClusterResult): number {
  switch (result.type) {
    case 'Answered':
      return answerCode(result.answer);
    case 'Unavailable':
      return ExitCode.unreachable;
    case 'Unknown':
      return ExitCode.unknownOutcome;
  }
}

function answerCode({ outcome, refusal }: ChangeAnswer): number {
  if (outcome !== 'Refused') return ExitCode.ok;
  return refusal === 'InvalidInput' ? ExitCode.badArguments : ExitCode.no;
}

/** The members as a table, followed by any problems. */
export function render(answer: MembersAnswer): string {
  const rows = answer.members.map((member) => [
    `${member.nodeId}`,
    member.endpoint === '' ? 'none yet' : member.endpoint,
    roleOf(member, answer),
    `${member.priority}`,
    `${member.leads}`,
    behind(member),
    member.alive ? pc.green('answers') : pc.red(silence(member)),
  ]);
  const head = ['node', 'address', 'role', 'priority', 'leads', 'behind', 'state'];
  return `${table(head, rows)}${notes(answer)}`;
}

function roleOf({ role, leaving, votesIn }: MemberAnswer, { groups, leaderless }: MembersAnswer): string {
  if (leaving === true) return `leaving, voter in ${votesIn} of ${groups}`;
  if (role === 'Learner') return 'learner';
  // Only the leaders report who votes, so without any leader no count is shown.
  if (leaderless.length === groups) return 'voter';
  return votesIn >= groups ? 'voter' : `voter in ${votesIn} of ${groups}`;
}

function behind({ lag, lagPartition }: MemberAnswer): string {
  if (lag === null) return '?';
  return lag === 0 ? '0' : `${lag} (partition ${lagPartition ?? '?'})`;
}

function silence({ heardMsAgo }: MemberAnswer): string {
  return heardMsAgo === null
    ? 'does not answer'
    : `silent for ${Math.max(1, Math.round(heardMsAgo / 1_000))} s`;
}

function notes(answer: MembersAnswer): string {
  const { membershipVersion, groups, unsettled, leaderless } = answer;
  const lines = [`version ${membershipVersion}`];
  if (leaderless.length > 0) lines.push(pc.red(`without a leader: ${some(leaderless)}`));
  if (leaderless.length === groups) lines.push('who votes where is unknown until a majority answers');
  if (unsettled.length > 0) lines.push(pc.yellow(`still changing: ${some(unsettled)}`));
  const why = answer.reason === '' ? '' : `${pc.yellow(answer.reason)}\n`;
  return `${lines.join('; ')}\n${why}`;
}

function some(partitions: readonly number[]): string {
  const shown = partitions.slice(0, 8).join(', ');
  const more = partitions.length > 8 ? ` and ${partitions.length - 8} more` : '';
  return `partition${partitions.length === 1 ? '' : 's'} ${shown}${more}`;
}
