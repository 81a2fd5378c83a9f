import { expect, it } from 'vitest';
import { didNotReturn, readStoredError, refusedByRun } from '../../../core/entities/errors.js';

it.each([
  [didNotReturn(), 'endless'],
  [didNotReturn({ ms: 50, stateBytes: 2 }), 'endless'],
  [refusedByRun('it has not failed'), 'refused by run'],
  ['my handler is near its limit (entityTimeLimitMs)', 'other'],
])('the stored error "%s" is read as %s', (error, kind) => {
  expect(readStoredError(error)).toBe(kind);
});
