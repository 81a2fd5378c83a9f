import { expect, it } from 'vitest';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { keepEvents } from '../../../../runtime-node/service/live/events.js';

it('withholds the text of an exception and of the audit log, and all fields', () => {
  const { log, newest } = keepEvents(SILENT_LOG);

  log.error({ stack: undefined }, 'a turn failed: SECRET');
  log.info({ event: 'audit' }, 'audit: SECRET asks');
  log.warn({ event: 'detour', more: 'SECRET' }, 'a detour');

  expect(JSON.stringify(newest())).not.toContain('SECRET');
  expect(newest().map(({ level }) => level)).toEqual(['error', 'info', 'warn']);
  expect(newest()[2]?.text).toBe('a detour');
});
