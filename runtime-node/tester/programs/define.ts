/** `defineProcesses`: makes a system from programs on named hosts. */

import type { Operation } from '../../../sim/check/linearizability/history.js';
import type { ProgramChecks } from '../../../sim/tester/processes/observed.js';
import { HOST_FAULTS, type Environment } from '../../../sim/tester/processes/protocol.js';
import type { Watcher } from '../../../sim/tester/processes/watcher.js';
import { processSystem, type ProcessSystem } from '../../../sim/tester/processes/system.js';
import { failureOptionsOf, type FailureOptions } from '../../../sim/system/accept.js';
import { namesIn } from '../../../sim/system/checks.js';
import { mistakesOfChecks, withMistakes } from '../../../sim/system/definition-mistakes.js';
import type { Judgement } from '../../../sim/workload/workload.js';
import { withComparison } from '../comparison/system.js';
import { databaseOf } from '../databases/database.js';
import { DatabaseHost } from '../databases/host.js';
import type { Server } from '../databases/real/server.js';
import { problemWithProcessFields } from './definition-checks.js';
import { withDetachedCopy } from './detached-copy.js';
import { forwardsOf } from './forwarding.js';
import { clientOptionsOf, clientsAmong } from './http/clients.js';
import { OWN_ANSWERS_FILE } from './outside/mock-headers.js';
import type { Program } from './program.js';
import { loadingSettings, type LoadingSettings } from './loading-options.js';
import type { HostSettings } from './run/host.js';
import { stopInProgram } from './run/inspection.js';
import { hostMachine, surround } from './run/machine.js';
import { demandWorkingNode } from './self-test/self-test.js';
import { withSweepHooks } from './sweep-hooks.js';
import { KNOWN_VALUES } from '../../adapter/support/private/known-values.js';
import { notePrivateFiles, notePrivateOptions, notePrivateVariables } from './private-settings.js';

/** The argument of `defineProcesses`. `Noted` is the type of the facts that the programs note. */
export interface ProcessesDefinition<
  Noted = Readonly<Record<string, unknown>>,
  Input = unknown,
  Output = unknown,
  Goals = readonly string[],
> extends FailureOptions {
  readonly name: string;
  /** The programs, by the names of their hosts. They reach each other under these names. */
  readonly processes: Readonly<Record<string, Program>>;
  /** The longest lease or timeout of the programs, in milliseconds. Faults last about this long. Default 1,000. */
  readonly paceMs?: number;
  /** How long the programs have to finish after the faults, at least 4 times `paceMs`. Default six minutes, or 120 times `paceMs` if that is longer. */
  readonly finishWithinMs?: number;
  /** The properties that must hold at every moment. */
  readonly always?: ProgramChecks<Noted>;
  /** The properties that must become true after the faults. A run waits for them, up to `finishWithinMs`. */
  readonly eventually?: ProgramChecks<Noted>;
  /** The properties that must hold when a run has ended. */
  readonly atEnd?: ProgramChecks<Noted>;
  /** The earlier form of those checks. It makes a checker once for each run. It gets the variables of `env`. */
  readonly watch?: (env: Environment) => Watcher<Noted>;
  /** Judges the calls that the programs made through `record`, and the requests of `httpClients`, for instance with `linearizable`. Times are virtual microseconds. */
  readonly judge?: (history: readonly Operation<Input, Output>[]) => Judgement;
  /** The goals that some run of a sweep must reach: checks by name, or a list of the names that programs pass to `reach`. */
  readonly sometimes?: Goals;
  /** Draws variables for all programs of a run: `below(name, n)` gives a whole number from [0, n). */
  readonly env?: (below: (name: string, n: number) => number) => Environment;
  /** Named variants of the system, such as known bugs. All programs get the variables of the selected variant. */
  readonly variants?: Readonly<Record<string, { readonly about: string; readonly env: Environment }>>;
}

/** The hosts of each system with `httpClients`, also by the options of its comparison, which its copies share. */
export const definitions: WeakMap<
  object,
  Pick<ProcessesDefinition, 'processes' | 'paceMs' | 'variants'>
> = new WeakMap();

