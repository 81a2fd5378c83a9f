/**
 * The schema of scenarios. One description validates input from outside, and tells editors which fields are allowed.
 *
 * Shapes say what each field may hold, and the rules below check the fields against each other. A scenario that passes can be
 * run: it names nothing that does not exist, and asks for nothing impossible.
 */

import { checkComparison, COMPARISON_SHAPE } from './comparison.js';
import { count, faultShape, microseconds, milliseconds, perMillion } from './fault-shapes.js';
import { changesMembers, destroyed, hasChain, isOrder, type Fault } from './fault.js';
import { canActOn, kindOf, type HostKind } from './fault-kinds.js';
import { highestNodeOf, INTERVENTION_SHAPES } from './intervention.js';
import { isFault, LASTING_SHAPE, type LastingSettings, type Spike } from './lasting.js';
import { migrateScenario } from './migrations/migrate.js';
import type { Migration } from './migrations/stored.js';
import { machinesOf, type Scenario } from './scenario.js';
import { checkSchedule, scheduleShape } from './schedule-shape.js';
import { checkShape, suggest, toJsonSchema, type Problem, type RecordShape, type Shape } from './shape.js';
import type { Disruption } from './step-rule.js';

export { describeProblem, type Problem } from './shape.js';

/** A system's own rules for its scenarios. @opaque */
export interface SystemRules {
  readonly settings: Shape;
  /** The number of groups that can have a leader, numbered from 1. Called only with settings of the right shape. */
  groups(settings: unknown, nodes?: number): number;
  /** The number of versions of the machine, numbered from 0. */
  readonly versions: number;
  /** The orders that operators may give the system: membership changes, the steps of guides, or only leadership transfers. None when absent. */
  orders?(settings: unknown): 'members' | 'steps' | 'leaders' | undefined;
  /** The names of its variants; none when absent. */
  readonly variants?: readonly string[];
  /** Whether a scenario may have a `schedule`. */
  readonly hasSchedules?: boolean;
  /** Whether a scenario may have a lasting condition. @internal */
  readonly hasLasting?: boolean;
  /** Whether clients may arrive at a rate. @internal */
  readonly hasArrivals?: boolean;
  /** Whether a scenario may have the field `comparison`, which checks overlapping HTTP requests. */
  readonly compares?: boolean;
  /** The kind of each node's host; machines when absent. */
  readonly hosts?: readonly HostKind[];
  /** Converts what an earlier release has stored, before the shape is checked. @internal */
  readonly migrate?: Migration;
  /** The system's own checks of a scenario whose fields all have the right types. Returns the problems found. */
  check(scenario: Scenario): readonly Problem[];
}

/** Rules by name of the system. @opaque */
export type Systems = Readonly<Record<string, SystemRules>>;

/** A scenario, or all that is wrong with it. */
export type Parsed<Settings = unknown> =
  | { readonly ok: true; readonly scenario: Scenario<Settings> }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/**
 * Checks a scenario that comes from outside. One of an earlier release is converted first.
 *
 * @returns the scenario, or everything that is wrong with it: first the shape, and once that is right, the rules.
 */
export function parseScenario<Settings = unknown>(json: unknown, systems: Systems): Parsed<Settings> {
  const name =
    typeof json === 'object' && json !== null && 'system' in json ? (json.system as unknown) : undefined;
  const rules = typeof name === 'string' && Object.hasOwn(systems, name) ? systems[name] : undefined;
  const problems: Problem[] = [];
  if (typeof name === 'string' && rules === undefined) {
    problems.push({
      path: 'system',
      seen: JSON.stringify(name),
      expected: 'a system that is known here',
      advice: suggest(name, Object.keys(systems)),
    });
  }
  const current = migrateScenario(json, rules);
  problems.push(...checkShape(scenarioShape(rules), current));
  if (problems.length > 0 || rules === undefined) return { ok: false, problems };
  const scenario = current as Scenario<Settings>;
  const broken = checkRules(scenario, rules);
  return broken.length === 0 ? { ok: true, scenario } : { ok: false, problems: broken };
}

