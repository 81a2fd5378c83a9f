/** The trial of a system file that the user has edited. It runs the file's own hosts, with the corrections of their options. */

import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { importFile } from '../../../service/modules/load-module.js';
import { definitions } from '../../programs/define.js';
import { clientOptionsOf, type HttpClientsOptions } from '../../programs/http/clients.js';
import type { Program } from '../../programs/program.js';
import { ONE_SERVER } from '../deployment/deployment.js';
import { literal } from '../files.js';
import { ANY_ANSWER, envOf, type Guess } from '../guess.js';
import { urlOf } from '../hosts.js';
import { localPath, type Project } from '../project.js';
import type { Trial } from './rounds.js';

export interface Edited {
  readonly file: string;
  readonly processes: Readonly<Record<string, Program>>;
  readonly paceMs?: number;
  readonly server: Program;
  readonly clients: HttpClientsOptions;
}

/** @throws Error with the cause and the remedy. */
export async function loadEdited(folder: string, file: string): Promise<Edited> {
  const { system } = await importFile(resolve(folder, file));
  const definition = definitions.get((await system) as object);
  const { server, clients: host } = definition?.processes ?? {};
  const clients = host && clientOptionsOf(host);
  if (definition === undefined || server === undefined || clients === undefined)
    throw new Error(
      `${file} must export a \`system\` with the hosts \`server\` and \`clients\`, and import the Wavetank that runs this command`,
    );
  return { ...definition, file, server, clients };
}

export function guessOfEdited(guess: Guess, { file, processes, paceMs, server, clients }: Edited): Guess {
  const { env = {}, forward = {}, exclude = [], recordedStubs = [] } = server.options;
  const { url, prefix, healthPath: path = guess.path } = clients;
  const services = Object.entries(guess.services).flatMap(([kind, service]) =>
    service && service.host in processes ? [[kind, { ...service, env: {} }] as const] : [],
  );
  return {
    ...guess,
    edited: file,
    env,
    forward,
    exclude,
    recordedStubs,
    path,
    ...(guess.recorded && { recorded: {} }),
    ...(prefix !== undefined && { prefix }),
    ...(paceMs !== undefined && { paceMs }),
    port: {
      number: Number(new URL([url].flat()[0] ?? '').port || 80),
      source: `from ${file}`,
      variables: [],
    },
    services: Object.fromEntries(services),
    outside: Object.keys(processes).filter((name) => name !== 'server'),
    deployment: ONE_SERVER,
  };
}

/** The options that the trial has corrected, as lines for the file. */
export function furtherEdits(
  project: Project,
  before: Guess,
  { guess, evidence }: Trial,
  { server, clients: { notReplayed } }: Edited,
): readonly string[] {
  const optionsOf = (each: Guess): Record<string, unknown> => ({
    ...Object.fromEntries(
      Object.entries(envOf(each)).map(([name, value]) => [`program: env.${name}`, value]),
    ),
    ...Object.fromEntries(
      [
        ...Object.values(each.services).flatMap((service) =>
          service ? [[service.host, `await ${service.maker}()`]] : [],
        ),
        ...(each.standIns ?? []).map((host) => [host, `httpService(${literal(ANY_ANSWER)})`]),
      ].map(([host, code]) => [`processes: ${literal(host)}`, code]),
    ),
    paceMs: each.paceMs,
    'program: file': each.entry,
    'program: forward': each.forward,
    'program: exclude': each.exclude,
    'program: expose': [each.port.number],
    'program: recordedStubs': each.recordedStubs,
    'httpClients: url': urlOf(each),
    'httpClients: prefix': each.prefix,
    'httpClients: healthPath': each.recorded && each.path,
  });
  const old: Record<string, unknown> = {
    ...optionsOf(before),
    'program: file': localPath(project, server.bundle.file),
    'httpClients: notReplayed': notReplayed ?? {},
  };
  return Object.entries({ ...optionsOf(guess), 'httpClients: notReplayed': evidence.replay?.routes.unlisted })
    .filter(([name, value]) => value !== undefined && !isDeepStrictEqual(value, old[name]))
    .map(
      ([name, value]) =>
        `${name}: ${name.startsWith('processes') && typeof value === 'string' ? value : literal(value)}`,
    );
}