const HOST_NAME = /^[a-z][a-z\d.-]*$/;
const MAX_HOSTS = 64;
/** The least `finishWithinMs`, as a multiple of `paceMs`. Every run goes on for three times `paceMs` after its faults end. */
const MIN_FINISH_PACES = 4;
/** The grace period of `docker stop`. */
const GRACE_MS = 10_000;
const MAX_STEPS = 10_000_000;

/**
 * Makes a system that `check`, `runSystem` and the command line can try.
 *
 * @throws TypeError that says what is wrong with the definition.
 */
export function defineProcesses<Noted = Readonly<Record<string, unknown>>, Input = unknown, Output = unknown>(
  definition: ProcessesDefinition<Noted, Input, Output, readonly string[] | ProgramChecks<Noted>>,
): ProcessSystem {
  const wrongField = problemWithProcessFields(definition);
  if (wrongField !== undefined)
    throw new TypeError(`defineProcesses of "${definition?.name}": ${wrongField}`);
  const { name, processes, paceMs = 1_000, sometimes = [], env = () => ({}), variants } = definition;
  const { always, eventually, atEnd, watch, judge, finishWithinMs } = definition as ProcessesDefinition;
  const goals = Array.isArray(sometimes) ? undefined : (sometimes as ProgramChecks);
  const named = { always, eventually, sometimes: goals, atEnd };
  const mistakes = mistakesOfChecks([
    [`defineProcesses of "${name}"`, { ...definition, sometimes: goals ?? {} }],
  ]);
  const problem = problemWith(processes, paceMs, finishWithinMs);
  if (problem !== undefined) throw new TypeError(`defineProcesses of "${name}": ${problem}`);
  const names = Object.keys(processes);
  const programs = Object.values(processes);
  const databases = programs.map(databaseOf);
  const postgres = databases.flatMap((each, place) => (each?.tellsStatements === true ? place + 1 : []));
  const clients = clientsAmong(processes, Math.ceil(paceMs), postgres);
  const loading = programs.map(({ bundle, options }, place) =>
    databases[place] === undefined ? loadingSettings(bundle.file, options) : undefined,
  );
  for (const each of loading) if (each !== undefined) notePrivateFiles(each);
  for (const each of [...programs.map(({ options }) => options), ...Object.values(variants ?? {})])
    notePrivateVariables(each.env);
  notePrivateOptions([variants, programs.map((each) => [each.options, clientOptionsOf(each)])]);
  KNOWN_VALUES.publish(`the system ${name}`, [name, ...names, ...Object.keys(variants ?? {})].join('\n'));
  const mockedHosts = names.filter(
    (_, place) => programs[place]?.options.files?.[OWN_ANSWERS_FILE] !== undefined,
  );
  const servers = databases.map((database, place) => {
    let server: Server | undefined;
    return database && ((): Server => (server ??= database.serverFor(names[place] ?? '')));
  });
  const prepare = (): void => servers.forEach((server) => server?.());
  const plain = processSystem({
    ...failureOptionsOf(definition),
    databases,
    postgresHosts: postgres,
    notes: databases.flatMap((each, place) => each?.notes?.map((text) => `${names[place]}: ${text}`) ?? []),
    prepare,
    clients,
    name,
    names,
    paceMs: Math.ceil(paceMs),
    finishWithinMs,
    faults: programs.map(
      ({ options }) =>
        options.faults?.filter((kind) => kind !== 'child kill' && kind !== 'deploy') ?? HOST_FAULTS,
    ),
    chosenFaults: programs.map(({ options, service }) =>
      service === undefined ? options.faults : undefined,
    ),
    withChildKills: programs.flatMap(({ options, service }, place) =>
      databases[place] === undefined && (options.faults?.includes('child kill') ?? service === undefined)
        ? [place + 1]
        : [],
    ),
    deployments: programs.map(({ options, service }, place) => {
      const isAskedFor = options.faults?.includes('deploy') === true;
      return databases[place] === undefined && (isAskedFor || service === undefined)
        ? { graceMs: options.graceMs ?? GRACE_MS, isAskedFor }
        : undefined;
    }),
    serviceFaults: programs.map(({ service }) => service?.faults),
    apis: programs.map(({ service }) => service?.api),
    monitors: programs.map(({ service }) => service?.monitor),
    background: programs.flatMap(({ service }, place) =>
      service?.isUnderTest === false || databases[place] !== undefined ? [place + 1] : [],
    ),
    sometimes: goals === undefined ? (sometimes as readonly string[]) : namesIn(goals),
    named: namesIn(...Object.values(named)).length > 0 ? named : undefined,
    env,
    variants,
    watch: watch ?? undefined,
    detach: withDetachedCopy,
    judge,
    surround: (run) => (demandWorkingNode(defineProcesses), surround(run)),
    stopInProgram,
    machine(node, { seed, settings, variant, comparison, host: { eventUs } }, isForStory, traceFormat) {
      demandWorkingNode(defineProcesses);
      const chosen = programs[node - 1];
      if (chosen === undefined)
        throw new Error(`the scenario has a host ${node}, but "${name}" has only ${names.join(', ')}`);
      const [database, server] = [databases[node - 1], servers[node - 1]];
      if (database !== undefined && server !== undefined)
        return hostMachine(
          (_, boot) => new DatabaseHost({ node, names, database, server, traceFormat, isForStory }, boot),
        );
      const { bundle, options, service } = chosen;
      const host: HostSettings = {
        seed,
        node,
        ...(loading[node - 1] as LoadingSettings),
        names,
        env: {
          WAVETANK: '1',
          HOSTNAME: names[node - 1] ?? '',
          PATH: '/usr/local/bin:/usr/bin:/bin',
          ...options.env,
          ...settings,
          ...variants?.[variant ?? '']?.env,
        },
        // `httpClients` wait for minutes, in which a crashing service would otherwise be started thousands of times.
        backsOff: clients !== undefined,
        expose: options.expose ?? [],
        forwards: forwardsOf(options.forward),
        argv: options.argv ?? [],
        files: options.files ?? {},
        mayThrow: options.mayThrow ?? false,
        graceMs: options.graceMs ?? GRACE_MS,
        maxSteps: options.maxSteps ?? MAX_STEPS,
        ...(eventUs !== undefined && service?.isUnderTest !== false && node !== clients?.node && { eventUs }),
        tellsCauses: comparison !== undefined,
        ...(service === undefined && node !== clients?.node && { mockedHosts }),
        ...(isForStory && {
          tells: service === undefined && node !== clients?.node ? 'requests and lines' : 'requests',
        }),
      };
      return hostMachine((engine, boot) => engine(bundle, host, boot));
    },
  });
  const system = withMistakes(plain, mistakes);
  if (clients === undefined) return withSweepHooks(system);
  const outside = programs.flatMap(({ service }, place) => (service?.faults === undefined ? [] : place + 1));
  const compared = withSweepHooks(
    withComparison(system, { names, clients: clients.node, postgres, outside }, clients.comparison, prepare),
  );
  definitions.set(compared, definition).set(clients.comparison, definition);
  return compared;
}

