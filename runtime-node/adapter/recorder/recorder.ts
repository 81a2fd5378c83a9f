/**
 * The flight recorder: wraps a machine, and writes its inputs to a ring of segments.
 *
 * An error of the recorder never reaches the node. The segment ends, the log says why, and after a pause a new one begins with
 * the node's state at that time.
 */

import { join, resolve, sep } from 'node:path';

import type { Machine, Step, Turn } from '../../../core/machine/machine.js';
import { DEFAULT_MIN_FREE_DISK_BYTES } from '../../../core/machine/tunable.js';
import type { SystemSource } from '../../../sim/trace/record.js';
import type { AnyEffect, AnyEvent } from '../../../sim/trace/any-machine.js';
import type { Log } from '../support/log.js';
import { StartRefused } from '../support/start-refused.js';
import { packageVersion } from '../support/version.js';
import type { Capture } from './capture.js';
import { createDiskQueue } from './disk-queue.js';
import { prepareFolder } from './earlier-runs.js';
import { formatFileName } from './files.js';
import { createFrames, type Frames } from './frames.js';
import { DEFAULT_RECORD_MEGABYTES, DEFAULT_RECORD_SECONDS, type RecordOptions } from './options.js';
import { createRing, type Ring, type RingLimits } from './ring.js';
import { beginSegment, type SegmentWriter } from './segment-writer.js';

export interface Recorder extends Pick<Frames, 'tap'> {
  around<S, M, Q, A, D>(machine: Machine<S, M, Q, A, D>): Machine<S, M, Q, A, D>;
  /** Ends the recording after a fatal error. Everything recorded is in the files when this returns. */
  failed(reason: string): void;
  close(): Promise<void>;
}

export interface RecordedServer {
  readonly cluster: string;
  readonly node: number;
  readonly dataFolder: string;
  readonly log: Log;
  readonly tuning?: { readonly minFreeDiskBytes?: number | undefined };
  readonly record?: RecordOptions;
}

const FLUSH_EVERY_MS = 250;
/** The initial state of a segment is encoded for this many milliseconds at a time, with equally long pauses in between. */
const SLICE_MS = 2;
const STATE_WAITS_ABOVE_BYTES = 8 << 20;
const SEGMENTS_PER_AGE = 4;
const FIRST_PAUSE_MS = 1_000;
const LONGEST_PAUSE_MS = 60_000;

