/** Runs a guess once without faults, with the probe in the service, and gathers the evidence. `files.ts` writes the same system. */

import { extname, join, resolve } from 'node:path';
import { realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { HttpExchange } from '../../../../sim/tester/processes/clients.js';
import type { ProcessSystem } from '../../../../sim/tester/processes/system.js';
import { comparisonOf } from '../../comparison/system.js';
import { NotPrepared, Unavailable } from '../../databases/errors.js';
import { NO_STATEMENT } from '../../databases/postgres/observer.js';
import { postgres, type PostgresOptions } from '../../databases/postgres/program.js';
import { valkey } from '../../databases/valkey/program.js';
import { defineProcesses } from '../../programs/define.js';
import { clientsWithShortTimeout } from '../../programs/http/clients.js';
import { httpService } from '../../programs/outside/http-service.js';
import { mailServer } from '../../programs/outside/mail-server.js';
import { program, programOf, type Program, type ProgramOptions } from '../../programs/program.js';
import { redis } from '../../redis-model/program.js';
import { surround } from '../../programs/run/machine.js';
import { REQUESTS_FILE, SCHEMA_FILE } from '../../requests/format.js';
import { recordedService } from '../../requests/recorded-service.js';
import { inOwnTask } from '../../../adapter/support/own-task.js';
import { reasonOf } from '../../../adapter/support/reason.js';
import {
  ANY_ANSWER,
  envFilesOfSchema,
  envOf,
  loadingOfSchema,
  MAX_STEPS,
  seenFrom,
  type Guess,
} from '../guess.js';
import { ownHosts, urlOf } from '../hosts.js';
import { builtConfigIn } from '../next-build.js';
import { NO_SCHEMA } from '../schema.js';
import { loadEdited, type Edited } from './edited.js';
import { isOfLogin, NO_EVIDENCE, works, type Evidence } from './evidence.js';
import { Recorder } from './recorder.js';
import { replay, type ReplayPlan } from './replay.js';

const HERE = fileURLToPath(import.meta.url);
const PROBE = join(HERE, '..', `probe${extname(HERE)}`);
/** These paths are tried at the end, if the guessed request has never succeeded. */
const OTHER_PATHS = ['/', '/health', '/healthz', '/api/health', '/status', '/ping', '/api'];

const codes = new Map<string, Program['bundle']>();

class SchemaError extends Error {}

export async function runCalm(folder: string, guess: Guess, plan: ReplayPlan): Promise<Evidence> {
  const evidence = await runOnce(folder, guess, plan);
  if (evidence.isOfSchema !== true || guess.schema.type !== 'program') return evidence;
  // The migrations failed, perhaps for lack of an environment variable. Run the service without them to see which ones it reads.
  const { variables, connects, sqlErrors } = await runOnce(
    folder,
    { ...guess, schema: NO_SCHEMA },
    { isWhole: false, prefixes: [] },
  );
  return { ...evidence, variables, connects, sqlErrors: sqlErrors.filter(isOfLogin) };
}

async function runOnce(folder: string, guess: Guess, plan: ReplayPlan): Promise<Evidence> {
  const record = new Recorder(realpathSync(folder), guess, plan.role);
  let system: ProcessSystem;
  try {
    system = await systemOf(folder, guess, (exchange) => record.exchanged(exchange));
  } catch (error) {
    return { ...NO_EVIDENCE, failure: reasonOf(error), isOfSchema: error instanceof SchemaError };
  }
  try {
    await inOwnTask(() => surround(() => record.follow(system)));
    const options = comparisonOf(system);
    if (!works(record.evidence) || options === undefined) return record.evidence;
    const replayed = await replay(options, plan, (steps) =>
      inOwnTask(() => surround(() => record.tour(system, steps))),
    );
    // That warning stems from the trial's single request, which may not use the database.
    const warnings = record.evidence.warnings.filter((text) => text !== NO_STATEMENT);
    return { ...record.evidence, warnings, replay: replayed };
  } catch (error) {
    const text = reasonOf(error);
    const lack = causeOf(error, Unavailable);
    if (lack !== undefined) return { ...NO_EVIDENCE, obstacle: lack.message, lacksServer: true };
    // Errors of the simulated program end up in the report. So an error that is thrown here comes from the schema, from this
    // computer or from the simulator.
    return causeOf(error, NotPrepared) !== undefined && guess.schema.type !== 'none'
      ? { ...NO_EVIDENCE, failure: text, isOfSchema: true }
      : { ...NO_EVIDENCE, obstacle: text };
  }
}

/** The error of this class in a chain of causes. */
function causeOf(error: unknown, Class: new () => Error): Error | undefined {
  if (error instanceof Class) return error;
  return error instanceof Error ? causeOf(error.cause, Class) : undefined;
}

async function systemOf(
  folder: string,
  guess: Guess,
  exchanged: (exchange: HttpExchange) => void,
): Promise<ProcessSystem> {
  const { paceMs } = guess;
  const edited = guess.edited === undefined ? undefined : await loadEdited(folder, guess.edited);
  const processes =
    edited === undefined ? await guessedHosts(folder, guess) : await editedHosts(folder, edited, guess);
  const others = OTHER_PATHS.filter((path) => path !== guess.path).map((path) => ({ path }));
  processes['clients'] = clientsWithShortTimeout({
    url: urlOf(guess),
    ...(guess.recorded && { recorded: resolve(folder, REQUESTS_FILE) }),
    ...(edited?.clients.login && { login: edited.clients.login }),
    ...(edited?.clients.compare === false && { compare: false }),
    ...(guess.prefix !== undefined && { prefix: guess.prefix }),
    // The trial reports such a status itself, and tries other paths.
    serverErrors: 'allow',
    requests: { get: { path: guess.path } },
    final: { other: ({ all }) => (all('get').length > 0 ? [] : others) },
  });
  return defineProcesses({
    name: guess.name,
    processes,
    ...(paceMs !== undefined && { paceMs }),
    always: {
      'the answers are recorded'({ exchanges }) {
        exchanges.slice(-1).forEach(exchanged);
        return true;
      },
    },
  });
}

async function editedHosts(
  folder: string,
  { processes, server }: Edited,
  guess: Guess,
): Promise<Record<string, Program>> {
  const { port, forward, exclude, recordedStubs = [] } = guess;
  const { expose = [], preload = [] } = server.options;
  return {
    ...processes,
    ...(await serversOf(folder, guess, postgres, Object.keys(processes))),
    server: await loaded(resolve(folder, guess.entry), {
      ...server.options,
      env: envOf(guess),
      expose: [...expose, port.number],
      forward,
      exclude,
      recordedStubs,
      preload: [PROBE, ...preload],
    }),
  };
}

/** The hosts without code of the project, except for those that are `given`. */
async function serversOf(
  folder: string,
  { services, outside, standIns = [] }: Guess,
  database: () => Promise<Program>,
  given: readonly string[] = [],
): Promise<Record<string, Program>> {
  const makers = { postgres: database, redis, valkey, mailServer };
  const hosts: Record<string, Program> = {};
  for (const service of Object.values(services))
    if (service !== undefined && !given.includes(service.host))
      hosts[service.host] = await makers[service.maker]();
  for (const host of outside.filter((each) => !given.includes(each)))
    hosts[host] = recordedService(resolve(folder, REQUESTS_FILE), host);
  for (const host of standIns) hosts[host] = httpService(ANY_ANSWER);
  return hosts;
}

/** The runs share the code of an entry file, and with it all that the loader has resolved and compiled. */
async function loaded(entry: string, options: ProgramOptions): Promise<Program> {
  const code = codes.get(entry) ?? (await program(entry, options)).bundle;
  codes.set(entry, code);
  return programOf(code, options);
}

async function guessedHosts(folder: string, guess: Guess): Promise<Record<string, Program>> {
  const { argv, envFiles, exclude, port, schema } = guess;
  const file = (path: string): string => resolve(folder, path);
  const moduleOf = (name: string): string => (name.startsWith('.') ? file(name) : name);
  const preload = guess.preload.map(moduleOf);
  const options = {
    env: { ...envOf(guess), ...(guess.builtConfig !== undefined && builtConfigIn(file(guess.builtConfig))) },
    expose: [port.number],
    forward: guess.forward,
    recordedStubs: guess.recordedStubs ?? [],
    ...(guess.recorded && { maxSteps: MAX_STEPS }),
    ...(guess.cwd !== undefined && { cwd: file(guess.cwd) }),
    envFiles: seenFrom(guess.cwd, envFiles),
    exclude,
    argv,
    ...(preload.length > 0 && { preload }),
  };
  const server = await loaded(file(guess.entry), options);

  async function tables(): Promise<PostgresOptions> {
    if (schema.type === 'recorded') return { schema: file(SCHEMA_FILE) };
    if (schema.type === 'sql') return { schema: file(schema.path) };
    if (schema.type === 'program') {
      const more = loadingOfSchema(guess);
      return {
        prepare: await program(file(schema.entry), {
          ...options,
          env: { ...options.env, ...more.env },
          envFiles: envFilesOfSchema(guess),
          ...(more.cwd !== undefined && { cwd: file(more.cwd) }),
          ...(more.preload.length > 0 && { preload: [...preload, ...more.preload.map(moduleOf)] }),
          argv: schema.argv,
        }),
      };
    }
    return schema.type === 'none'
      ? {}
      : { prepare: server.with({ stubs: { 'net.Server.listen': () => process.exit(0) } }) };
  }

  async function database(): Promise<Program> {
    try {
      return await postgres({ ...guess.login, ...(await tables()) });
    } catch (error) {
      throw new SchemaError(reasonOf(error), { cause: error });
    }
  }

  const probed = Object.assign(server.bundle, { tellsReads: true });
  const processes: Record<string, Program> = {};
  for (const { name, entry, env, worker } of ownHosts(guess)) {
    const own = { ...options, env: { ...options.env, ...env } };
    processes[name] =
      worker === undefined
        ? programOf(probed, { ...own, preload: [PROBE, ...preload] })
        : await loaded(file(entry), { ...own, ...worker, preload: worker.preload.map(moduleOf) });
  }
  return { ...processes, ...(await serversOf(folder, guess, database)) };
}
