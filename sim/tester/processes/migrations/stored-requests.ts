/**
 * Reads the requests to hosts in traces of release 0.3.0. That release stored most of them as the fault `slow reader`, with a
 * further field that tells the real request.
 */

import { migrateFault } from '../../../scenario/migrations/faults.js';
import type { Stored } from '../../../scenario/migrations/stored.js';
import type { HostFault, HostRequest } from '../protocol.js';

interface Released {
  readonly fault: 'SIGKILL' | 'SIGTERM' | 'slow reader';
  readonly isOver: boolean;
  readonly ofFiles?: {
    readonly fault: 'full disk' | 'slow disk' | 'kill at a file change';
    readonly amount: number;
  };
  readonly ofSockets?: Stored;
  readonly lostMs?: number;
  readonly order?: Extract<HostRequest, { readonly type: 'SendRequest' }>['order'];
}

export function readHostRequest(stored: unknown): HostRequest {
  const request = stored as HostRequest | Released;
  if ('type' in request) return request;
  if (request.order !== undefined) return { type: 'SendRequest', order: request.order };
  return { type: request.isOver ? 'FaultEnds' : 'FaultBegins', fault: faultIn(request) };
}

function faultIn({ fault, ofFiles, ofSockets, lostMs }: Released): HostFault {
  if (ofSockets !== undefined) return migrateFault(ofSockets) as HostFault;
  if (ofFiles?.fault === 'full disk') return { type: 'FullDisk', freeBytes: ofFiles.amount };
  if (ofFiles?.fault === 'slow disk') return { type: 'SlowDisk', syncMs: ofFiles.amount };
  if (ofFiles !== undefined) return { type: 'KillAtFileChange', nth: ofFiles.amount };
  if (fault === 'slow reader') return { type: 'SlowReader' };
  return lostMs === undefined ? { type: 'Signal', signal: fault } : { type: 'Failover', lostMs };
}
