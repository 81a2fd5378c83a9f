/** The model of the rows of an entity: ordinary keys that change in the same entry as its record. */

import { revision } from '../../../../core/machine/units.js';
import type { RowWrite } from '../../../../core/operations/command.js';
import { SetFlag } from '../../../../core/operations/key-value-command.js';
import { writeKey, type Keys, type Moment } from './keys.js';
import type { Place } from './state.js';

const UNCONDITIONAL = { flags: SetFlag.none, compareValue: null, compareRevision: revision(0) };

export function writeRows(keys: Keys, moment: Moment, rows: readonly RowWrite[]): readonly Place[] {
  return rows.map(({ key, value }) => {
    writeKey(
      keys,
      moment,
      value === null ? { type: 'Delete', key } : { type: 'Set', key, value, ...UNCONDITIONAL },
    );
    return { space: 'key', name: key };
  });
}
