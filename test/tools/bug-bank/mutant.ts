/**
 * A mutant: the core and the simulator with a change planted in a copy of their source, and what a sweep makes of it.
 *
 * The copy is transpiled without a type check, so that a change may be as crude as it likes, into a folder of its own
 * and run in a process of its own: a mutant that hangs or eats memory harms nobody.
 */

import { spawn } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { transformSync } from 'rolldown/utils';
import { PREVIOUS_VERSION } from '../../../core/versions/cluster-version.js';
import { SHORT_SWEEP_FLAGS } from '../../../runtime-node/service/sweep/engine.js';
import { scenarioOf } from '../../../sim/index.js';
import type { RaftBound } from '../../../sim/store/models/raft/raft-model.js';
import { ALL_PROFILES } from '../../../sim/store/profiles/profiles.js';
import { watchForHang } from './hang.js';

export const ROOT = fileURLToPath(
  new URL(import.meta.url.includes('/dist/') ? '../../../../' : '../../../', import.meta.url),
);
const ENTITY_SYSTEM = 'test/tools/bug-bank/entity-system';
const WORKFLOW_SYSTEM = 'test/tools/bug-bank/workflow-system';
const BREACH = 'test/tools/bug-bank/breach';
const UPGRADES = 'test/tools/upgrades';
const RELEASES = JSON.stringify(pathToFileURL(join(ROOT, 'dist/test/upgrades/release.js')).href);
export const TIMEOUT_MS = 120_000;
const RUNTIME = 'runtime-node';
const SWEEP = `${RUNTIME}/service/sweep`;
const PURE_FOLDERS = ['core', 'sim'] as const;

