/** Changes of the partition map in the meta partition. Its records have no history, and a removed one leaves no tombstone. */

import { ZERO_TIMESTAMP } from '../../clock/hybrid-clock.js';
import { mapDelete, mapGet, mapSet } from '../../collections/ordered-map.js';
import { revision } from '../../machine/units.js';
import type { Stamped } from '../../operations/log-entry.js';
import { MAP_HEAD_KEY, RangeCode, type ChangeMapOperation } from '../../operations/range-command.js';
import { nextStamp, type Change, type Contents } from '../contents.js';
import { FOR_EVER } from '../keys.js';

export function changeMap(contents: Contents, { stampedAt }: Stamped, operation: ChangeMapOperation): Change {
  const outcome = { family: 'range', code: RangeCode.done, phase: 'none' } as const;
  if ((mapGet(contents.keys, MAP_HEAD_KEY)?.revision ?? 0) !== operation.version)
    return { contents, outcome: { ...outcome, code: RangeCode.outdated } };
  const lastModified = nextStamp(contents, stampedAt);
  const version = { revision: revision(operation.version + 1), deleted: false, lastModified };
  const entry = { ...version, ...FOR_EVER, lapsedAt: ZERO_TIMESTAMP, history: [] };
  let { keys } = contents;
  for (const { key, value } of operation.records)
    keys = value === null ? mapDelete(keys, key) : mapSet(keys, key, { value, ...entry });
  return { contents: { ...contents, keys, lastModified }, outcome };
}
