/**
 * The instructions that the main threads of a leader and two followers need for a request, counted by valgrind. Unlike a time, the count
 * does not depend on the machine's load. It lacks the kernel, other threads, and what cold caches cost.
 */

import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { add, CALLGRIND_FLAGS, readCodeNames, readProfile, type Profile } from './callgrind.js';
import { INSTRUCTION_ROWS, type InstructionRow } from './instruction-rows.js';
import type { Section } from './table.js';

export interface InstructionOptions {
  readonly row?: readonly string[] | undefined;
  readonly port?: string | undefined;
  /** How many of the costliest functions are listed for each row. */
  readonly functions?: string | undefined;
}

const V8_FLAGS = [
  '--predictable',
  '--random-seed=1',
  '--perf-basic-prof',
  '--no-write-protect-code-memory',
  '--min-semi-space-size=16',
  '--max-semi-space-size=16',
  '--initial-old-space-size=1024',
  // V8 optimizes a function after fewer calls, so a short warm-up has the effect of a long one.
  '--interrupt-budget=12000',
];

/** In production, helper threads do most of this. `OnMoveEvent` only serves `--perf-basic-prof`. */
const NOT_COUNTED =
  /^v8::internal::(Compiler::|compiler::|Deoptimizer::|baseline::|Heap::OnMoveEvent|Heap::MarkCompact|MarkCompactCollector::|IncrementalMarking|Sweeper::)/;
const YOUNG_COLLECTIONS = /^v8::internal::(Heap::CollectGarbage|Scavenger)/;
const NATIVE_HTTP2 = /^(node::http2::|nghttp2_)/;

/** The first part that matches has the function. */
const PARTS: Readonly<Record<string, RegExp>> = {
  'young collections': YOUNG_COLLECTIONS,
  'gRPC and HTTP/2': /http2|grpc|protobufjs|runtime-node\/(service\/http|store\/(service|endpoints))\//,
  'frames between nodes':
    /runtime-node\/(adapter\/transport|store\/(message-order|watches\/relay))|core\/wire\/messages/,
  'log writer': /adapter\/storage|core\/wal|node:fs/,
  'encoding and decoding': /core\/(wire|data)\//,
  'applying entries': /core\/partition\//,
  Raft: /core\/raft\//,
  collections: /core\/collections\//,
  'rest of the step': / core\//,
  'host and observers': / runtime-node\//,
  'load and driven clock': /test\/tools/,
  'event loop, sockets, buffers': /./,
};

export async function benchInstructions(options: InstructionOptions): Promise<Section> {
  const title =
    'Instructions of three main threads for a request, in thousands (requests of a round in brackets)';
  const known = INSTRUCTION_ROWS.map(({ name }) => name);
  const { row: names = known, port = '23070', functions = '10' } = options;
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new Error(`there is no row "${unknown}"; the rows are ${known.join(', ')}`);
  if (!/^\d+$/.test(functions)) throw new Error(`--functions takes a whole number, not "${functions}"`);
  if (spawnSync('valgrind', ['--version']).error !== undefined)
    return {
      title,
      columns: [],
      rows: [],
      notes: ['Not measured: there is no program `valgrind` on the PATH.'],
    };

  const rows = INSTRUCTION_ROWS.filter(({ name }) => names.includes(name));
  const profiles = await profilesOf(rows, port);
  const sums = profiles.map(byPart);
  const line = (part: string): string[] => [part, ...sums.map((sum) => thousands(sum.get(part) ?? 0))];
  return {
    title,
    columns: ['', ...rows.map(({ name }) => name)],
    rows: ['all', ...Object.keys(PARTS), 'not counted'].map(line),
    notes: [
      'Not counted are the compiler and full collections.',
      ...rows.flatMap(({ name }, i) => costliest(name, profiles[i] as Profile, Number(functions))),
    ],
  };
}

/** Each for one request. */
async function profilesOf(rows: readonly InstructionRow[], port: string): Promise<readonly Profile[]> {
  const folder = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'wavetank-bench-'));
  const counts = join(folder, 'counts');
  const flags = [
    '--quiet',
    '--instr-atstart=no',
    '--dump-before=uv_loadavg',
    `--callgrind-out-file=${counts}`,
  ];
  const nodes = [join(import.meta.dirname, 'instructions-nodes.js'), folder, port];
  const child = spawn(
    'valgrind',
    [...CALLGRIND_FLAGS, ...flags, process.execPath, ...V8_FLAGS, ...nodes, ...rows.map(({ name }) => name)],
    { cwd: folder, stdio: ['ignore', 'inherit', 'inherit', 'ipc'] },
  );
  const codeNames = `/tmp/perf-${child.pid}.map`;
  try {
    const exited = once(child, 'exit');
    await Promise.race([once(child, 'message'), exited]);
    if (child.connected) {
      await promisify(execFile)('vgdb', [`--pid=${child.pid}`, '--max-invoke-ms=0', 'instrumentation', 'on']);
      child.send('count');
    }
    await exited;
    if (child.exitCode !== 0) throw new Error(`the nodes ended with ${child.exitCode ?? child.signalCode}`);
    const nameAt = readCodeNames(codeNames);
    const keeps = (name: string): boolean =>
      [NOT_COUNTED, YOUNG_COLLECTIONS, NATIVE_HTTP2].some((pattern) => pattern.test(name));
    return rows.map(({ rounds, together }, i) => {
      // Every second file has the time between two rows. The main thread is the first.
      const profile = readProfile(`${counts}.${2 * i + 2}-01`, nameAt, keeps);
      return new Map([...profile].map(([name, cost]) => [name, cost / (rounds * together)]));
    });
  } finally {
    child.kill('SIGKILL');
    for (const path of [folder, codeNames]) rmSync(path, { recursive: true, force: true });
  }
}

function byPart(profile: Profile): ReadonlyMap<string, number> {
  const sums = new Map<string, number>();
  for (const [name, cost] of profile) {
    const part = Object.entries(PARTS).find(([, pattern]) => pattern.test(name))?.[0] ?? '';
    for (const sum of NOT_COUNTED.test(name) ? ['not counted'] : ['all', part]) add(sums, sum, cost);
  }
  return sums;
}

function costliest(row: string, profile: Profile, count: number): readonly string[] {
  const lines = [...profile]
    .filter(([name]) => !NOT_COUNTED.test(name))
    .sort(([, a], [, b]) => b - a)
    .slice(0, count)
    .map(([name, cost]) => `${thousands(cost).padStart(8)}  ${name.replace(/(?<=\w)\(.*/, '')}`);
  return lines.length === 0 ? [] : ['', `The costliest functions of ${row}:`, ...lines];
}

function thousands(instructions: number): string {
  return (instructions / 1_000).toFixed(1);
}
