/**
 * Collects the requests that go directly to one worker thread. They are sent in order and in batches, at the latest when this
 * turn of the event loop ends.
 */

import type { GroupId } from '../../../core/machine/units.js';
import type { ClientCall } from '../../../core/operations/command.js';
import { takeBuffer } from '../../service/http/large-values.js';
import type { RawItem } from '../grpc/raw-items.js';
import { writeVarint } from '../grpc/varint.js';
import { buffersToGive, DECODED, type DirectLink, type DirectRequests } from './direct-link.js';

export interface DirectBatch {
  addItem(ticket: number, item: RawItem): void;
  addCall(ticket: number, group: GroupId, call: ClientCall): void;
  /** Drops the requests that have not been sent. */
  clear(): void;
}

/**
 * A batch of this size is sent before another item is added. The buffer is larger by enough for one item, because requests with
 * large values are not put into it.
 */
const FULL_BYTES = 192 << 10;
const BUFFER_BYTES = 256 << 10;

/**
 * A batch with this many requests is sent as soon as the current callback ends, so that the worker can start while the main
 * thread reads more requests and runs its own step.
 */
const EARLY_COUNT = 16;

export function createDirectBatch(link: DirectLink): DirectBatch {
  let buffer: Uint8Array | undefined;
  let length = 0;
  let count = 0;
  let calls: ClientCall[] = [];
  let give: ArrayBuffer[] = [];

  function begin(ticket: number, group: GroupId, kind: number): Uint8Array {
    if (length >= FULL_BYTES) send();
    if (length === 0) setImmediate(send);
    count += 1;
    if (count === EARLY_COUNT) process.nextTick(send);
    buffer ??= new Uint8Array(BUFFER_BYTES);
    length = writeVarint(buffer, writeVarint(buffer, writeVarint(buffer, length, ticket), group), kind);
    return buffer;
  }

  function send(): void {
    if (buffer === undefined || length === 0) return;
    const requests: DirectRequests = { items: buffer.slice(0, length), calls };
    const given = [...give, ...buffersToGive(requests.items)];
    clear();
    link.send(requests, given);
  }

  function clear(): void {
    length = 0;
    count = 0;
    calls = [];
    give = [];
  }

  return {
    addItem(ticket, { kind, group, bytes, start, end }) {
      const into = begin(ticket, group, kind.index);
      length = writeVarint(into, length, end - start);
      into.set(new Uint8Array(bytes.buffer, bytes.byteOffset + start, end - start), length);
      length += end - start;
    },
    addCall(ticket, group, call) {
      begin(ticket, group, DECODED);
      calls.push(call);
      if (call.operation.type !== 'Set') return;
      for (const value of [call.operation.value, call.operation.compareValue]) {
        const own = takeBuffer(value);
        if (own !== undefined) give.push(own);
      }
    },
    clear,
  };
}