function problemWith(
  processes: Readonly<Record<string, Program>> | undefined,
  paceMs: number,
  finishWithinMs: number | undefined,
): string | undefined {
  const hosts = Object.entries(processes ?? {});
  if (hosts.length === 0 || hosts.length > MAX_HOSTS)
    return `\`processes\` has ${hosts.length} hosts, but must have 1 to ${MAX_HOSTS}.`;
  if (!(paceMs >= 1 && paceMs < Infinity))
    return `paceMs is ${paceMs}, but must be the longest timeout in milliseconds, at least 1.`;
  if (
    finishWithinMs !== undefined &&
    !(Number.isSafeInteger(finishWithinMs) && finishWithinMs >= MIN_FINISH_PACES * paceMs)
  )
    return `finishWithinMs is ${finishWithinMs}, but must be a whole number of at least ${MIN_FINISH_PACES} times paceMs.`;
  for (const [host, program] of hosts) {
    if (!HOST_NAME.test(host) || host === 'localhost')
      return `"${host}" cannot name a host. Begin with a small letter, use small letters, digits, "-" and ".", and avoid "localhost".`;
    if ((program as Partial<Program> | undefined)?.bundle === undefined)
      return `processes.${host} is no program. Write \`await program(FILE)\`.`;
    const others = hosts.map(([name]) => name).filter((name) => name !== host);
    const stray = Object.values(forwardsOf(program.options.forward)).find((to) => !others.includes(to.host));
    if (stray !== undefined)
      return `\`forward\` of ${host} names "${stray.host}", but the other hosts are ${others.join(', ') || 'none'}.`;
  }
  return undefined;
}