/** The schema as a document (JSON Schema, draft 2020-12), for editors that complete and check. */
export function scenarioJsonSchema(systems: Systems): Readonly<Record<string, unknown>> {
  const shapes = Object.entries(systems).map(([name, rules]) => toJsonSchema(scenarioShape(rules, name)));
  return {
    $schema: 'https://json-schema.org/draft/2020-12/schema',
    title: 'A scenario of the simulator',
    ...(shapes.length === 1 ? shapes[0] : { oneOf: shapes }),
  };
}

function record(about: string, fields: RecordShape['fields'], optional: readonly string[] = []): RecordShape {
  return { type: 'record', about, fields, optional };
}

const truth = (about: string): Shape => ({ type: 'truth', about });

const network = record(
  'What links do to messages.',
  {
    minDelayUs: microseconds('The shortest delay, in microseconds.'),
    maxDelayUs: microseconds('The longest delay of an ordinary message, in microseconds.'),
    slowChance: perMillion('Messages that take much longer.'),
    slowMaxDelayUs: microseconds('The longest delay of those, in microseconds.'),
    lossChance: perMillion('Messages that are lost.'),
    duplicateChance: perMillion('Messages that are repeated.'),
    duplicateBelow: count('No message is repeated while more than this number are in flight on its link.'),
    corruptChance: perMillion('Messages that are damaged on the way.'),
    checksums: truth('Damage is noticed, and the message dropped.'),
    inOrder: truth('Messages between two nodes arrive in the order in which they were sent.'),
    bytesPerSecond: count('The bytes that one link carries in a second; 0 for no limit.'),
    neverLoses: truth('A cut link holds its messages back until the cut ends.'),
    cutsLoseInFlight: truth('A cut also loses the messages that are in flight on its links.'),
    linkUs: microseconds('The delay of every message between two nodes, in microseconds.'),
    decisions: record(
      'Fates of single messages, by name.',
      {
        delayUs: microseconds('How long every message takes that has no decision of its own.'),
        list: {
          type: 'list',
          about: 'One decision for each message that is to have a fate of its own.',
          of: record('What becomes of one message.', {
            from: count('The sender; 0 for the clients.'),
            to: count('The receiver; 0 for the clients.'),
            kind: { type: 'text', about: 'The kind of message, as the system names it.' },
            nth: count('Which message of this kind on this link, from 1.', 1),
            arriveUs: {
              type: 'list',
              about: 'When its copies arrive, in microseconds after it was sent; empty when it is lost.',
              of: microseconds('Microseconds after it was sent.'),
            },
          }),
        },
        keepOrder: truth('Decided messages keep the order too, where the network does.'),
      },
      ['keepOrder'],
    ),
  },
  ['duplicateBelow', 'neverLoses', 'cutsLoseInFlight', 'linkUs', 'decisions'],
);

