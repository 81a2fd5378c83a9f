/** Makes a system of a user's state machine on Wavetank's Raft. `runtime-node/docs/replicated.md` is its guide. */

import { fieldsOf } from '../../core/machine/definition-fields.js';
import type { Clocks } from '../../core/machine/machine.js';
import { wallMs } from '../../core/machine/units.js';
import { carryingCode } from '../../core/replicated/carried.js';
import { MESSAGE_CODEC, STORED_CODEC } from '../../core/replicated/codec.js';
import type { HostFacts } from '../../core/replicated/host-facts.js';
import { createReplicatedMachine, type ReplicatedMachine } from '../../core/replicated/machine.js';
import type { Answer, Request } from '../../core/replicated/protocol.js';
import { isPartKey, type Stored } from '../../core/replicated/records.js';
import type { Message, ReplicatedState } from '../../core/replicated/state.js';
import type { Interrupted } from '../../core/replicated/time-limits.js';
import { CLUSTER_VERSION, PREVIOUS_VERSION } from '../../core/versions/cluster-version.js';
import { LASTING_ONE_OF } from '../faults/lasting-of-servers.js';
import { LASTING_PROFILE } from '../faults/lasting-storms.js';
import { withoutLowDisk } from '../scenario/migrations/faults.js';
import type { Scenario } from '../scenario/scenario.js';
import { failureOptionsOf } from '../system/accept.js';
import { namesIn } from '../system/checks.js';
import { defineSystem } from '../system/define.js';
import { mistakesOfChecks, withMistakes } from '../system/definition-mistakes.js';
import { formOf } from '../system/form-of.js';
import { plainSubject } from '../system/plain-subject.js';
import { SIZED_STORM, type WithSizedStorm } from '../system/storms.js';
import type { HintedSystem } from '../system/system.js';
import { SEEDS } from '../workload/arbitrary.js';
import { EPOCH_MS } from '../world/clock.js';
import { replicatedAbstraction } from './abstraction.js';
import {
  codeOf,
  type AnyDefinition,
  type ReadsOf,
  type Replicated,
  type ReplicatedDefinition,
  type TestedCode,
} from './definition.js';
import { drawCommand, drawnReads } from './draw.js';
import { earlierVersions, versionsOfRun } from './history.js';
import { beginReplicated } from './hooks.js';
import { withCurrentSettings } from './migrations/scenario.js';
import { withoutClocks } from './model.js';
import { simulatedMember } from './orders.js';
import { scriptedStorms, timeOfNext, withClock } from './script.js';
import {
  crowdedRun,
  drawSettings,
  lastingRun,
  loneStorms,
  longRun,
  PACE_MS,
  timerScaleOf,
  withMemberChanges,
  withUpgrade,
  type Settings,
} from './storms.js';
import { DESCRIPTION, replicatedSubject } from './subject.js';

type ReplicatedSystem = HintedSystem<Settings, ReplicatedState, Message, Request, Answer, Stored> &
  WithSizedStorm<Settings>;

/**
 * Defines a replicated state machine: the leader applies each command, and all nodes store its result. Export it as `system`.
 *
 * @throws TypeError that says what is wrong with the definition.
 */
export function defineReplicated<
  State extends object,
  Command,
  Reply,
  Reads extends ReadsOf<State> = Record<never, never>,
  Input = never,
>(
  definition: ReplicatedDefinition<State, Command, Reply, Reads, Input>,
): Replicated<State, Command, Reply, Reads, Input> {
  const code = codeOf(definition as unknown as AnyDefinition);
  const { migrate: _, migrateCommand: __, ...inherited } = fieldsOf(definition);
  const untested = [code, code.previous].find(
    (each) => each !== undefined && each.definition.commands === undefined,
  );
  const refusal =
    untested &&
    `version ${untested.version} of "${code.name}" has no \`commands\`, so the simulator has nothing to send. Give it an arbitrary of fast-check`;
  return {
    ...withMistakes(replicatedSystem(code, false), {
      refusal,
      ...mistakesOfChecks([[`defineReplicated "${code.name}"`, code.definition]]),
    }),
    definition: inherited,
  } as unknown as Replicated<State, Command, Reply, Reads, Input>;
}

const CROWDED_ONE_OF = 20;

/** @param checksNode whether Wavetank's own part of each step is checked for purity and for its encoding too. Some runs
 * then begin with a pending upgrade of Wavetank. */
