/** `wavetank upgrade`: how far the upgrade of a cluster is, and its last step. */

import { Command } from 'commander';

import { CLUSTER_VERSION, releaseOf } from '../../../core/versions/cluster-version.js';
import { finalizeUpgrade, upgradeStatus } from '../../store/client/upgrade-client.js';
import type { MemberVersion, UpgradeReport } from '../../adapter/support/member-answers.js';
import { pc } from '../../adapter/support/colours.js';
import { askOf, EXIT_CODES, tell, withAskOptions, type AskFlags } from './members.js';
import { table } from '../../adapter/support/table.js';

export function upgradeCommand(): Command {
  const command = new Command('upgrade')
    .description('show how far the upgrade from an earlier release is, or finalize it')
    .addHelpText(
      'after',
      `
Restart the nodes with this version, one after the other. They keep the old formats, so each can go back.
\`finalize\` enables the new formats and ends that.

Examples:
  wavetank upgrade status
  wavetank upgrade finalize`,
    );
  const status = new Command('status').description('show the program and the cluster version of each member');
  const finalize = new Command('finalize').description(
    'enable the new formats and features; earlier releases cannot run in the cluster afterwards',
  );
  withAskOptions(status).action(showStatus);
  withAskOptions(finalize).action(async (flags: AskFlags) =>
    tell(await finalizeUpgrade(askOf(flags)), flags.json === true),
  );
  for (const each of [status, finalize]) {
    each.addHelpText('after', EXIT_CODES).showHelpAfterError('(add --help to see what is expected)');
    command.addCommand(each.exitOverride());
  }
  return command;
}

async function showStatus(flags: AskFlags): Promise<void> {
  const result = await upgradeStatus(askOf(flags));
  const isJson = flags.json === true;
  if (result.type !== 'Answered' || result.answer.outcome !== 'Done') return tell(result, isJson);
  process.stdout.write(isJson ? `${JSON.stringify(result.answer)}\n` : render(result.answer));
}

function render(report: UpgradeReport): string {
  const rows = report.members.map((member) => [
    `${member.nodeId}`,
    member.endpoint,
    programOf(member),
    `${member.clusterVersion ?? '?'}`,
  ]);
  return `${table(['node', 'address', 'program', 'cluster version'], rows)}${nextStep(report)}\n`;
}

function programOf({ newestVersion }: MemberVersion): string {
  if (newestVersion === null) return pc.red('does not answer');
  return newestVersion === CLUSTER_VERSION ? 'current' : pc.yellow(releaseOf(newestVersion));
}

function nextStep({ clusterVersion, newestVersion, members }: UpgradeReport): string {
  if (clusterVersion === newestVersion) return `cluster version ${newestVersion}: no upgrade is pending`;
  const left = members.filter((member) => member.newestVersion !== newestVersion).map(({ nodeId }) => nodeId);
  const first =
    left.length === 0
      ? 'every node is ready'
      : `start this version on node${left.length === 1 ? '' : 's'} ${left.join(', ')}`;
  return pc.yellow(
    `the upgrade is pending: ${first}; \`wavetank upgrade finalize\` ${left.length === 0 ? '' : 'then '}enables the new formats`,
  );
}