/** The validation schema of a scenario. @param name if given, the scenario's `system` must be this name. */
function scenarioShape(rules: SystemRules | undefined, name?: string): RecordShape {
  const about = 'Which system is tried, by name.';
  return record(
    'A scenario: everything that a run depends on.',
    {
      system: name === undefined ? { type: 'text', about } : { type: 'choice', about, of: [name] },
      variant: { type: 'text', about: 'Which variant of the system runs.' },
      seed: count('Decides every draw of the run.'),
      draws: {
        type: 'choice',
        about: 'The draws of nodes, disks and clients depend on the time, and not on a count.',
        of: ['by time'],
      },
      nodes: count('The nodes with which the cluster begins are numbered from 1 to this.', 1, 64),
      spares: count('The number of spare nodes that may join. They are numbered after the others.', 0, 64),
      settings: rules?.settings ?? { type: 'anything', about: 'The settings of the machines and clients.' },
      network,
      disk: record(
        'How disks write.',
        {
          minSyncUs: microseconds('The shortest sync, in microseconds.'),
          maxSyncUs: microseconds('The longest ordinary sync, in microseconds.'),
          slowChance: perMillion('Syncs that take much longer.'),
          slowMaxSyncUs: microseconds('The longest of those, in microseconds.'),
          failChance: perMillion('Syncs that fail.'),
          readFailChance: perMillion(
            'Reads of single records that fail, or give something else than was written.',
          ),
          checksums: truth('Damage to a record is noticed when it is read.'),
          atomicWrites: truth('A write is kept or lost as a whole.'),
        },
        ['readFailChance'],
      ),
      clocks: record('How wrong clocks are.', {
        maxDriftPpm: count('The most that a clock runs fast or slow, in parts per million.', 0, 900_000),
        maxWallOffsetMs: milliseconds('The most that a wall clock is off.'),
      }),
      epochMs: count('What a correct wall clock shows at the start, in milliseconds since 1970.'),
      host: record(
        'How nodes run.',
        {
          turnUs: microseconds('How long one turn takes, in microseconds.'),
          eventUs: microseconds('The processor time that each event takes, in microseconds.'),
          restartMs: milliseconds('The delay before a node restarts after its disk has failed.'),
          timerTickMs: milliseconds('Until the faults end, timers fire only at multiples of this time.', 1),
        },
        ['eventUs', 'timerTickMs'],
      ),
      workload: record(
        'The number of clients, and the rate of their requests.',
        {
          clients: count('Clients, numbered from 1.', 0, 10_000),
          operationsPerClient: count('Operations of each, numbered from 1.', 0, 1_000_000),
          thinkMs: milliseconds('Half of the longest time between two operations of a client.'),
          clientTimeoutMs: milliseconds('When a client that has no answer asks another node.', 1),
          giveUpChance: perMillion('How often it gives up instead.'),
          skip: {
            type: 'list',
            about: 'Operations that are left out.',
            of: {
              type: 'text',
              about: 'Write the client, a colon and the number of its operation.',
              pattern: '^[1-9][0-9]*:[1-9][0-9]*$',
              looks: 'CLIENT:NUMBER, such as "2:17"',
            },
          },
          untilCalm: truth('Clients stop when the faults end.'),
          mayGoUnanswered: truth('A run without any answer is not undecided.'),
          beginMs: milliseconds('When the clients begin.'),
          logins: count(
            'Of httpClients: the clients above this number are further tabs of the first ones.',
            1,
            10_000,
          ),
          burstsAtMs: {
            type: 'list',
            about: 'The further tabs make one operation at each of these times, and no others.',
            of: milliseconds('The time of a burst.'),
          },
          operations: {
            type: 'list',
            about: 'Exactly these operations are made, instead of drawn ones.',
            of: record('One operation.', {
              client: count('Its client.', 1, 10_000),
              number: count('Its number. What is asked follows from the client and the number.', 1),
              atUs: microseconds('When it begins, in microseconds.'),
              node: count('The node that is asked first.', 1),
            }),
          },
          arrivals: {
            type: 'list',
            about: 'Times in which further clients arrive at a rate, without waiting for answers.',
            of: record('One such time.', {
              atMs: milliseconds('When it begins.'),
              untilMs: milliseconds('When it ends.'),
              perSecond: count('How many clients arrive in a second.', 1, 1_000_000),
            }),
          },
          seed: count("The clients draw with this seed instead of the scenario's."),
          finalRequests: {
            type: 'choice',
            about: 'What every healed node is asked after the faults.',
            of: ['answers and reads', 'reads'],
          },
        },
        [
          'untilCalm',
          'mayGoUnanswered',
          'beginMs',
          'logins',
          'burstsAtMs',
          'operations',
          'arrivals',
          'seed',
          'finalRequests',
        ],
      ),
      bends: record('Buggify: points of the code where an unusual behaviour is forced.', {
        onChance: perMillion('How likely a point is on in this run.'),
        fireChance: perMillion('How often a point that is on is taken.'),
        off: { type: 'list', about: 'Points that are never taken.', of: { type: 'text', about: 'A point.' } },
      }),
      faults: { type: 'list', about: 'What goes wrong, and when.', of: faultShape },
      interventions: {
        type: 'list',
        about: 'Single requests and lost messages.',
        of: { type: 'tagged', about: 'An intervention.', by: 'type', of: INTERVENTION_SHAPES },
      },
      schedule: scheduleShape,
      comparison: COMPARISON_SHAPE,
      calm: record(
        'The end of the faults, and the recovery after it.',
        {
          atMs: milliseconds('When the faults end.'),
          heal: {
            type: 'choice',
            about: 'The nodes that are healed: all, or a bare majority.',
            of: ['all', 'quorum'],
          },
          othersStayDown: truth(
            'Whether the nodes that are not healed stay down. By default their faults are drawn.',
          ),
          limitMs: milliseconds(
            'The time in which all requests must be answered and the nodes must converge.',
            1,
          ),
          repeatsMs: milliseconds('The limit ends when the steps have only repeated for this long.', 1),
          lasting: LASTING_SHAPE,
        },
        ['othersStayDown', 'repeatsMs', 'lasting'],
      ),
      minimumMs: milliseconds('The minimum length of the run.'),
      linger: record('A run with few events goes on for longer.', {
        events: count('It ends when it has this number of events.'),
        untilMs: milliseconds('It ends then at the latest.'),
      }),
      restartsAfterThrow: {
        type: 'truth',
        about: 'A program that throws is started again, and the run goes on.',
      },
      expect: {
        type: 'choice',
        about: 'Whether all requests must be answered after the faults, or the system may stop answering.',
        of: ['service', 'refusal'],
      },
      budgets: record('What a run may cost.', {
        maxEvents: count('The maximum number of inputs to machines.', 1),
        maxCheckSteps: count('Steps of the checker of histories, for each key.', 1),
      }),
    },
    [
      'variant',
      'draws',
      'spares',
      'interventions',
      'schedule',
      'comparison',
      'epochMs',
      'linger',
      'restartsAfterThrow',
    ],
  );
}

