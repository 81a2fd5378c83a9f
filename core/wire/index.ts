/**
 * Bytes: what crosses a node-to-node socket or reaches a disk, and the codecs for it.
 *
 * `wavetank.proto` is the schema. The codecs are tables of fields (`schema/`), which the compiler compares with our types. Those of
 * the most frequent messages are written by hand over the same functions (`fields.ts`), because they are quicker so. Tests prove that
 * code and schema mean the same.
 */

export type { Decoded } from '../data/decoded.js';
export { decodeCommand, encodeCommand } from './operations/command.js';
export {
  decodeFrame,
  decodeNodeMessage,
  encodeFrame,
  encodeFramePieces,
  encodeNodeMessage,
} from './messages/node-message.js';
export { decodeTransactionCall, encodeTransactionCall } from './messages/session.js';
export { decodeRoster, encodeRoster } from './records/roster.js';
export { decodeStored, encodeStored, encodeStoredPieces } from './records/stored.js';
