/** The default sweep with many mistakes at once: which seed is the first to find each of them. */

import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';
import { STORE_SEEDS_PER_RUNTIME_SEED } from '../../../runtime-node/cli/sim/runtime-sweep.js';
import { SHORT_SWEEP_FLAGS } from '../../../runtime-node/service/sweep/engine.js';
import { ALL_PROFILES } from '../../../sim/store/profiles/profiles.js';
import { watchForHang } from './hang.js';
import { hasOwnSystem, hunt, TIMEOUT_MS, type Mutant } from './mutant.js';
import type { SweepNews, SweepOrder } from './sweeper.js';
import { writeTogether } from './together.js';

export interface SweepFound {
  readonly seed: number;
  readonly property: string;
  readonly detail: string;
  /** The CPU time of its process, where it had one of its own. */
  readonly seconds?: number;
}

export interface Sweep<Kind extends Mutant> {
  readonly mutants: readonly Kind[];
  readonly seeds: readonly number[];
  /** Tries a mistake under this seed alone; under all of them, until one finds it, when absent. */
  readonly seedOf?: (mutant: Kind) => number;
  readonly onFound?: (mutant: Kind, found: SweepFound) => void;
  /** Called after every seed, with the mistakes that are left. */
  readonly onSeed?: (seed: number, left: readonly Kind[], unsound: string | undefined) => void;
  /** A process that computes for this long on one run hangs, and that is a failure too. */
  readonly limitMs?: number;
}

const SWEEPER = 'sweeper.bundle.js';
/** A mistake of entities, workflows, upgrades or the runtime is hunted in the default sweep of their system, and all others in that of the store. Sweeps until every mistake is found or the seeds are used up. Gives what was found. */
export async function sweep<Kind extends Mutant>(order: Sweep<Kind>): Promise<ReadonlyMap<Kind, SweepFound>> {
  const { mutants, seeds, seedOf, onFound, limitMs = TIMEOUT_MS } = order;
  const found = new Map<Kind, SweepFound>();
  const note = (mutant: Kind, what: SweepFound): void => {
    found.set(mutant, what);
    onFound?.(mutant, what);
  };
  const ofStore = mutants.filter((mutant) => !hasOwnSystem(mutant));
  const { folder, apart } = writeTogether(ofStore);
  try {
    await bundleSweeper(folder);
    const alone = await sweepTogether({ ...order, mutants: ofStore, onFound: note }, folder, new Set(apart));
    for (const mutant of [...alone, ...mutants.filter(hasOwnSystem)]) {
      const all = mutant.profile === 'runtime' ? runtimeSeedsOf(seeds) : seeds;
      const own = seedOf === undefined ? all : [seedOf(mutant)];
      if (own.length === 0) continue;
      const first = await hunt(hasOwnSystem(mutant) ? mutant : { ...mutant, profile: ALL_PROFILES }, {
        seeds: own,
        limitMs,
      });
      if (first !== undefined) note(mutant, first);
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return found;
}

/** The seeds that `wavetank sim` runs together with these seeds of the store. */
function runtimeSeedsOf(seeds: readonly number[]): readonly number[] {
  return seeds.map((seed) => seed / STORE_SEEDS_PER_RUNTIME_SEED).filter(Number.isInteger);
}

/** V8 runs one file faster than many modules. */
async function bundleSweeper(folder: string): Promise<void> {
  await build({
    input: join(folder, 'test/tools/bug-bank/sweeper.js'),
    platform: 'node',
    external: /^[@a-z](?!:)/i,
    logLevel: 'silent',
    treeshake: false,
    output: { file: join(folder, SWEEPER), topLevelVar: true },
  });
}

/** Returns the mistakes that need a process of their own. */
async function sweepTogether<Kind extends Mutant>(
  { mutants, seeds, seedOf, onFound, onSeed, limitMs = TIMEOUT_MS }: Sweep<Kind>,
  folder: string,
  alone: Set<number>,
): Promise<readonly Kind[]> {
  const mutantOf = (number: number): Kind => mutants[number - 1] as Kind;
  const open = new Set(mutants.map((_, i) => i + 1).filter((number) => !alone.has(number)));
  let place = 0;
  let tried: number[] = [];
  let unsound: string | undefined;
  const seedDone = (): void => {
    onSeed?.(seeds[place] as number, [...open].map(mutantOf), unsound);
    place += 1;
    tried = [];
  };
  const found = (mistake: number, { property, detail }: Omit<SweepFound, 'seed'>): void => {
    open.delete(mistake);
    onFound?.(mutantOf(mistake), {
      seed: seeds[place] as number,
      property,
      detail,
    });
  };
  const hear = (news: SweepNews): void => {
    switch (news.type) {
      case 'apart':
        for (const mistake of news.mistakes) if (open.delete(mistake)) alone.add(mistake);
        break;
      case 'seed':
        if (news.seed !== seeds[place]) seedDone();
        unsound = news.unsound;
        break;
      case 'trying':
        tried.push(news.mistake);
        break;
      case 'found':
        found(news.mistake, news);
        break;
      case 'end':
        seedDone();
        break;
    }
  };
  while (place < seeds.length && open.size > 0) {
    const mistakes = [...open];
    const only = seedOf && { only: mistakes.map((mistake) => seedOf(mutantOf(mistake))) };
    const end = await runSweeper(
      folder,
      { seeds: seeds.slice(place), mistakes, tried, ...only },
      limitMs,
      hear,
    );
    const last = tried.at(-1);
    if (end === undefined) break;
    if (last === undefined) throw new Error(`the sound source did not run: ${end.detail}`);
    // The mistake crashed or hung the process. The others continue in a new one.
    found(last, end);
  }
  return [...alone].map(mutantOf);
}

/** How the process ended, unless it completed its order. */
function runSweeper(
  folder: string,
  order: SweepOrder,
  limitMs: number,
  hear: (news: SweepNews) => void,
): Promise<Omit<SweepFound, 'seed'> | undefined> {
  return new Promise((resolve, reject) => {
    const child = spawn(
      process.execPath,
      [...SHORT_SWEEP_FLAGS, join(folder, SWEEPER), JSON.stringify(order)],
      {
        stdio: ['ignore', 'pipe', 'pipe'],
      },
    );
    let unread = '';
    let complaints = '';
    const isHung = watchForHang(child, limitMs);
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      const lines = (unread + text).split('\n');
      unread = lines.pop() ?? '';
      for (const line of lines) hear(JSON.parse(line) as SweepNews);
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => (complaints += text));
    child.on('error', reject);
    child.on('close', (code) => {
      resolve(
        code === 0
          ? undefined
          : { property: isHung() ? 'hang' : 'crash', detail: complaints.slice(0, 1_000) },
      );
    });
  });
}