/** Checks the fields of a scenario with the right shape against each other. */
function checkRules(scenario: Scenario, rules: SystemRules): readonly Problem[] {
  const { network: links, disk, nodes, faults, expect, spares = 0 } = scenario;
  const machines = machinesOf(scenario);
  const problems: Problem[] = [];
  const refuse = (path: string, seen: unknown, expected: string, advice: string): void =>
    void problems.push({ path, seen: String(seen), expected, advice });
  const ordered = (path: string, least: number, most: number, leastName: string): void => {
    if (most < least) refuse(path, most, `${leastName} (${least}) or more`, 'Raise it, or lower the other.');
  };
  ordered('network.maxDelayUs', links.minDelayUs, links.maxDelayUs, 'minDelayUs');
  ordered('disk.maxSyncUs', disk.minSyncUs, disk.maxSyncUs, 'minSyncUs');
  links.decisions?.list.forEach(({ from, to }, i) => {
    const path = `network.decisions.list[${i}]`;
    for (const [end, node] of [
      ['from', from],
      ['to', to],
    ] as const) {
      if (node > machines)
        refuse(`${path}.${end}`, node, `a node up to ${machines}, or 0 for clients`, NAME_A_NODE);
    }
    if (from === 0 && to === 0) refuse(`${path}.to`, to, 'a node', 'Clients do not talk to each other.');
  });
  scenario.interventions?.map(highestNodeOf).forEach((node, i) => {
    if (node > machines)
      refuse(`interventions[${i}]`, `for node ${node}`, `for a node up to ${machines}`, NAME_A_NODE);
  });
  scenario.workload.operations?.forEach(({ node }, i) => {
    if (node > machines)
      refuse(`workload.operations[${i}].node`, node, `a node up to ${machines}`, NAME_A_NODE);
  });
  if (scenario.comparison !== undefined && rules.compares !== true)
    refuse('comparison', 'present', 'absent', 'Only a system with httpClients can compare requests.');
  else if (scenario.comparison !== undefined) problems.push(...checkComparison(scenario.comparison));
  const { variant } = scenario;
  const { variants = [] } = rules;
  if (variant !== undefined && !variants.includes(variant)) {
    const advice = variants.length === 0 ? 'It has none: leave the field out.' : suggest(variant, variants);
    refuse('variant', JSON.stringify(variant), 'a variant of the system', advice);
  }
  const groups = rules.groups(scenario.settings, scenario.nodes);
  const orders = rules.orders?.(scenario.settings);
  if (spares > 0 && orders !== 'members' && orders !== 'steps') {
    refuse('spares', spares, '0 here', 'The members of this system, with these settings, cannot be changed.');
  }
  faults.forEach((fault, i) =>
    problems.push(...checkFault(fault, `faults[${i}]`, scenario, { ...rules, groups, orders })),
  );
  const fatal = faults.filter(({ type }) => disk.checksums || type !== 'BitRot');
  const lost = destroyed(fatal).filter((node) => node <= nodes).length;
  const minority = (nodes - 1) >>> 1;
  // With membership changes, the operator limits destruction during the run, by the configuration in force then (`operator.ts`).
  if (expect === 'service' && lost > minority && spares === 0) {
    refuse(
      'expect',
      '"service"',
      `"refusal", because the faults destroy the disks of ${lost} of ${nodes} nodes`,
      `The schedule asks the impossible: destroy at most ${minority}, or expect refusal.`,
    );
  }
  return [
    ...problems,
    ...checkLasting(scenario, rules),
    ...checkArrivals(scenario, rules),
    ...checkSchedule(scenario, rules),
    ...rules.check(scenario),
  ];
}

