/** The recorder around a small machine whose turns the test takes itself. */

import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

import { assert, monotonicMs, nodeId, wallMs, type Machine } from '../../../../core/index.js';
import { readRecording, type RecordOptions } from '../../../../runtime-node/index.js';
import { systemCapture } from '../../../../runtime-node/adapter/recorder/capture.js';
import { surplusOf } from '../../../../runtime-node/adapter/recorder/earlier-runs.js';
import { openRecorder, type Recorder } from '../../../../runtime-node/adapter/recorder/recorder.js';
import { createRing } from '../../../../runtime-node/adapter/recorder/ring.js';
import {
  defineSystem,
  openRecording,
  type AnySystem,
  type OpenedRecording,
  type RecordingFile,
  type RecordingOptions,
} from '../../../../sim/index.js';
import { buildTimeline, type Timeline } from '../../../sim/store/trace/store-timeline.js';
import { loneOptions, until } from '../support/lone-server.js';
import { recordingLog, type RecordingLog } from '../support/recording-log.js';
import { temporaryFolder } from '../support/temporary-folder.js';

interface Counter {
  readonly count: number;
  readonly inner: { readonly last: unknown };
}
type Rule = (state: Counter, request: unknown) => Counter;

const counting: Rule = ({ count }, last) => {
  assert(last !== 'poison', () => 'poisoned');
  return { count: count + 1, inner: { last } };
};

function machineOf(rule: Rule): Machine<Counter, unknown, never, never, never> {
  return {
    start: () => ({ state: { count: 0, inner: { last: '' } }, effects: [] }),
    step: (state, { events: [event] }) => ({
      state: event?.type === 'MessageReceived' ? rule(state, event.message) : state,
      effects: [],
    }),
  };
}

interface Driven extends Recorder {
  readonly log: RecordingLog;
  send(message: unknown, times?: number): Counter;
}

let starts = 0;

async function drive(folder: string, record: RecordOptions = {}): Promise<Driven> {
  const log = recordingLog();
  const recorder = await openRecorder(
    systemCapture('counter', 1),
    {
      ...loneOptions(folder),
      log,
      record: { folder, ...record },
    },
    () => ({}),
  );
  onTestFinished(recorder.close);
  const machine = recorder.around(machineOf(counting));
  const given = { now: { monotonic: monotonicMs(0), wall: wallMs(0) }, entropy: 0 };
  let { state } = machine.start({ ...given, incarnation: `${(starts += 1)}`, stored: [] });
  const send = (message: unknown, times = 1): Counter => {
    for (let i = 0; i < times; i += 1)
      ({ state } = machine.step(state, {
        ...given,
        events: [{ type: 'MessageReceived', from: nodeId(1), message }],
      }));
    return state;
  };
  return { ...recorder, log, send };
}

function replay(
  files: readonly RecordingFile[],
  rule: Rule = counting,
  options: RecordingOptions = {},
): Timeline & Pick<OpenedRecording, 'notes'> {
  const system = defineSystem({
    name: 'counter',
    nodes: [1],
    settings: () => ({}),
    paceMs: () => 100,
    machine: () => machineOf(rule),
    properties: () => [],
  });
  const { trace, subject, notes } = openRecording(files, {
    systems: [system as unknown as AnySystem],
    ...options,
  });
  return { ...buildTimeline(trace, subject), notes };
}

async function recordMany(): Promise<readonly RecordingFile[]> {
  const folder = await temporaryFolder();
  const node = await drive(folder, { maxBytes: 40_000 });
  node.send('x', 2_000);
  await node.close();
  return readRecording([folder]);
}

it('a run stays within its half of the size limit, and what is left replays', async () => {
  const files = await recordMany();

  const { parted, moments } = replay(files);

  expect(files.reduce((sum, { bytes }) => sum + bytes.length, 0)).toBeLessThanOrEqual(20_000);
  expect(parted).toBeUndefined();
  expect(moments.at(-1)?.after).toEqual({ count: 2_000, inner: { last: 'x' } });
});