/** @throws StartRefused for invalid options, but not for trouble with the disk. */
export async function openRecorder(
  capture: Capture,
  { cluster, node, dataFolder, log, tuning, record = {} }: RecordedServer,
  sourceFor: (traceFile: string, systemFile: string | undefined) => { readonly source?: SystemSource },
): Promise<Recorder> {
  const { folder, ...limits } = settingsOf(record, dataFolder);
  const about = {
    version: packageVersion(),
    cluster,
    node,
    machine: capture.machine,
    originMs: performance.timeOrigin,
    ...sourceFor(join(folder, 'file'), record.systemFile),
  };
  const frames = createFrames();
  const queue = createDiskQueue(2 * (tuning?.minFreeDiskBytes ?? DEFAULT_MIN_FREE_DISK_BYTES), interrupt);
  /** Undefined until the folder could be read. */
  let files: { readonly run: number; readonly ring: Ring } | undefined;
  let segment: SegmentWriter | undefined;
  let nextSegmentAt = 0;
  let pauseMs = FIRST_PAUSE_MS;
  let latest: unknown;
  let incarnation = '';
  let turns = 0;
  let ticks: NodeJS.Timeout | undefined;
  let isOver = false;

  async function prepare(): Promise<void> {
    nextSegmentAt = Number.POSITIVE_INFINITY;
    const earlier = await prepareFolder(folder, node, limits.maxBytes);
    const run = earlier.reduce((last, file) => Math.max(last, file.run), 0) + 1;
    const isRedacted = capture.machine.type === 'Redacted';
    if (isRedacted && earlier.some((file) => !file.isRedacted)) {
      log.warn(
        { folder },
        `${folder} has earlier files with values: share only those with "redacted" in their names`,
      );
    }
    files = {
      run,
      ring: createRing(
        queue,
        (number) => join(folder, formatFileName({ node, run, segment: number, isRedacted })),
        limits,
      ),
    };
    nextSegmentAt = 0;
    log.info({ event: 'records', folder }, `records its inputs in ${folder}`);
  }

  function interrupt(error: unknown): void {
    segment = undefined;
    nextSegmentAt = performance.now() + pauseMs;
    const reason = error instanceof Error ? error.message : String(error);
    const next = isOver ? '' : `. The node goes on, and tries again in ${pauseMs / 1_000} s`;
    log.warn({ event: 'recording-interrupted', folder }, `cannot record in ${folder}: ${reason}${next}`);
    pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
  }

  function safely(work: () => void): void {
    try {
      work();
    } catch (error) {
      interrupt(error);
    }
  }

  function rotate(effects: readonly AnyEffect[] = []): void {
    if (files === undefined) return;
    if (segment !== undefined) pauseMs = FIRST_PAUSE_MS;
    segment?.flush();
    nextSegmentAt = performance.now() + limits.maxAgeMs / SEGMENTS_PER_AGE;
    segment = beginSegment({
      header: { ...about, run: files.run, incarnation, atUs: nowUs(), firstTurn: turns },
      start: capture.start({ state: latest, effects }),
      // A segment gets half of the limit, because the previous segment must stay until this one has written its starting state.
      maxBytes: limits.maxBytes / 2,
      originMs: () => capture.originMs?.(latest) ?? Date.now() - performance.now(),
      append: files.ring.nextFile(),
    });
    writeSlice();
  }

  function writeSlice(): void {
    if (queue.waitingBytes() < STATE_WAITS_ABOVE_BYTES) segment?.writeState(SLICE_MS);
    if (segment?.hasState() === false) setTimeout(safely, SLICE_MS, writeSlice).unref();
  }

  function tick(): void {
    segment?.flush();
    if (segment?.hasState() === false) return;
    files?.ring.expire();
    if (performance.now() < nextSegmentAt) return;
    if (files === undefined) prepare().catch(interrupt);
    else rotate();
  }

  function note(
    before: unknown,
    { now, entropy, events }: Turn<AnyEvent>,
    step: Step<unknown, AnyEffect> | undefined,
  ): void {
    if (segment === undefined) return;
    const hash = step === undefined ? null : capture.hash(before, step);
    segment.add(
      [
        nowUs(),
        now.monotonic,
        now.wall,
        entropy,
        capture.events(events, frames),
        hash,
        capture.extra?.(before, step),
      ],
      events.length,
    );
    if (step !== undefined && segment.hasState() && segment.isFull()) rotate();
  }

  function end(failure: string | null): void {
    if (isOver) return;
    isOver = true;
    clearInterval(ticks);
    process.off('exit', exiting);
    frames.reset(false);
    safely(() => {
      queue.drainNow();
      segment?.flush();
      segment?.end(failure);
      do {
        segment?.writeState(SLICE_MS);
        queue.drainNow();
      } while (segment?.hasState() === false);
    });
    segment = undefined;
  }

  function exiting(code: number): void {
    end(code === 0 ? null : `the process exited with code ${code}`);
  }

  await prepare().catch(interrupt);
  return {
    tap: frames.tap,
    around: (machine) => ({
      ...machine,
      start(boot) {
        const step = machine.start(boot);
        ({ incarnation } = boot);
        latest = step.state;
        frames.reset(true);
        ticks = setInterval(safely, FLUSH_EVERY_MS, tick).unref();
        process.on('exit', exiting);
        safely(() => rotate(step.effects));
        return step;
      },
      step(state, turn) {
        let step: ReturnType<typeof machine.step> | undefined;
        capture.beforeTurn?.();
        try {
          step = machine.step(state, turn);
          latest = step.state;
          return step;
        } finally {
          turns += 1;
          safely(() => note(state, turn, step));
          frames.reset(!isOver);
        }
      },
    }),
    failed: (reason) => end(capture.failure(reason)),
    async close() {
      end(null);
      await queue.close();
    },
  };
}

function settingsOf(record: RecordOptions, dataFolder: string): RingLimits & { readonly folder: string } {
  const { maxBytes = DEFAULT_RECORD_MEGABYTES * 1e6, maxAgeMs = DEFAULT_RECORD_SECONDS * 1_000 } = record;
  if (!(maxBytes > 0 && maxAgeMs > 0))
    throw new StartRefused(
      `record.maxBytes and record.maxAgeMs must be above 0, but are ${maxBytes} and ${maxAgeMs}`,
    );
  const data = resolve(dataFolder);
  const folder = recordingFolderOf(data, record);
  if ((folder + sep).startsWith(data + sep)) {
    throw new StartRefused(
      `the recording cannot be in the data folder ${data}, which holds nothing but data. Give another folder (--record).`,
    );
  }
  return { folder, maxBytes: maxBytes / 2, maxAgeMs };
}

function nowUs(): number {
  return Math.round(performance.now() * 1_000);
}

export function recordingFolderOf(dataFolder: string, { folder }: RecordOptions): string {
  return resolve(folder ?? `${resolve(dataFolder)}-recording`);
}