/** One replacement in one file. `find` must stand there exactly once, or the mutant is out of date. */
export interface Edit {
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

export interface Mutant {
  /** The change, as the end of a sentence. */
  readonly name: string;
  readonly edits: readonly Edit[];
  /** The profile in which it is hunted, or `entities`, `workflows`, `upgrades` or `runtime` for their systems; the default sweep of the store when absent. */
  readonly profile?: string;
}

/** Whether it is hunted in the default sweep of another system than the store. */
export function hasOwnSystem({ profile = '' }: Mutant): boolean {
  return ['entities', 'workflows', 'upgrades', 'runtime'].includes(profile);
}

export interface Found {
  readonly seed: number;
  /** The time of the mutant's process alone. */
  readonly seconds: number;
  readonly property: string;
  readonly detail: string;
}

export interface Hunt {
  /** Consecutive seeds, which are run until one fails. */
  readonly seeds: readonly number[];
  /** Scenarios chosen by a guide instead: the seeds then only count them, from the first on. */
  readonly guided?: boolean;
  /** A process that computes for this long on one seed hangs, and that is a failure too. */
  readonly limitMs?: number;
}

/** The first seed under which the mutant breaks something; undefined when it survives all of them. */
export async function hunt(
  mutant: Mutant,
  { seeds, guided = false, limitMs = TIMEOUT_MS }: Hunt,
): Promise<Found | undefined> {
  const { profile = ALL_PROFILES } = mutant;
  // An unknown profile must throw here. In the mutant, the exception would count as a find.
  if (!hasOwnSystem(mutant)) scenarioOf(profile, 1);
  const folder = profile === 'runtime' ? writeWithRuntime(mutant.edits) : writeMutant(mutant.edits);
  try {
    const order = { profile, guided, from: seeds[0], seeds: seeds.length };
    return await runSeeds(folder, JSON.stringify(order), seeds, limitMs);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** The bounds for exploring a mutant's Raft. Absent ones are as in `DEFAULT_RAFT_BOUND`. */
export interface Search {
  readonly bound: Partial<RaftBound>;
  /** Steps that lead to where the exploration starts; from the beginning when absent. */
  readonly after?: readonly string[];
  readonly maxStates: number;
}

export interface Explored {
  readonly verdict: 'holds' | 'broken' | 'unknown';
  readonly states: number;
  readonly generated: number;
  readonly depth: number;
  readonly seconds: number;
  readonly breach?: { readonly property: string; readonly detail: string };
  /** The shortest way from where the exploration started. */
  readonly steps?: readonly string[];
}

/** Explores a mutant's Raft, breadth-first, in a process of its own. */
export async function exploreMutant(mutant: Mutant, search: Search): Promise<Explored> {
  const folder = writeMutant(mutant.edits);
  try {
    return await runExplorer(folder, search);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function runExplorer(folder: string, search: Search): Promise<Explored> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [join(folder, 'explore.js'), JSON.stringify(search)], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    let complaints = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (complaints += text));
    child.on('error', reject);
    child.on('close', (code) => {
      if (code === 0) resolve(JSON.parse(output) as Explored);
      else reject(new Error(`the mutant was not explored: ${complaints}`));
    });
  });
}

/** The text of a file with the edits that are meant for it. */
export function applyEdits(file: string, source: string, edits: readonly Edit[]): string {
  let text = source;
  for (const { file: target, find, replace } of edits) {
    if (target !== file) continue;
    const places = text.split(find).length - 1;
    if (places !== 1) {
      throw new Error(
        `the text to be changed stands ${places} times in ${file}, not once; has the code moved on?\n${find}`,
      );
    }
    text = text.replace(find, () => replace);
  }
  return text;
}

/** Writes the mutant into a folder of its own, with `runner` as what its process does. Gives the folder. */
export function writeMutant(edits: readonly Edit[], runner = RUNNER): string {
  for (const { file } of edits) {
    if (!scripts().has(file)) throw new Error(`there is no ${file} to be changed`);
  }
  const edited = new Set(edits.map(({ file }) => file));
  const folder = writeFolder((file, { source, script }) =>
    edited.has(file) ? transpile(applyEdits(file, source, edits)) : script,
  );
  // These systems must import the changed code, so they are copied too.
  const upgrades = readdirSync(join(ROOT, UPGRADES)).map((name) => `${UPGRADES}/${name}`);
  copyInto(folder, [`${ENTITY_SYSTEM}.ts`, `${WORKFLOW_SYSTEM}.ts`, ...upgrades]);
  writeFileSync(join(folder, 'main.js'), runner);
  writeFileSync(join(folder, 'explore.js'), EXPLORER);
  return folder;
}

/** The same with the runtime, which only its own mistakes need. */
function writeWithRuntime(edits: readonly Edit[]): string {
  const folder = writeMutant(edits.filter(({ file }) => !file.startsWith(`${RUNTIME}/`)));
  copyInto(folder, sourcesIn(RUNTIME), edits);
  return folder;
}

export function copyInto(folder: string, files: readonly string[], edits: readonly Edit[] = []): void {
  for (const file of files) {
    const target = join(folder, file.replace(/\.ts$/, '.js'));
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, transpile(applyEdits(file, readFileSync(join(ROOT, file), 'utf8'), edits)));
  }
}

function sourcesIn(folder: string): readonly string[] {
  return readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && !name.endsWith('.d.ts'))
    .map((name) => `${folder}/${name.replaceAll('\\', '/')}`);
}

/** Writes the core and the simulator into a new folder, each file as `scriptOf` has it, and the sweep that runs them. */
export function writeFolder(scriptOf: (file: string, sound: Sound) => string): string {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-mutant-'));
  for (const [file, sound] of scripts()) {
    const target = join(folder, file.replace(/\.ts$/, '.js'));
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, scriptOf(file, sound));
  }
  copyInto(folder, [
    ...sourcesIn(SWEEP),
    ...sourcesIn(`${RUNTIME}/adapter/support`),
    `${RUNTIME}/adapter/host/time-limit.ts`,
    `${RUNTIME}/adapter/libraries/encoding.ts`,
    `${BREACH}.ts`,
  ]);
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'dir');
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}\n');
  return folder;
}

/** A file of our source, and what is run of it. */
export interface Sound {
  readonly source: string;
  readonly script: string;
}

let cached: ReadonlyMap<string, Sound> | undefined;

/** The core and the simulator, by file. */
export function scripts(): ReadonlyMap<string, Sound> {
  cached ??= new Map(
    PURE_FOLDERS.flatMap(sourcesIn).map((file) => {
      const source = readFileSync(join(ROOT, file), 'utf8');
      return [file, { source, script: transpile(source) }] as const;
    }),
  );
  return cached;
}

