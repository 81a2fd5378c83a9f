import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import protobufjs from 'protobufjs';
import { describe, expect, it, vi } from 'vitest';
import type { Decoded } from '../../../core/data/decoded.js';
import type { EntityRecord } from '../../../core/entities/record.js';
import { decoded, encoded } from '../../../core/wire/fields.js';
import {
  decodeFrame,
  decodeNodeMessage,
  encodeFrame,
  encodeNodeMessage,
} from '../../../core/wire/messages/node-message.js';
import { decodeTransactionCall, encodeTransactionCall } from '../../../core/wire/messages/session.js';
import { decodeCommand, encodeCommand } from '../../../core/wire/operations/command.js';
import { decodeVersions, encodeVersions } from '../../../core/wire/records/archived-revisions.js';
import { decodeEntityRecord, encodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { MAP_HEAD, PARTITION_RECORD, RANGE_DESCRIPTOR } from '../../../core/wire/records/map-records.js';
import {
  decodeChunk,
  encodeChunk,
  FIRST_CHUNK,
  NO_CHUNKS,
  wholeState,
} from '../../../core/wire/records/snapshot-chunk.js';
import { decodeStored, encodeStored } from '../../../core/wire/records/stored.js';
import type { Codec as Table } from '../../../core/wire/schema/field.js';
import { entityRecord } from '../entities/arbitraries.js';
import {
  callObject,
  commandObject,
  frameObject,
  nodeMessageObject,
  partitionStateObject,
  storedObject,
  versionsObject,
} from './schema-objects.js';
import * as any from './arbitraries.js';

// Properties try hundreds of values each; a busy machine may need longer than the usual five seconds.
vi.setConfig({ testTimeout: 60_000 });

const { root } = protobufjs.parse(
  readFileSync(new URL('../../../core/wire/wavetank.proto', import.meta.url), 'utf8'),
);

interface Codec<T> {
  readonly encode: (value: T) => Uint8Array;
  readonly decode: (bytes: Uint8Array) => Decoded<T>;
  readonly toObject: (value: T) => Record<string, unknown>;
}

/** Everything the schema read, defaults filled in; 64-bit numbers as text, so that none is rounded. */
function seen(type: protobufjs.Type, message: protobufjs.Message): unknown {
  return type.toObject(message, { longs: String, arrays: true, defaults: true, bytes: Array });
}

function agree<T>(typeName: string, values: fc.Arbitrary<T>, { encode, decode, toObject }: Codec<T>): void {
  const type = root.lookupType(`wavetank.v1.${typeName}`);

  it(`what is written as a ${typeName}, the schema reads with the same meaning`, () => {
    fc.assert(
      fc.property(values, (value) => {
        const object = toObject(value);
        const bySchema = type.decode(encode(value));

        expect(type.verify(object)).toBeNull();
        expect(seen(type, bySchema)).toEqual(seen(type, type.fromObject(object)));
      }),
    );
  });

  it(`what the schema writes as a ${typeName} is read with the same meaning`, () => {
    fc.assert(
      fc.property(values, (value) => {
        const bytes = type.encode(type.fromObject(toObject(value))).finish();
        const read = decode(bytes);

        expect(read.ok ? toObject(read.value) : read.reason).toEqual(toObject(value));
      }),
    );
  });
}

describe('the schema and the codecs agree', () => {
  agree('TransactionCall', any.transactionCall, {
    encode: encodeTransactionCall,
    decode: decodeTransactionCall,
    toObject: callObject,
  });
  agree('NodeMessage', any.nodeMessage, {
    encode: encodeNodeMessage,
    decode: decodeNodeMessage,
    toObject: nodeMessageObject,
  });
  agree('Frame', any.frame, { encode: encodeFrame, decode: decodeFrame, toObject: frameObject });
  agree('Stored', any.stored, { encode: encodeStored, decode: decodeStored, toObject: storedObject });
  agree('Command', any.command, { encode: encodeCommand, decode: decodeCommand, toObject: commandObject });

  agree('StateChunk', any.partitionState, {
    encode: (state) => encodeChunk(state, FIRST_CHUNK, Number.MAX_SAFE_INTEGER).bytes,
    decode: (bytes) => {
      const chunk = decodeChunk(NO_CHUNKS, bytes);
      if (!chunk.ok) return chunk;
      const value = wholeState(chunk.value);
      return value === undefined ? { ok: false, reason: 'not whole' } : { ok: true, value };
    },
    toObject: partitionStateObject,
  });

  agree('PageVersions', any.versions, {
    encode: encodeVersions,
    decode: decodeVersions,
    toObject: versionsObject,
  });

  agree<EntityRecord>('EntityRecord', entityRecord, {
    encode: encodeEntityRecord,
    decode: (bytes) => decodeEntityRecord(new Uint8Array(bytes)),
    toObject(record) {
      const isOdd = root.lookupType('EntityRecord').encode(record).finish().length % 2 === 1;
      return { ...record, padding: isOdd !== record.timers.length > 0 };
    },
  });

  const ofTable = <T extends object>(
    { read, write }: Table<T>,
    toObject = (value: T) => ({ ...value }) as Record<string, unknown>,
  ): Codec<T> => ({
    encode: (value) => encoded(value, write),
    decode: (bytes) => decoded(bytes, 'a record', read),
    toObject,
  });

  agree('RangeDescriptor', any.rangeDescriptor, ofTable(RANGE_DESCRIPTOR));
  agree('PartitionRecord', any.partitionRecord, ofTable(PARTITION_RECORD));
  agree(
    'MapHead',
    any.mapHead,
    ofTable(MAP_HEAD, ({ move, ...head }) => ({
      ...head,
      ...(move && {
        move: {
          ...move,
          kind: ['split', 'merge'].indexOf(move.kind),
          phase: ['copying', 'purging', 'undoing'].indexOf(move.phase),
        },
      }),
    })),
  );

  it('every message of the schema is reached from one of those', () => {
    const reached = new Set<string>();
    const visit = (type: protobufjs.Type): void => {
      if (reached.has(type.name)) return;
      reached.add(type.name);
      for (const field of type.fieldsArray) {
        const fieldType = field.resolve().resolvedType;
        if (fieldType instanceof protobufjs.Type) visit(fieldType);
      }
    };
    for (const name of [
      'Frame',
      'Stored',
      'StateChunk',
      'Command',
      'PageVersions',
      'EntityRecord',
      'MapHead',
      'RangeDescriptor',
      'PartitionRecord',
    ])
      visit(root.lookupType(`wavetank.v1.${name}`));
    const all = root.lookup('wavetank.v1') as protobufjs.Namespace;

    expect(reached).toEqual(
      new Set(all.nestedArray.filter((each) => each instanceof protobufjs.Type).map((each) => each.name)),
    );
  });

  it('every field and message of the schema is documented or has a name that its message explains', () => {
    const { root: documented } = protobufjs.parse(
      readFileSync(new URL('../../../core/wire/wavetank.proto', import.meta.url), 'utf8'),
      { alternateCommentMode: true },
    );
    const all = documented.lookup('wavetank.v1') as protobufjs.Namespace;
    const bare = all.nestedArray
      .filter((each): each is protobufjs.Type => each instanceof protobufjs.Type)
      .filter((type) => type.comment === null && type.fieldsArray.every((field) => field.comment === null))
      .map((type) => type.name);

    // These answer the request that stands before them, or are named by the field that holds them.
    expect(bare.sort()).toEqual(['VoteAnswer']);
  });
});
