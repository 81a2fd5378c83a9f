/** Recordings of real nodes, and the handling of damaged ones. */

import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';

import { nodeId } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import type { NodeState } from '../../../core/node/state.js';
import { describeNode } from '../../../core/node/status.js';
import { crc32 } from '../../../core/wal/checksum.js';
import { readRecording, type ServerOptions, type ServerStatus } from '../../../runtime-node/index.js';
import { openRecording, type OpenedRecording, type RecordingFile } from '../../../sim/index.js';
import { buildTimeline } from '../../sim/store/trace/store-timeline.js';
import { findCauses } from '../../../sim/trace/causes.js';
import { ANY_PORT, loneServer, setCall } from '../adapter/support/lone-server.js';
import { temporaryFolder } from '../adapter/support/temporary-folder.js';
import { runs } from '../../support/tiers.js';

const FIRST_BLOCK = 9;

async function record(
  options: Partial<ServerOptions> = {},
): Promise<{ name: string; bytes: Buffer; status: ServerStatus }> {
  const folder = await temporaryFolder();
  const server = await loneServer(folder, { record: {}, ...options });
  await server.request(setCall('key', 'value'));
  await server.stop();
  const [{ name, bytes }] = readRecording([folder]) as [RecordingFile];
  return { name, bytes: Buffer.from(bytes), status: server.status() };
}

it('a recording replays to the state of the node, whatever its number', async () => {
  const file = await record({ node: 700, peers: new Map([[700, ANY_PORT]]) });

  const { trace, subject, notes } = openRecording([file]);
  const { parted, moments, nodes } = buildTimeline(trace, subject);

  expect({ parted, notes, nodes }).toEqual({ parted: undefined, notes: [], nodes: [700] });
  expect(describeNode({ node: nodeId(700) }, moments.at(-1)?.after as NodeState).groups).toEqual(
    file.status.groups,
  );
});

it('the turn that stops a node is in the files before the process is told to exit', async () => {
  const folder = await temporaryFolder();
  let files: readonly RecordingFile[] = [];
  const server = await loneServer(folder, { record: {}, onFatal: () => (files = readRecording([folder])) });

  await expect(server.request(setCall(null as never, 'fatal'))).rejects.toThrow('a turn failed');

  expect(JSON.stringify(openRecording(files).trace.lines.at(-1))).toMatch(/fatal.*halt: TypeError/);
});

it('a recording in the data folder is refused', async () => {
  const folder = await temporaryFolder();

  await expect(loneServer(folder, { record: { folder: join(folder, 'data', 'in') } })).rejects.toThrow(
    'Give another folder',
  );
});

it('truncated, damaged, incompatible and foreign files are explained', async () => {
  const file = await record();
  const { name, bytes } = file;
  const other = await record({ cluster: 'other' });
  const notesOn = (changed: Uint8Array): string => openRecording([{ name, bytes: changed }]).notes.join();

  expect(notesOn(bytes.subarray(0, -1))).toContain('normal after a crash');
  expect(notesOn(bytes.with(-1, 99))).toContain('is damaged at byte');
  expect(() => notesOn(bytes.subarray(0, 40))).toThrow('no file has a complete starting state');
  expect(() => notesOn(bytes.with(FIRST_BLOCK - 1, 2))).toThrow('has format 2');
  expect(() => notesOn(utf8Bytes('{}'))).toThrow('is no recording');
  expect(() => openRecording([file, other])).toThrow('open them separately');
  expect(openRecording([file, file]).notes.join()).toContain('repeats another file');
});

it('another value in an input is noticed', async () => {
  const { name, bytes } = await record();
  bytes.write('V', bytes.lastIndexOf('value'));

  const { trace, subject } = openRecording([{ name, bytes: resealed(bytes) }]);

  expect(buildTimeline(trace, subject).parted?.how).toContain('differ');
});

it.each([false, true])(
  'a changed file opens, or is refused by its name (redacted: %s)',
  async (isRedacted) => {
    const { name, bytes } = await record({ record: { isRedacted } });
    const edits = fc.array(fc.tuple(fc.noBias(fc.nat()), fc.oneof(fc.nat(20), fc.nat(255))), {
      minLength: 1,
      maxLength: 3,
    });

    fc.assert(
      fc.property(edits, (changes) => {
        const changed = Buffer.from(bytes);
        for (const [at, byte] of changes) changed[at % bytes.length] = byte;
        let opened: OpenedRecording;
        try {
          opened = openRecording([{ name, bytes: resealed(changed) }]);
        } catch (error) {
          return void expect((error as Error).message).toContain(name);
        }
        findCauses(buildTimeline(opened.trace, opened.subject));
      }),
      { numRuns: runs(300) },
    );
  },
);

/** Corrects the checksums, so that changes reach the decoder and the machine. */
function resealed(bytes: Buffer): Buffer {
  for (let at = FIRST_BLOCK; at + 8 <= bytes.length; at += 8 + bytes.readUInt32LE(at)) {
    bytes.writeUInt32LE(crc32(bytes.subarray(at + 8, at + 8 + bytes.readUInt32LE(at))), at + 4);
  }
  return bytes;
}
