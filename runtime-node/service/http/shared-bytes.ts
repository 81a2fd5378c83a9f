/** Counts bytes that several transfers share only once. The oldest of those transfers holds them. */

import type { Transfer } from './transfers.js';

const sharers = new WeakMap<Uint8Array, Set<Transfer>>();

/** @returns a function to call when the transfer has ended. The next transfer then holds the bytes. */
export function holdShared(transfer: Transfer, bytes: Uint8Array): () => void {
  const all = sharers.get(bytes) ?? new Set();
  const oldest = (): Transfer | undefined => all.values().next().value;
  if (all.has(transfer)) return () => undefined;
  sharers.set(bytes, all.add(transfer));
  if (all.size === 1) transfer.hold(bytes.length);
  return () => {
    const wasHolder = oldest() === transfer;
    all.delete(transfer);
    if (wasHolder) oldest()?.hold(bytes.length);
  };
}