function checkLasting({ calm, nodes, schedule, expect }: Scenario, rules: SystemRules): readonly Problem[] {
  if (calm.lasting === undefined) return [];
  const { condition } = calm.lasting;
  const isSpike = condition.type === 'spike';
  const obstacles = [
    rules.hasLasting !== true && 'Only machines, replicated services and the store take one.',
    calm.heal !== 'all' && 'It begins when all nodes are healed. Set calm.heal to "all".',
    expect !== 'service' && 'It begins when the system has recovered. Set expect to "service".',
    schedule !== undefined && 'A scenario with a schedule takes none.',
    nodes < 3 && isFault(condition) && 'A faulty node is a minority only of three or more.',
    isSpike && rules.hasArrivals !== true && 'Only a machine with clients takes a spike.',
    isSpike &&
      arrivalsOf(calm.lasting, condition) > MAX_ARRIVALS &&
      `At most ${MAX_ARRIVALS} clients may arrive. Raise gapUs, or shorten the times.`,
  ];
  return obstacles.flatMap((advice) =>
    advice === false ? [] : { path: 'calm.lasting', seen: 'present', expected: 'absent', advice },
  );
}

/** The run keeps the operation of each. */
const MAX_ARRIVALS = 100_000;

function arrivalsOf({ adaptMs, measureMs }: LastingSettings, { gapUs, times, forMs }: Spike): number {
  return (1_000 * (3 * measureMs + times * forMs + adaptMs)) / gapUs;
}

function checkArrivals({ workload, calm, schedule }: Scenario, rules: SystemRules): readonly Problem[] {
  const { arrivals = [] } = workload;
  if (arrivals.length === 0) return [];
  const path = 'workload.arrivals';
  const all = arrivals.reduce((sum, each) => sum + ((each.untilMs - each.atMs) * each.perSecond) / 1_000, 0);
  const obstacles = [
    rules.hasArrivals !== true && 'Only a machine with clients takes them.',
    schedule !== undefined && 'A scenario with a schedule takes none.',
    all > MAX_ARRIVALS &&
      `At most ${MAX_ARRIVALS} clients may arrive. Lower the rates, or shorten the times.`,
  ];
  return [
    ...obstacles.flatMap((advice) =>
      advice === false ? [] : { path, seen: 'present', expected: 'absent', advice },
    ),
    ...arrivals.flatMap(({ atMs, untilMs }, place) =>
      atMs < Math.min(untilMs, calm.atMs)
        ? []
        : {
            path: `${path}[${place}].atMs`,
            seen: String(atMs),
            expected: `below untilMs (${untilMs}) and calm.atMs (${calm.atMs})`,
            advice: 'Clients arrive only until the faults end.',
          },
    ),
  ];
}

const OF_PROGRAMS: readonly Disruption[] = ['slow reader', 'deploy'];

const NAME_A_NODE = 'Name a node that the scenario has, or give it more nodes.';

/** The features that a system has under the settings of a scenario. */
interface Abilities extends Pick<SystemRules, 'versions' | 'hosts'> {
  readonly groups: number;
  readonly orders: 'members' | 'steps' | 'leaders' | undefined;
}

