/** Prepares the data with which every run begins. Each stage is a separate simulation without faults, and its result is cached. */

import { lstatSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { deserialize, serialize } from 'node:v8';
import { constants, gunzipSync, gzipSync } from 'node:zlib';
import { processEndOf } from '../../../sim/tester/processes/process-end.js';
import type {
  HostRequest,
  HostState,
  HostStep,
  RealRead,
  Segment,
} from '../../../sim/tester/processes/protocol.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import type { RunListener } from '../../../sim/system/run-listener.js';
import { beginRun } from '../../../sim/system/run.js';
import { defineProcesses } from '../programs/define.js';
import type { Alarm } from '../programs/kernel/alarms.js';
import { programOf, type Program } from '../programs/program.js';
import { surround } from '../programs/run/machine.js';
import { databaseProgram, type Database, type Life, type Observer } from './database.js';
import { addCached, digestOf, findCached } from './real/cache.js';
import type { Image } from './real/data-folder.js';
import { Server, type Launch } from './real/server.js';
import { MAIN } from './scheduler.js';

export interface Prepared {
  readonly image: Image;
  /** The real files on which the image depends, apart from those that its cache key covers. */
  readonly reads?: readonly RealRead[];
}

interface Entry {
  readonly reads: readonly (readonly [RealRead, digest: string])[];
  readonly files: readonly (readonly [string, Uint8Array | null])[];
}

/** The simulations that prepare the data run this long before the start of a run, so their rows are older than any row of a run. */
const EARLIER_MS = 600_000;
const POLL_MS = 10;
const LOG_LINES = 12;

/** @param key plain data with all that the result depends on. */
export function cachedTemplate(key: unknown, make: () => Prepared): Image {
  const name = `data-${digestOf(JSON.stringify(key))}`;
  let entry = readEntry(findCached(name));
  if (entry?.reads.every(([read, digest]) => digestOfRead(read) === digest) !== true) {
    const { image, reads = [] } = make();
    entry = { reads: reads.map((read) => [read, digestOfRead(read)]), files: [...image] };
    addCached(name, (path) => writeFileSync(path, gzipSync(serialize(entry), { level: 1 })));
  }
  return new Map(entry.files);
}

/** A damaged file counts as missing. */
function readEntry(path: string | undefined): Entry | undefined {
  try {
    if (path === undefined) return undefined;
    const packed = readFileSync(path);
    // The last four bytes have the size of the content. One chunk that holds it all saves a copy.
    const chunkSize = packed.readUInt32LE(packed.length - 4) + constants.Z_MIN_CHUNK;
    return deserialize(gunzipSync(packed, { chunkSize })) as Entry;
  } catch {
    return undefined;
  }
}

function digestOfRead([question, path]: RealRead): string {
  try {
    if (question === 'read') return digestOf(readFileSync(path));
    if (question === 'find') return String(lstatSync(path).isDirectory());
    const names = readdirSync(path).filter((name) => !name.startsWith('wavetank-failure-'));
    return digestOf(names.toSorted().join('/'));
  } catch {
    return '';
  }
}

export interface Stage {
  readonly database: Database;
  readonly launch: Launch;
  /** The name under which programs reach the server. */
  readonly host: string;
  /** Prepares the data through the simulator's own database sessions, and then calls `done`. */
  readonly work?: (life: Life, done: (problem?: string) => void) => void;
  /** A program to run instead of `work`. It must exit with code 0. */
  readonly program?: Program;
}

/** Starts the server, lets the stage do its work, and stops the server cleanly. @throws Error */
export function runStage({ database, launch, host, work, program }: Stage): Prepared {
  const server = new Server(launch);
  const reads = new Map<string, RealRead>();
  let log: readonly string[] = [];
  let [isDone, isStopping] = [work === undefined && program === undefined, false];
  let image: Image | undefined;

  function done(problem?: string): void {
    if (problem !== undefined) throw new Error(problem);
    isDone = true;
  }

  function observe(life: Life): Observer {
    const { kernel, scheduler } = life;
    const poll: Alarm = {
      at: undefined,
      fire() {
        if ((isStopping = isDone)) scheduler.signal(MAIN, database.stopSignal);
        else kernel.alarms.set(poll, kernel.now.monotonic + POLL_MS);
      },
    };
    kernel.alarms.set(poll, kernel.now.monotonic + POLL_MS);
    work?.(life, done);
    const plain = database.observe(life);
    return {
      follow: (client) => plain.follow(client),
      exited(text) {
        if (!isStopping)
          throw new Error(`${launch.version} does not start, or has ended. Its log ends with:\n${text}`);
        image = server.image();
      },
    };
  }

  function see(node: number, { state, realReads = [] }: HostStep): void {
    for (const read of realReads) reads.set(read.join(), read);
    for (const notice of node === 1 ? [] : state.notices) {
      if (notice.type === 'Log') log = [...log, notice.text].slice(-LOG_LINES);
      if (notice.type === 'Ended' && processEndOf(notice.how) !== 'failure')
        done(
          processEndOf(notice.how) === 'success'
            ? undefined
            : `the program of \`prepare\` has ended with ${notice.how}${lastLines(log)}`,
        );
    }
  }

  const system = defineProcesses({
    name: 'prepare',
    paceMs: POLL_MS,
    processes: {
      [host]: databaseProgram({ ...database, serverFor: () => server, observe }, []),
      ...(program && { [`prepare.${host}`]: reportingReads(program, host) }),
    },
    watch: () => ({ unfinished: () => 'the server has not stopped' }),
  });
  const calm = chooseProfile(system, 'calm').storm(1);
  const faults = Array.from({ length: calm.nodes }, (_, place) => ({
    type: 'ClockJump' as const,
    atMs: 0,
    target: { node: place + 1 },
    wallMs: -EARLIER_MS,
    monotonicMs: 0,
  }));
  const listener: RunListener<HostState, Segment, HostRequest, never, string> = {
    started: (node, _boot, step) => see(node, step),
    stepped: (node, _before, _turn, step) => see(node, step),
  };
  try {
    const failure = surround(() => {
      const run = beginRun(system, { ...calm, faults }, { listeners: [listener] });
      // Stop as soon as the image exists; otherwise the host would start the server again.
      while (image === undefined) if (run.advance(Infinity, 1)) return run.report().failure;
      return undefined;
    });
    if (image !== undefined) return { image, reads: [...reads.values()] };
    if (failure !== undefined && failure.property !== 'liveness')
      throw new Error(failure.detail + lastLines(log));
    if (program === undefined) throw server.processes().failure('does not get ready');
    throw new Error(
      `the program of \`prepare\` does not end. It must close its connections, or exit${lastLines(log)}`,
    );
  } finally {
    server.close();
  }
}

/**
 * A copy of the program that reports which files it reads. Ports forwarded to other hosts are dropped, because only the database
 * exists while its data is prepared.
 */
function reportingReads({ bundle, options }: Program, host: string): Program {
  const forward = Object.entries(options.forward ?? {}).filter(([, to]) => to.split(':')[0] === host);
  return programOf(Object.assign({ ...bundle }, { tellsReads: true }), {
    ...options,
    forward: Object.fromEntries(forward),
  });
}

function lastLines(log: readonly string[]): string {
  return log.length === 0 ? '' : `. Its last log lines:\n${log.join('\n')}`;
}