export function transpile(source: string): string {
  const { code, errors } = transformSync('module.ts', source, {
    tsconfig: false,
    typescript: { onlyRemoveTypeImports: true },
  });
  if (errors.length > 0) throw new Error(errors.map(({ message }) => message).join('\n'));
  return code;
}

/** Runs in the mutant's own process: one line of JSON for each seed, and an end at the first failure. */
const RUNNER = `
import { runSweep } from './${SWEEP}/sweep.js';
import { keyValueSystem, scenarioOf } from './sim/index.js';
import { breachByThrow, breachOf } from './${BREACH}.js';
const say = (line) => process.stdout.write(JSON.stringify(line) + '\\n');
const { profile, guided, from, seeds } = JSON.parse(process.argv[2]);
const tried = profile === 'entities'
  ? (await import('./${ENTITY_SYSTEM}.js')).system
  : profile === 'workflows'
  ? (await import('./${WORKFLOW_SYSTEM}.js')).system
  : profile === 'runtime'
  ? await (await import('./${RUNTIME}/store/simulated/runtime-system.js')).runtimeSystem()
  : profile === 'upgrades'
  ? (await import('./${UPGRADES}/system.js')).upgradeSystem(await (await import(${RELEASES})).loadRelease(${PREVIOUS_VERSION}))
  : { ...keyValueSystem(), storm: (seed) => scenarioOf(profile, seed) };
const used = () => (process.cpuUsage().user + process.cpuUsage().system) / 1e6;
const FOUND = Symbol();
let seed = from;
const onResult = (result) => {
  const breach = breachOf(result);
  say({ seed: seed++, seconds: used(), ...breach });
  if (breach !== undefined) throw FOUND;
};
await runSweep(tried, { from, seeds, guided, quiet: true, onResult }).catch((error) => {
  if (error !== FOUND) say({ seed, seconds: used(), ...breachByThrow(error) });
});
`;

/** Runs in the mutant's own process, too. */
const EXPLORER = `
import { explore } from './sim/index.js';
import { follow } from './sim/explore/schedule.js';
import { DEFAULT_RAFT_BOUND, raftModel } from './sim/store/models/raft/raft-model.js';
const { bound, after, maxStates } = JSON.parse(process.argv[2]);
const whole = raftModel({ ...DEFAULT_RAFT_BOUND, ...bound });
const { states: path, stuck } = follow(whole, after ?? []);
if (stuck !== undefined) throw new Error('the step "' + stuck.step + '" cannot be taken; possible are: ' + stuck.possible.join('; '));
const model = after === undefined ? whole : { ...whole, initial: path.slice(-1) };
const startedAt = performance.now();
const result = explore(model, { order: 'breadth', maxStates });
const { verdict, states, generated, depth, breach, counterexample } = result;
const seconds = Math.round(performance.now() - startedAt) / 1000;
const steps = counterexample?.map((action) => model.describe(action));
process.stdout.write(JSON.stringify({ verdict, states, generated, depth, seconds, breach, steps }));
`;

function runSeeds(
  folder: string,
  order: string,
  seeds: readonly number[],
  limitMs: number,
): Promise<Found | undefined> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [...SHORT_SWEEP_FLAGS, join(folder, 'main.js'), order], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    let output = '';
    let complaints = '';
    const isHung = watchForHang(child, limitMs);
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => (complaints += text));
    child.on('error', reject);
    child.on('close', (code) => {
      const lines = output
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line) as Partial<Found>);
      const failed = lines.find((line): line is Found => line.property !== undefined);
      if (failed !== undefined || (!isHung() && code === 0)) return resolve(failed);
      const seed = seeds[lines.length];
      if (seed === undefined || (lines.length === 0 && !isHung()))
        return reject(new Error(`the mutant in ${folder} did not run: ${complaints}`));
      resolve({
        seed,
        seconds: lines.at(-1)?.seconds ?? 0,
        property: isHung() ? 'hang' : 'crash',
        detail: complaints,
      });
    });
  });
}
