/**
 * Guesses how many replicas the service has in production, and which workers run beside it. In doubt it has one: with one process,
 * a lock or a cache in memory is correct, and a second would give false alarms.
 */

import { basename } from 'node:path';
import { isInPackage } from '../../../service/modules/local-imports.js';
import { listed } from '../../requests/text.js';
import { entryFile } from '../entry.js';
import { loadingOf, type Loading } from '../loading.js';
import { fieldsOf } from '../packages.js';
import { localPath, type Project } from '../project.js';
import { readStart, type Start } from '../start-script.js';
import { isSecret, STAGE } from '../variables.js';
import { isNamedAfter, ownProcesses, SERVER_NAME, WORKER_NAME } from './ownership.js';
import { findDeclarations, type Found } from './search.js';

export interface Replicas {
  /** The number in the file, which may be above `MAX_REPLICAS`. */
  readonly count: number;
  /** The process and its file, for the user. */
  readonly source: string;
  readonly indexVariable?: string | undefined;
}

export interface Worker extends Replicas, Loading {
  readonly name: string;
  readonly entry: string;
  readonly argv: readonly string[];
}

export interface Deployment {
  readonly replicas?: Replicas | undefined;
  readonly workers: readonly Worker[];
}

interface Process extends Found {
  readonly start: Start;
  /** The file that its command runs, if that is known. */
  readonly entry: string | undefined;
}

export const ONE_SERVER: Deployment = { workers: [] };
/** Each host loads its program in each run, and few bugs need more than two. */
export const MAX_REPLICAS = 3;
const MAX_WORKERS = 3;
const HOW_TO_REPLICATE = 'copy the host `server`, and give `url` a list';
const ONE_OFF =
  /(?:^|[^a-z])(?:migrat[a-z]+|seed[a-z]*|release|setup|init|tests?|e2e|lint|console)(?![a-z])/i;
/** A longer or odder value may be an address or a secret of production. */
const SWITCH = /^(?:[a-z][a-z_,-]{0,23}|\d{1,2})$/i;

export function guessDeployment(
  project: Project,
  port: number,
): { readonly deployment: Deployment; readonly notes: readonly string[] } {
  const { folder, manifest } = project;
  const unreadable = new Set<string>();
  const declared = findDeclarations(project, unreadable);
  const all = ownProcesses(project, port, declared)
    .filter(({ name, replicas }) => replicas > 0 && (!ONE_OFF.test(name) || isNamedAfter(project, name)))
    .map((found): Process => {
      const start = readStart(found.command ?? '', fieldsOf(manifest['scripts']));
      return { ...found, start, entry: entryFile(folder, manifest, start) };
    });
  const servers = serversAmong(
    project,
    all.filter((each) => !isWorker(project, each)),
  );
  const [largest] = servers.toSorted((a, b) => b.replicas - a.replicas);
  const workers = new Map<string, Worker>();
  const notes: string[] = [];
  for (const each of all.filter((one) => !servers.includes(one)).sort((a, b) => b.replicas - a.replicas)) {
    const { entry = project.entry.file } = each;
    if (!isWorker(project, each) && (entry === project.entry.file || isInPackage(entry))) continue;
    const worker = workerOf(
      project,
      each,
      servers.find(({ scope }) => scope === each.scope),
    );
    const key = JSON.stringify([entry, each.start.argv, entry === project.entry.file && worker?.env]);
    if (workers.has(key)) continue;
    if (worker !== undefined && workers.size < MAX_WORKERS) workers.set(key, worker);
    else
      notes.push(
        `the test does not run ${replicasOf(project, each).source}. ${howToAdd(entry === project.entry.file ? 'FILE' : localPath(project, entry))}`,
      );
  }
  const replicas = largest !== undefined && largest.replicas > 1 ? replicasOf(project, largest) : undefined;
  const taken = [replicas, ...workers.values()].map((each) => each?.source);
  const others = declared
    .map((each) => replicasOf(project, each))
    .filter(({ count, source }) => count > 1 && !taken.includes(source));
  if (others.length > 0)
    notes.push(
      `these replicas are not taken: ${others.map(({ count, source }) => `${count} of ${source}`).join(', ')}. If one is your service, ${HOW_TO_REPLICATE}`,
    );
  if (unreadable.size > 0)
    notes.push(
      `these files cannot be parsed: ${listed([...unreadable].map((file) => localPath(project, file)))}. If they give your service replicas, ${HOW_TO_REPLICATE}`,
    );
  return { deployment: { replicas, workers: [...workers.values()] }, notes };
}

export function howToAdd(entry: string): string {
  return `To run it, add NAME: await program('${entry}', options) to \`processes\``;
}

function isWorker(project: Project, { serves, name, entry, start }: Process): boolean {
  if (serves !== undefined) return !serves;
  // A project can have a name such as `job-board`.
  const role = isNamedAfter(project, name) && !name.endsWith('-worker') ? '' : name;
  return WORKER_NAME.test(
    [role, entry === project.entry.file ? '' : basename(start.entry ?? ''), ...start.argv].join(' '),
  );
}

/** In each scope, the process that fits the service best. There is none if several fit equally well. */
function serversAmong(project: Project, all: readonly Process[]): readonly Process[] {
  const fit = ({ entry, name, command, serves }: Process): number => {
    const isNamed = SERVER_NAME.test(name) || isNamedAfter(project, name);
    if (entry === project.entry.file) return 3 + Number(isNamed);
    if (entry !== undefined) return 0;
    return isNamed ? 3 : Number(!command || serves === true);
  };
  return all.filter(
    (each) =>
      fit(each) > 0 &&
      all.every((other) => other === each || other.scope !== each.scope || fit(other) < fit(each)),
  );
}

/** Undefined if the files do not show how it starts. It gets the switches in which it differs from the server. */
function workerOf(project: Project, worker: Process, server: Process | undefined): Worker | undefined {
  const { start, entry } = worker.command
    ? worker
    : { start: project.entry.start, entry: project.entry.file };
  if (entry === undefined || !isWorker(project, worker)) return undefined;
  const env = Object.fromEntries(
    Object.entries({ ...worker.env, ...start.env }).filter(
      ([name, value]) =>
        SWITCH.test(value) &&
        !isSecret(name) &&
        !STAGE.test(name) &&
        value !== (server?.env?.[name] ?? project.entry.start.env[name]),
    ),
  );
  const isLikeServer =
    entry === project.entry.file &&
    start.argv.join() === project.entry.start.argv.join() &&
    Object.keys(env).length === 0;
  return isLikeServer
    ? undefined
    : {
        ...replicasOf(project, worker),
        ...loadingOf(project, { ...start, env }),
        name: worker.name,
        entry: localPath(project, entry),
        argv: start.argv,
      };
}

function replicasOf(project: Project, { replicas, name, file, indexVariable }: Found): Replicas {
  return {
    count: replicas,
    source: `"${name}" in ${localPath(project, file).replace(/^\.\//, '')}`,
    indexVariable,
  };
}
