/** Keeps the lease of `core/placement/backup-learners.ts` while a cut needs it. A write that fails is repeated by the next renewal. */

import type { NodeId } from '../../../core/machine/units.js';
import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { backupLearnerWrite } from '../../../core/placement/backup-learners.js';

export interface Lease {
  /** Call it often: it takes or renews the lease when that is due. */
  readonly hold: (member: NodeId) => void;
  readonly release: () => void;
}

/** After a crash, the node's extra replicas are removed and splits continue when this time has passed. */
const LEASE_MS = 20_000;
const RENEW_EVERY_MS = 4_000;
const ASK_AGAIN_MS = 100;

export function createLease(node: { request(call: ClientCall): Promise<ClientAnswer> }): Lease {
  let holder: NodeId | undefined;
  let dueAt = 0;
  /** Writes go one after the other, so that a release does not overtake a renewal. */
  let last: Promise<unknown> = Promise.resolve();

  function write(member: NodeId, leaseMs?: number): Promise<boolean> {
    const written = last
      .then(() => node.request({ operation: backupLearnerWrite(member, leaseMs), isInternal: true }))
      .then(
        ({ code }) => code === KeyValueCode.set,
        () => false,
      );
    last = written;
    return written;
  }

  return {
    hold(member) {
      if (performance.now() < dueAt) return;
      holder = member;
      dueAt = Infinity;
      const written = write(member, LEASE_MS);
      void written.then((isHeld) => {
        if (last === written) dueAt = performance.now() + (isHeld ? RENEW_EVERY_MS : ASK_AGAIN_MS);
      });
    },
    release() {
      if (holder !== undefined) void write(holder);
      holder = undefined;
      dueAt = 0;
    },
  };
}
