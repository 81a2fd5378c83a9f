/** Reads the faults of release 0.3.0. It wrote those of programs as an `Isolate`, `Crash` or `Pause` with further fields. */

import { isStored, withoutFields, type Stored } from './stored.js';

/** Returns the same object if no fault has an old form. */
export function withCurrentFaults(scenario: Stored): Stored {
  const { faults: stored } = scenario;
  if (!Array.isArray(stored)) return scenario;
  const faults = stored.map((fault: unknown) => (isStored(fault) ? migrateFault(fault) : fault));
  return faults.every((fault, i) => fault === stored[i]) ? scenario : { ...scenario, faults };
}

/** Unknown fields and values stay, so that the schema refuses them. */
export function migrateFault(fault: Stored): Stored {
  const { type, only } = fault;
  if (type === 'Isolate' && only !== undefined) return fromIsolate(fault);
  if (type === 'Pause' && only === 'reading')
    return { ...withoutFields(fault, ['only']), type: 'SlowReader' };
  return type === 'Crash' ? fromCrash(fault) : fault;
}

/** For a user's machine, which `LowDisk` cannot affect. Its early scenarios, which lack `draws`, may have that fault. */
export function withoutLowDisk(scenario: Stored): Stored {
  const { draws, faults: stored } = scenario;
  if (draws !== undefined || !Array.isArray(stored)) return scenario;
  const faults = stored.filter((fault: unknown) => !isStored(fault) || fault['type'] !== 'LowDisk');
  return faults.length === stored.length ? scenario : { ...scenario, faults };
}

function fromIsolate(fault: Stored): Stored {
  const { only, lateMs, atByte, afterWrites: skip, sparedBytes, again, ...rest } = fault;
  if (only === 'stalled lookups' || only === 'failed lookups')
    return { ...rest, type: 'FailLookups', how: only === 'failed lookups' ? 'fail' : 'stall' };
  if (only === 'reset' || only === 'close')
    return { ...rest, type: 'BreakConnection', how: only, ...present({ atByte, skip, again, sparedBytes }) };
  return { ...rest, type: 'SessionFault', kind: only, ...present({ skip, lateMs }) };
}

function fromCrash(fault: Stored): Stored {
  const { signal, atFileChange, lostMs, ...rest } = fault;
  if (atFileChange !== undefined) return { ...rest, type: 'KillAtFileChange', nth: atFileChange };
  if (lostMs !== undefined) return { ...rest, type: 'Failover', lostMs };
  return signal === undefined ? fault : { ...rest, type: 'Signal', signal };
}

function present(fields: Stored): Stored {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}
