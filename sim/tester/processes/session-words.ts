/** Describes what a fault does to a database session. These texts are in the hashes of traces. */

import type { HostFaultOf } from './protocol.js';

/** @param statement how to refer to the statement that a fault delays. */
export function describeHit({ kind, lateMs = 0 }: HostFaultOf<'SessionFault'>, statement: string): string {
  switch (kind) {
    case 'late statement':
    case 'late commit':
      return `${statement} is held up for ${lateMs} ms`;
    case 'late answer':
      return `the answer is held up for ${lateMs} ms`;
    case 'lost answer':
      return 'the answer is lost, and the connection breaks';
    case 'no answer':
      return 'the answer is lost, and the client is not told that its connection is gone';
    case 'vanished client':
      return 'the client vanishes: its connection breaks, but the server is not told';
    case 'killed session':
      return 'the session is killed';
  }
}