function checkFault(
  fault: Fault,
  path: string,
  scenario: Scenario,
  { groups, versions, orders, hosts }: Abilities,
): readonly Problem[] {
  const { calm } = scenario;
  const nodes = machinesOf(scenario);
  const problems: Problem[] = [];
  const refuse = (field: string, seen: unknown, expected: string, advice: string): void =>
    void problems.push({ path: `${path}.${field}`, seen: String(seen), expected, advice });
  const exists = (field: string, node: number): void => {
    if (node > nodes) refuse(field, node, `a node from 1 to ${nodes}`, NAME_A_NODE);
  };
  const distinct = (field: string, list: readonly number[]): void => {
    if (list.some((node, i) => list.indexOf(node) !== i)) {
      refuse(field, `[${list.join(', ')}]`, 'a list without repeats', 'Name each node once.');
    }
  };
  if (fault.atMs >= calm.atMs) {
    refuse('atMs', fault.atMs, `before the calm at ${calm.atMs}`, 'Let it begin earlier, or move calm.atMs.');
  }
  if ('untilMs' in fault) {
    if (fault.untilMs <= fault.atMs) {
      refuse(
        'untilMs',
        fault.untilMs,
        `later than atMs (${fault.atMs})`,
        'A fault must last to have an effect.',
      );
    }
    if (fault.untilMs > calm.atMs) {
      const expected = `at most ${calm.atMs}, when the calm begins`;
      refuse('untilMs', fault.untilMs, expected, 'End it earlier, or move calm.atMs.');
    }
  }
  if ('target' in fault) {
    if ('node' in fault.target) exists('target.node', fault.target.node);
    else if (fault.target.leaderOf > groups) {
      const [expected, advice] =
        groups === 0
          ? [
              'left out',
              'This system does not say which node leads. Name a node, or give its definition `leads`.',
            ]
          : [`a group from 1 to ${groups}`, 'Name a group that the settings make.'];
      refuse('target.leaderOf', fault.target.leaderOf, expected, advice);
    }
  }
  const actsOn = kindOf(fault).actsOn?.(fault);
  if (actsOn !== undefined && 'target' in fault) {
    const all = hosts ?? Array.from({ length: nodes }, (): HostKind => 'machine');
    const targets = all.flatMap((host, place) => (canActOn(fault, host) ? place + 1 : []));
    const needs = `This ${fault.type} acts only on: ${actsOn.join(', ')}.`;
    if (targets.length === 0)
      refuse(
        'type',
        `"${fault.type}"`,
        'a fault that can act on this system',
        `${needs} The system has none. Remove the fault.`,
      );
    else if ('node' in fault.target && fault.target.node <= nodes && !targets.includes(fault.target.node))
      refuse('target.node', fault.target.node, targets.join(' or '), needs);
  }
  if (fault.type === 'Squall' && hosts === undefined) {
    const unfit = fault.stepRule?.disruptions.find((each) => OF_PROGRAMS.includes(each));
    if (unfit !== undefined)
      refuse(
        'stepRule.disruptions',
        `a list with "${unfit}"`,
        'a list without it',
        'It acts only on programs.',
      );
  }
  if (hasChain(fault) && hosts !== undefined)
    refuse('chain', 'a chain', 'left out', 'It acts only on machines. Use a stepRule.');
  if (hasChain(fault) && fault.atStep !== undefined)
    refuse('atStep', 'a step', 'left out', 'A chain begins at atMs, and chooses its own steps.');
  if ('node' in fault) exists('node', fault.node);
  if (fault.atStep !== undefined) exists('atStep.node', fault.atStep.node);
  if ('side' in fault) {
    fault.side.forEach((node, i) => exists(`side[${i}]`, node));
    distinct('side', fault.side);
    if (fault.side.length >= nodes) {
      const expected = `fewer than all ${nodes} nodes`;
      refuse('side', `[${fault.side.join(', ')}]`, expected, 'Leave at least one node on the other side.');
    }
  }
  for (const field of ['stepRule', 'lateTypes'] as const) {
    const range = fault.type === 'Squall' ? fault[field] : undefined;
    if (range !== undefined && range.maxMs < range.minMs)
      refuse(
        `${field}.maxMs`,
        range.maxMs,
        `minMs (${range.minMs}) or more`,
        'Raise it, or lower the other.',
      );
  }
  if (fault.type === 'MessageFault') {
    if (fault.to !== undefined) exists('to', fault.to);
    if (hosts !== undefined)
      refuse(
        'type',
        '"MessageFault"',
        'another fault',
        'It acts only on machines, whose messages have types.',
      );
  }
  if (fault.type === 'Bridge') exists('bridge', fault.bridge);
  if (fault.type === 'Partial') {
    fault.pairs.forEach((pair, i) => {
      pair.forEach((node, end) => exists(`pairs[${i}][${end}]`, node));
      distinct(`pairs[${i}]`, pair);
    });
  }
  if (fault.type === 'SlowLink') {
    exists('from', fault.from);
    exists('to', fault.to);
    if (fault.from === fault.to) {
      refuse('to', fault.to, 'another node than `from`', 'A node has no link to itself.');
    }
  }
  problems.push(...checkOrder(fault, path, scenario, orders));
  if (fault.type === 'Transfer') {
    const least = orders === 'leaders' || orders === undefined ? 1 : 0;
    if (fault.group < least || fault.group > groups) {
      const advice = 'Name a group that the settings make.';
      refuse('group', fault.group, `a group from ${least} to ${groups}`, advice);
    }
  }
  if (fault.type === 'Upgrade' && fault.version >= versions) {
    const expected = `a version from 0 to ${versions - 1}`;
    refuse('version', fault.version, expected, 'Name a version that the system has.');
  }
  return problems;
}