export function replicatedSystem(code: TestedCode, checksNode: boolean): ReplicatedSystem {
  const { definition } = code;
  const earlier = earlierVersions(code).length;
  /** The node after this many upgrades. */
  const nodeAfter =
    (upgrades: number) =>
    (member: Parameters<typeof simulatedNode>[1]): ReplicatedMachine =>
      simulatedNode(versionsOfRun(code, member.settings)[upgrades] ?? code, member, checksNode);
  const values = {
    describe: DESCRIPTION,
    messageCodec: MESSAGE_CODEC,
    storedCodec: STORED_CODEC,
  };
  const {
    withoutPurityChecks,
    machineCode: _,
    ...base
  } = defineSystem<Settings, ReplicatedState, Message, Request, Answer, Stored>({
    name: code.name,
    nodes: [3, 3, 3, 5],
    ...failureOptionsOf(definition),
    ...values,
    settings: (below) => drawSettings(below, { earlierVersions: earlier, checksNode }),
    paceMs: () => PACE_MS,
    assumes: { disks: 'empty or older', maxClockErrorMs: PACE_MS },
    machine: nodeAfter(0),
    laterVersions: Array.from({ length: Math.max(1, earlier) }, (_, i) => nodeAfter(i + 1)),
    leads: ({ raft }) => raft.role === 'leader',
    clients: {
      ask: (_client, _number, below) => ({
        command: drawCommand(definition, definition.initial, below(SEEDS, 0)),
        version: code.version,
      }),
      settles: ({ type }) => type !== 'Retry',
    },
    properties: () => [],
  }) as Required<ReplicatedSystem>;
  const machineOf = (checksNode ? undefined : formOf(base).shrinking.uncheckedMachineOf) ?? base.machineOf;
  const system: ReplicatedSystem = {
    ...base,
    ...(checksNode && { withoutPurityChecks }),
    ...carryingCode(code),
    machineOf,
    sometimes: namesIn(definition.sometimes),
    sizes: [1, 3, 5],
    isState: isPartKey,
    rules: {
      ...base.rules,
      hasSchedules: false,
      hasArrivals: false,
      orders: () => 'members',
      migrate: (scenario) => withCurrentSettings(withoutLowDisk(scenario)),
    },
    storm: (seed) => withMemberChanges(withUpgrade(base.storm(seed))),
    sweepStorm(seed) {
      // A program may copy the system, and give it storms of its own.
      if (seed % 4 === 1 || this.storm !== system.storm) return this.storm(seed);
      if (seed % CROWDED_ONE_OF === CROWDED_ONE_OF - 1 && drawnReads(definition).length > 0)
        return crowdedRun(base.storm(seed));
      const hasLasting = seed > 0 && seed % LASTING_ONE_OF === 0;
      return hasLasting ? lastingRun(base.storm(seed), seed / LASTING_ONE_OF - 1) : longRun(base.storm(seed));
    },
    profiles: base.profiles.map((profile) => ({
      ...profile,
      storm: (seed) => ofProfile(profile.name, profile.storm(seed)),
    })),
    smallStorms: (scenario) => [...scriptedStorms(system, code, scenario), ...loneStorms(scenario)],
    [SIZED_STORM]: (profile, ...given) => ofProfile(profile, base[SIZED_STORM](profile, ...given)),
    begin: (scenario, context) => beginReplicated(code, scenario, context),
    subject: replicatedSubject(code, plainSubject({ ...base, machineOf }, values)),
    abstraction: replicatedAbstraction(code),
    deployment: {
      ...base.deployment,
      machine: (node, nodes) =>
        createReplicatedMachine({ code, node, founders: foundersOf(node, nodes), host: HOST }),
    },
  };
  return system;
}

function ofProfile(profile: string, storm: Scenario<Settings>): Scenario<Settings> {
  return profile === LASTING_PROFILE ? lastingRun(storm, Math.max(0, storm.seed - 1)) : withUpgrade(storm);
}

function foundersOf(node: number, nodes: number): ReplicatedState['founders'] {
  return Array.from({ length: node <= nodes ? nodes : 0 }, (_, i) => simulatedMember(i + 1));
}

const HOST: HostFacts = { clusterVersion: CLUSTER_VERSION, heap: { limitBytes: 1 << 30 }, leastLimitMs: 0 };
const PENDING_HOST: HostFacts = { ...HOST, clusterVersion: PREVIOUS_VERSION };

/** One turn in this many runs out of time after its first command. */
const SHORT_TURNS = 8;

/** A long turn delays an election, and can show no bug of the user. */
function interruptionsOf(entropy: number, hasLongTurns: boolean): Interrupted['interruptions'] {
  if (entropy % SHORT_TURNS === 0) return { commands: 1 };
  return hasLongTurns && entropy % SHORT_TURNS === 1 ? { commands: 0, reads: 0 } : undefined;
}

function simulatedNode(
  code: TestedCode,
  { node, nodes, settings }: { readonly node: number; readonly nodes: number; readonly settings: Settings },
  checksNode: boolean,
): ReplicatedMachine {
  const { script, timeScale, pendingForMs = 0 } = settings;
  const machine = createReplicatedMachine({
    code: withoutClocks(code),
    node,
    founders: foundersOf(node, nodes),
    tuning: settings.tuning,
    isObserved: true,
    timeScale: timerScaleOf(settings),
    host: pendingForMs > 0 ? PENDING_HOST : HOST,
  });
  const scaled = ({ monotonic, wall }: Clocks, request?: Request): Clocks => {
    const scripted = script?.[request !== undefined && 'session' in request ? request.session.number - 1 : 0];
    return { monotonic, wall: wallMs(scripted?.now ?? EPOCH_MS + (wall - EPOCH_MS) * timeScale) };
  };
  return {
    start: (boot) => machine.start({ ...boot, now: scaled(boot.now) }),
    step(before, turn) {
      const next = settings.hasScriptedClock === true ? timeOfNext(before, script) : undefined;
      const state = next === undefined ? before : withClock(before, next, turn.now.monotonic);
      const now = scaled(turn.now, turn.events.find((event) => event.type === 'RequestReceived')?.request);
      const own: typeof turn & Interrupted = {
        ...turn,
        now: next === undefined ? now : { ...now, wall: wallMs(next) },
        interruptions: interruptionsOf(turn.entropy, checksNode && script === undefined),
      };
      const finalizes =
        state.host.clusterVersion < CLUSTER_VERSION && turn.now.wall - EPOCH_MS >= pendingForMs;
      return machine.step(finalizes ? { ...state, host: HOST } : state, own);
    },
  };
}
