/**
 * Describes the conditions of a scenario: the settings of its machines, and whatever is not ideal about its network, disks,
 * clocks and hosts.
 */

import { nodeId } from '../../core/machine/units.js';
import { machinesOf, type Decision, type Scenario } from '../scenario/scenario.js';
import { OF_NODES, type Wording } from '../scenario/wording.js';
import { EPOCH_MS } from '../world/clock.js';
import { drawClock } from '../world/node-clocks.js';
import { showData } from '../system/plain-subject.js';
import { isObject } from './changes.js';
import { ordinal, percent, describeChances, describeRate } from '../scenario/fault-phrases.js';
import { wrap } from './rows.js';

const MAX_NAME_CHARS = 11;
const MAX_SETTING_CHARS = 280;
const MAX_SETTINGS = 20;

/**
 * Returns one labelled row for each topic, such as `network` or `disks`, or only for the topics in `only`. A probability of 0 is
 * not mentioned.
 */
export function describeConditions(
  scenario: Scenario,
  say: Wording = OF_NODES,
  only?: readonly string[],
): readonly string[] {
  const { variant, settings, host, workload, bends, calm } = scenario;
  const { eventUs = 0 } = host;
  const rows: Readonly<Record<string, readonly string[]>> = {
    variant: when(variant !== undefined, variant ?? ''),
    settings: describeSettings(settings),
    network: describeNetwork(scenario),
    disks: describeDisks(scenario, say),
    clocks: describeClocks(scenario, say),
    steps: when(
      host.turnUs > 0,
      `each takes ${ms(host.turnUs)}, and what arrives meanwhile is handled together`,
    ),
    events: when(eventUs > 0, `each keeps its ${say.noun} busy for ${ms(eventUs)}, and the others queue`),
    arrivals: (workload.arrivals ?? []).map(
      ({ atMs, untilMs, perSecond }) => `${perSecond} clients a second from ${atMs} to ${untilMs} ms`,
    ),
    bends: when(
      bends.onChance > 0 && bends.fireChance > 0,
      `${percent(bends.onChance)} of the rare points in the code are on, and are taken about ${percent(bends.fireChance)} of the time` +
        (bends.off.length === 0 ? '' : `; ${bends.off.length} named points are off`),
    ),
    healing: when(calm.heal === 'quorum', `at ${calm.atMs} ms only a bare majority is healed`),
  };
  return Object.entries(rows).flatMap(([name, parts]) =>
    parts.length === 0 || only?.includes(name) === false
      ? []
      : wrap(name.padEnd(MAX_NAME_CHARS), parts, ' '.repeat(MAX_NAME_CHARS)),
  );
}

function describeSettings(settings: unknown): readonly string[] {
  if (!isObject(settings) || Array.isArray(settings))
    return when(settings !== undefined && settings !== null, showData(settings, MAX_SETTING_CHARS));
  const told = Object.entries(settings).map(
    ([name, value]) => `${name}: ${showData(value, MAX_SETTING_CHARS)}`,
  );
  return [...told.slice(0, MAX_SETTINGS), ...when(told.length > MAX_SETTINGS, '…')];
}

function describeNetwork({ network }: Scenario): readonly string[] {
  const { minDelayUs, maxDelayUs, slowChance, slowMaxDelayUs, inOrder, bytesPerSecond, decisions } = network;
  const { linkUs, neverLoses, cutsLoseInFlight } = network;
  const losses =
    neverLoses === true
      ? ['links lose nothing']
      : when(cutsLoseInFlight === true, 'a cut also loses those in flight');
  if (decisions !== undefined)
    return [
      `messages take ${ms(linkUs ?? decisions.delayUs)}${decisions.list.length > 0 ? ', except those named below' : ''}`,
      ...losses,
    ];
  return [
    `messages take ${range(linkUs ?? minDelayUs, linkUs ?? maxDelayUs)}`,
    ...losses,
    ...when(slowChance > 0, `${percent(slowChance)} take up to ${ms(slowMaxDelayUs)}`),
    ...when(!inOrder && (minDelayUs < maxDelayUs || slowChance > 0), 'they can overtake each other'),
    ...describeChances(network),
    ...when(network.corruptChance > 0 && !network.checksums, 'damage is not noticed'),
    ...when(bytesPerSecond > 0, `a link carries ${bytesPerSecond} bytes a second`),
  ];
}

function describeDisks({ disk }: Scenario, say: Wording): readonly string[] {
  const { minSyncUs, maxSyncUs, slowChance, slowMaxSyncUs, failChance, readFailChance = 0 } = disk;
  return [
    `syncs take ${range(minSyncUs, maxSyncUs)}`,
    ...when(slowChance > 0, `${percent(slowChance)} take up to ${ms(slowMaxSyncUs)}`),
    ...when(failChance > 0, `${percent(failChance)} fail`),
    ...when(readFailChance > 0, `${percent(readFailChance)} of the reads fail`),
    ...when(!disk.atomicWrites, `${say.aCrash} can leave half of a write`),
    ...when(!disk.checksums, 'damage is not noticed'),
  ];
}

function describeClocks(scenario: Scenario, say: Wording): readonly string[] {
  return Array.from({ length: machinesOf(scenario) }, (_, i) => i + 1).flatMap((node) => {
    const { driftPpm, wallMs } = drawClock(scenario, nodeId(node));
    const offsetMs = wallMs - (scenario.epochMs ?? EPOCH_MS);
    const errors = [
      ...when(driftPpm !== 0, `runs ${describeRate(driftPpm)}`),
      ...when(
        offsetMs !== 0,
        `has its wall clock ${Math.abs(offsetMs)} ms ${offsetMs < 0 ? 'behind' : 'ahead'}`,
      ),
    ];
    return when(errors.length > 0, `${say.member(node)} ${errors.join(' and ')}`);
  });
}

/** Describes a scenario's decision about one message: that the message is lost, or after which delays its copies arrive. */
export function describeDecision({ from, to, kind, nth, arriveUs }: Decision, say: Wording): string {
  const who = (node: number): string => (node === 0 ? 'the clients' : say.member(node));
  const fate =
    arriveUs.length === 0 ? 'is lost' : `arrives after ${arriveUs.map(ms).join(' and again after ')}`;
  return `the ${ordinal(nth)} ${kind} from ${who(from)} to ${who(to)} ${fate}`;
}

function when(isSo: boolean, text: string): readonly string[] {
  return isSo ? [text] : [];
}

function range(leastUs: number, mostUs: number): string {
  return leastUs === mostUs ? ms(mostUs) : `${leastUs / 1_000} to ${ms(mostUs)}`;
}

function ms(us: number): string {
  return `${us / 1_000} ms`;
}
