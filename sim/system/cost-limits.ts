/**
 * Checks the cost limits of a definition's `atMost`. Only runs without faults are judged, because a network partition makes any
 * answer slow and any protocol repeat its messages. A failure is never shrunk, because a run with fewer operations has different
 * costs.
 */

import type { Operation } from '../check/linearizability/history.js';
import type { Scenario } from '../scenario/scenario.js';
import { suggest } from '../scenario/shape.js';
import { SPREADING, type Spread } from '../workload/spread.js';
import type { Judgement } from '../workload/workload.js';
import { inWords } from '../world/authored.js';
import { costsLine, rounded, typeRows, type Costs } from './costs.js';
import type { Property } from './property.js';

/** The maximum costs of a run without faults. See `Costs`. */
export interface CostLimits {
  readonly messagesPerOperation?: number;
  readonly bytesPerOperation?: number;
  /** The limit for the slowest answer. An operation without an answer exceeds it. */
  readonly answerMs?: number;
  /** The limit for the time that the slowest value takes to spread to all nodes. */
  readonly spreadMs?: number;
}

type LimitName = keyof CostLimits;

export const LIMIT_NAMES: readonly LimitName[] = [
  'messagesPerOperation',
  'bytesPerOperation',
  'answerMs',
  'spreadMs',
];

const propertyOf = (name: LimitName): string => `atMost.${name}`;

export function isLimit(property: string): boolean {
  return LIMIT_NAMES.some((name) => propertyOf(name) === property);
}

/** Whether the property is an `atEnd` that takes the costs as an argument. */
export function takesCosts({ withHistory }: Pick<Property<never, never>, 'withHistory'>): boolean {
  return (withHistory?.length ?? 0) > 2;
}

export function isAboutCosts(
  {
    properties = [],
  }: { readonly properties?: readonly Pick<Property<never, never>, 'name' | 'withHistory'>[] },
  property: string,
): boolean {
  return isLimit(property) || properties.some((each) => each.name === property && takesCosts(each));
}

export function limitsIn(atMost: CostLimits = {}): readonly (readonly [name: LimitName, most: number])[] {
  return LIMIT_NAMES.flatMap((name) => (atMost[name] === undefined ? [] : [[name, atMost[name]] as const]));
}

/** @param workload undefined for a system without clients. */
export function problemWithLimits(atMost: unknown, workload: object | undefined): string | undefined {
  if (atMost === undefined) return undefined;
  if (typeof atMost !== 'object' || atMost === null || Array.isArray(atMost))
    return `\`atMost\` is ${inWords(atMost)}, but must be an object such as { messagesPerOperation: 30 }.`;
  for (const [name, most] of Object.entries(atMost)) {
    if (!LIMIT_NAMES.includes(name as LimitName))
      return `atMost has no limit ${inWords(name)}. ${suggest(name, LIMIT_NAMES)}`;
    if (most === undefined) continue;
    if (typeof most !== 'number' || !(most > 0 && most < Infinity))
      return `atMost.${name} is ${inWords(most)}, but must be a number above 0.`;
    if (workload === undefined)
      return `atMost.${name} needs \`clients\` or a \`workload\`. Without them, write atEnd(NAME, (cluster, history, costs) => costs.messages <= 100).`;
    if (name === 'spreadMs' && !(SPREADING in workload))
      return 'atMost.spreadMs needs reads that list values. Take `workloads.broadcast` or `workloads.set`.';
  }
  return undefined;
}

/**
 * Whether the scenario has no faults, and its clients draw all their operations from the seed. The second condition excludes
 * scenarios that shrinking has made, whose operations are listed or skipped.
 */
export function isUndisturbed(scenario: Scenario): boolean {
  const { faults, schedule, interventions = [], network, disk, workload, calm } = scenario;
  const chances = [
    ...[
      network.lossChance,
      network.duplicateChance,
      network.corruptChance,
      network.slowChance,
      network.bytesPerSecond,
    ],
    ...[disk.slowChance, disk.failChance, disk.readFailChance ?? 0],
  ];
  return (
    faults.length + interventions.length + workload.skip.length === 0 &&
    (schedule ?? network.decisions ?? workload.operations) === undefined &&
    chances.every((chance) => chance === 0) &&
    calm.heal === 'all' &&
    calm.lasting === undefined
  );
}

/** The measurements of a run. */
export interface Measured {
  readonly costs: Costs;
  readonly operations: readonly Operation<unknown, unknown>[];
  readonly spreads: readonly Spread[];
  /** The start times of the reads that list values, in ascending order. */
  readonly readsAt: readonly number[];
}

export interface LimitJudgement extends Judgement {
  /** For each limit, by its property name: whether the run has measured enough to check the limit. */
  readonly checked: Readonly<Record<string, boolean>>;
  /** See `Outcome.doubts`. */
  readonly doubts: Readonly<Record<string, number>>;
}

const ALWAYS_FAULTS =
  '`atMost` is judged only in runs without faults, and there was none. Run seed 1 of the default mix, or the profile `calm`';