/** Validates a fault that is an operator's action: the system must support it, and joining nodes must be unused spares. */
function checkOrder(
  fault: Fault,
  path: string,
  { nodes, faults, ...scenario }: Scenario,
  orders: Abilities['orders'],
): readonly Problem[] {
  const isChange = changesMembers(fault);
  if (!isOrder(fault)) return [];
  const seen = `"${fault.type}"`;
  if (fault.type === 'OperatorStep' && orders !== 'steps') {
    const advice = 'Only the store takes it, with `settings.guides`.';
    return [{ path: `${path}.type`, seen, expected: 'another fault', advice }];
  }
  if (orders === undefined || (isChange && orders !== 'members')) {
    const expected = isChange ? 'no change of members here' : 'no order about leaders here';
    const advice = 'This system, with these settings, takes none.';
    return [{ path: `${path}.type`, seen, expected, advice }];
  }
  const machines = machinesOf({ nodes, ...scenario });
  const problems: Problem[] = [];
  const comers = comersOf(fault);
  const lists = fault.type === 'Reshape' ? (['join', 'leave'] as const) : [];
  for (const list of lists) {
    const named = fault.type === 'Reshape' ? fault[list] : [];
    const last = named.find((node) => node > machines);
    if (last !== undefined) {
      const expected = `nodes from 1 to ${machines}`;
      problems.push({ path: `${path}.${list}`, seen: String(last), expected, advice: NAME_A_NODE });
    }
  }
  if (fault.type === 'Reshape' && fault.join.length + fault.leave.length === 0) {
    const advice = 'Name spares to join, or nodes to leave.';
    problems.push({ path: `${path}.join`, seen: '[]', expected: 'something to do', advice });
  }
  if (fault.type === 'Replace' && fault.spare > machines) {
    const expected = `a spare from ${nodes + 1} to ${machines}`;
    problems.push({ path: `${path}.spare`, seen: String(fault.spare), expected, advice: NAME_A_NODE });
  }
  const twice = comers.find((node) =>
    faults.some((other) => other !== fault && comersOf(other).includes(node)),
  );
  for (const node of comers) {
    if (node <= nodes) {
      const expected = `a spare from ${nodes + 1} to ${machines}`;
      problems.push({
        path,
        seen: String(node),
        expected,
        advice: 'A node that is a member from the start cannot join.',
      });
    }
  }
  if (twice !== undefined) {
    const advice = 'A node id is never used again: name another spare.';
    problems.push({ path, seen: String(twice), expected: 'a spare that joins once', advice });
  }
  return problems;
}

function comersOf(fault: Fault): readonly number[] {
  if (fault.type === 'Join') return [fault.node];
  if (fault.type === 'Replace') return [fault.spare];
  return fault.type === 'Reshape' ? fault.join : [];
}
