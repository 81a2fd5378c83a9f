import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import protobufjs from 'protobufjs';
import { expect, it } from 'vitest';

import { nodeId, wallMs, ZERO_TIMESTAMP } from '../../../core/index.js';
import { decodeFrame, encodeFrame } from '../../../core/wire/messages/node-message.js';
import type { KeyChange } from '../../../core/watches/change.js';
import { BEGINNING } from '../../../core/watches/cursor.js';
import type { RelayMessage } from '../../../core/watches/relay-messages.js';
import { decodeRelayFrame, encodeRelayFrame, isRelayFrame } from '../../../core/wire/messages/relay.js';
import { runs } from '../../support/tiers.js';

const time = { node: nodeId(2), wall: wallMs(1_790_000_000_000), counter: 3 };
const cursor = { partition: 5, timestamp: BEGINNING, index: 9 };
const span = { keySpace: 'users', start: 'users/m', end: 'users/t', move: 4 };
const change: KeyChange = {
  type: 'Change',
  kind: 'set',
  key: 'users/n',
  value: new Uint8Array(0),
  revision: 1,
  expires: time,
  commitTimestamp: time,
  transactionId: time,
  origin: 'import',
  partition: 5,
  index: 7,
};
const handover = { ...span, partition: 5, other: 1, index: 8, commitTimestamp: time, cededAt: time };
const MESSAGES: readonly RelayMessage[] = [
  { type: 'HistoryAsk', id: 'a/1', cluster: '', partition: 5, continues: false, mayWait: false },
  {
    type: 'HistoryAsk',
    id: 'a/2',
    cluster: 'c',
    partition: 5,
    after: cursor,
    continues: true,
    mayWait: true,
  },
  { type: 'HistoryRefusal', id: 'a/1', isLost: true },
  { type: 'HistoryAnswer', id: 'a/1', items: [], reached: cursor, hasMore: false, owned: [] },
  {
    type: 'HistoryAnswer',
    id: 'a/2',
    lost: { ...cursor, timestamp: time },
    items: [
      change,
      { ...change, kind: 'deleted', value: null, origin: null, transactionId: ZERO_TIMESTAMP },
      { type: 'Ceded', ...handover },
      { type: 'Activated', ...handover },
    ],
    reached: cursor,
    hasMore: true,
    owned: [{ ...span, isEmpty: true }],
  },
];
const BYTES = encodeRelayFrame(MESSAGES);

it('messages of the relay are read as they were written, also through the schema', () => {
  const schema = readFileSync(new URL('../../../core/wire/wavetank.proto', import.meta.url), 'utf8');
  const frame = protobufjs.parse(schema).root.lookupType('wavetank.v1.Frame');
  const bySchema = frame.encode(frame.fromObject(frame.toObject(frame.decode(BYTES)))).finish();

  expect(decodeRelayFrame(BYTES)).toEqual({ ok: true, value: MESSAGES });
  expect(decodeRelayFrame(bySchema)).toEqual({ ok: true, value: MESSAGES });
});

it("its frames differ from the machine's, which finds no message in them", () => {
  const ofMachine = encodeFrame([{ type: 'SurveyAsk', survey: 's' }]);

  expect([isRelayFrame(BYTES), isRelayFrame(ofMachine)]).toEqual([true, false]);
  expect(decodeFrame(BYTES)).toEqual({ ok: true, value: [] });
});

it('damaged frames give a reason, or messages that can be written again', () => {
  const place = fc.nat(BYTES.length - 1);
  fc.assert(
    fc.property(fc.array(fc.tuple(place, fc.nat(255)), { maxLength: 3 }), fc.option(place), (edits, end) => {
      const bytes = BYTES.slice(0, end ?? undefined);
      for (const [at, byte] of edits) bytes[at] = byte;
      const read = decodeRelayFrame(bytes);

      if (read.ok) expect(decodeRelayFrame(encodeRelayFrame(read.value))).toEqual(read);
      else expect(read.reason).toContain('relay');
    }),
    { numRuns: runs(1_000) },
  );
});