const REMEDIES: Readonly<Record<LimitName, string>> = {
  messagesPerOperation: 'the clients made no operation',
  bytesPerOperation: 'the clients made no operation',
  answerMs:
    'the clients made no operation, or gave up before the limit. Raise `clientTimeoutMs` of their `workload`',
  spreadMs: 'no read came soon after the limit. Give the `workload` more `clients` or a lower `thinkMs`',
};

/** @param measured undefined for a run that ended early. */
export function judgeLimits(
  atMost: CostLimits,
  scenario: Scenario,
  measured: Measured | undefined,
  nowUs: number,
): LimitJudgement {
  const isJudged = isUndisturbed(scenario);
  const findings = limitsIn(atMost).map(([name, most]) => ({
    name,
    most,
    found: isJudged && measured !== undefined ? find(name, most, measured, scenario) : 'unmeasured',
  }));
  const evidence = {
    checked: Object.fromEntries(
      findings.map(({ name, found }) => [propertyOf(name), found !== 'unmeasured']),
    ),
    doubts: Object.fromEntries([
      ...(findings.length > 0 ? [[ALWAYS_FAULTS, Number(isJudged)] as const] : []),
      ...(isJudged && measured !== undefined ? findings : []).map(
        ({ name, found }) =>
          [
            `${propertyOf(name)} was not measured: ${REMEDIES[name]}`,
            Number(found !== 'unmeasured'),
          ] as const,
      ),
    ]),
  };
  for (const { name, most, found } of findings) {
    if (typeof found === 'string' || measured === undefined) continue;
    const { costs } = measured;
    const detail = [
      `${found.words}, but the limit is ${most}.`,
      `The run had no faults: ${costsLine(costs)}.`,
      ...typeRows(costs),
    ].join('\n');
    const failure = { property: propertyOf(name), detail, atUs: found.wrong?.answeredAt ?? nowUs };
    return { ...evidence, verdict: 'invalid', failure, ...(found.wrong && { wrongId: found.wrong.id }) };
  }
  return { ...evidence, verdict: 'valid', failure: undefined };
}

type Found =
  | 'holds'
  | 'unmeasured'
  | { readonly words: string; readonly wrong?: Operation<unknown, unknown> | undefined };

function find(name: LimitName, most: number, measured: Measured, scenario: Scenario): Found {
  const { costs } = measured;
  if (costs.operations === 0) return 'unmeasured';
  if (name === 'answerMs') return findSlowAnswer(most, measured, scenario.workload.clientTimeoutMs);
  if (name === 'spreadMs') return findSlowValue(most, measured);
  const unit = name === 'messagesPerOperation' ? 'messages' : 'bytes';
  const each = costs[unit] / costs.operations;
  if (each <= most) return 'holds';
  return {
    words: `The ${scenario.nodes} nodes sent ${costs[unit]} ${unit} for ${costs.operations} operations. That is ${above(each, most)} for each`,
  };
}

function findSlowAnswer(mostMs: number, { operations }: Measured, timeoutMs: number): Found {
  const tookMs = ({ invokedAt, answeredAt = invokedAt }: Operation<unknown, unknown>): number =>
    (answeredAt - invokedAt) / 1_000;
  const wrong = operations.reduce((a, b) => (tookMs(b) > tookMs(a) ? b : a));
  if (tookMs(wrong) > mostMs)
    return {
      words: `Node ${wrong.node} answered ${inWords(wrong.input)} after ${above(tookMs(wrong), mostMs)} ms`,
      wrong,
    };
  const open = operations.find(({ answeredAt }) => answeredAt === undefined);
  if (open === undefined) return 'holds';
  if (timeoutMs < mostMs) return 'unmeasured';
  return {
    words: `Node ${open.node} gave no final answer to ${inWords(open.input)} of ${rounded(open.invokedAt / 1_000)} ms. The client waits for ${timeoutMs} ms`,
  };
}

/**
 * Checks `atMost.spreadMs`. The limit is broken if a read still lacked a value later than `mostMs` after the value was sent.
 * Otherwise it holds if all values are known to have spread in time, or if some read began between one and two limits after a
 * value was sent. If neither is so, it is `unmeasured`.
 */
function findSlowValue(mostMs: number, { spreads, readsAt }: Measured): Found {
  if (spreads.length === 0) return 'unmeasured';
  const mostUs = mostMs * 1_000;
  const {
    value,
    sentAt,
    leastUs,
    lastWithout: wrong,
  } = spreads.reduce((a, b) => (b.leastUs > a.leastUs ? b : a));
  if (leastUs > mostUs)
    return {
      words: `A client sent the value ${value} at ${rounded(sentAt / 1_000)} ms. Node ${wrong?.node} still lacked it after ${above(leastUs / 1_000, mostMs)} ms`,
      wrong,
    };
  const isTested = ({ sentAt }: Spread): boolean =>
    readsAt.some((at) => at > sentAt + mostUs && at <= sentAt + 2 * mostUs);
  return spreads.some(isTested) || spreads.every((each) => each.mostUs <= mostUs) ? 'holds' : 'unmeasured';
}

/** Rounds a value, unless it would then look equal to the limit. */
function above(value: number, most: number): number {
  return rounded(value) > most ? rounded(value) : value;
}