it('a timeline has the last events, or those before a given time', async () => {
  const files = await recordMany();
  const middle = replay(files).moments.at(-200);

  const last = replay(files, counting, { maxEvents: 50 });
  const earlier = replay(files, counting, { maxEvents: 50, untilUs: middle?.line.at });

  expect(last.moments.length).toBeLessThan(100);
  expect(last.notes.join()).toContain('--until');
  expect(earlier.moments.map(({ after }) => after)).toContainEqual(middle?.after);
  expect(earlier.moments.at(-1)?.after).not.toEqual(last.moments.at(-1)?.after);
});

it('other code is noticed by the hash of a turn, or else by the next whole state', async () => {
  const files = await recordMany();

  expect(replay(files, (state) => state).parted).toMatchObject({ n: 2 });
  expect(replay(files, (state) => counting(state, 'y')).parted?.how).toContain('state.inner.last differs');
  expect(() => openRecording(files)).toThrow('--system FILE');
});

it('old files are deleted', async () => {
  const folder = await temporaryFolder();
  const node = await drive(folder, { maxAgeMs: 1 });

  await until(() => readdirSync(folder).some((name) => name > 'node-1-run-0001-000003'));
  await node.close();

  expect(readdirSync(folder)).not.toContain('node-1-run-0001-000001.wtrec');
});

it('the input that breaks an assertion is on disk at once, and a restart keeps it', async () => {
  const folder = await temporaryFolder();
  const first = await drive(folder, { maxBytes: 40_000 });

  expect(() => first.send('poison')).toThrow('poisoned');
  first.failed('poisoned');
  const files = readRecording([folder]);
  const second = await drive(folder, { maxBytes: 40_000 });
  second.send('x', 2_000);
  await second.close();

  const { moments, parted, trace } = replay(files);
  expect(parted).toBeUndefined();
  expect(trace.header.failure?.detail).toBe('poisoned');
  expect(moments[1]).toMatchObject({ events: [{ message: 'poison' }], effects: [{ type: 'Halt' }] });
  expect(readRecording([folder])[0]).toEqual(files[0]);
  expect(replay(files, (state) => state).parted?.how).toContain('the replay does not');
});

it('a node that crashes at every start keeps the first crash and the last', () => {
  const files = [[1, 7], [1, 8], [1, 9], [2, 1], [3, 1], [4, 1]].map(([run = 0, segment = 0]) => ({ node: 1, run, segment, isRedacted: false, bytes: 10 })); // prettier-ignore

  expect(surplusOf(files, 30)).toEqual([files[0], files[3], files[4]]);
});

it('a folder that cannot be written stops nothing, and recording begins when it can', async () => {
  const folder = join(await temporaryFolder(), 'recording');
  writeFileSync(folder, '');
  const node = await drive(folder);

  node.send('x', 3);
  rmSync(folder);
  await until(() => existsSync(join(folder, 'node-1-run-0001-000001.wtrec')));
  const state = node.send('y');
  await node.close();

  expect(node.log.lines[0]?.message).toContain('The node goes on');
  expect(replay(readRecording([folder])).moments.map(({ after }) => after)).toEqual([
    { count: 3, inner: { last: 'x' } },
    state,
  ]);
});

it('a write that fails stops nothing', async () => {
  const folder = await temporaryFolder();
  const node = await drive(folder, { maxAgeMs: 1 });

  mkdirSync(join(folder, 'node-1-run-0001-000002.wtrec'));
  await node.log.waitFor('EISDIR');

  expect(node.send('x').count).toBe(1);
});

it.each([
  ['is no data', Symbol(), 'use plain objects'],
  ['is too large', 'x'.repeat(30_000), '--record-size'],
])('an input that %s stops only the recording', async (_, message, remedy) => {
  const node = await drive(await temporaryFolder(), { maxBytes: 40_000 });

  expect(node.send(message).count).toBe(1);
  expect(node.log.lines.at(-1)?.message).toContain(remedy);
});

it('bytes do not pile up before a slow disk', () => {
  const ring = createRing({ add: () => undefined, waitingBytes: () => 1e8 }, String, {
    maxBytes: 1e9,
    maxAgeMs: 1,
  });

  expect(() => ring.nextFile()(Uint8Array.of(1))).toThrow('too slow');
});
