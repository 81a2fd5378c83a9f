/** What a history of single operations lacks to test anything. Such a history has a legal order, whatever the system has done. */

import { finding, type Finding } from '../../system/findings/finding.js';
import type { Recording } from './recording.js';

const WRITES = ['write', 'put', 'append'];

export function gapsInOperations({ operations }: Recording, answered: readonly string[]): readonly Finding[] {
  if (operations.every(({ outcome }) => outcome.type !== 'answered'))
    return [
      finding(
        'nothing succeeded',
        `None of the ${operations.length} operations has succeeded, so nothing was tested. ` +
          'Did the clients reach the system, and does the file have their completions (:ok, or "end")?',
      ),
    ];
  if (answered.every((type) => WRITES.includes(type)))
    return [
      finding(
        'nothing was read',
        'Only writes were answered, and they fit any order. Let the clients read too.',
      ),
    ];
  const writes = operations.filter(({ name }) => WRITES.includes(name));
  return writes.length > 0 && writes.every(({ input }) => input.type === 'nil')
    ? [
        finding(
          'no write has a value',
          'No write has a value, so no read can be out of date. Put the value into :value, or into "input".',
        ),
      ]
    : [];
}
