import fc from 'fast-check';

const bytes = fc.uint8Array({ maxLength: 200, size: 'max' });
const timer = fc.record({
  number: fc.integer({ min: 1 }),
  delayMs: fc.nat(),
  dueAt: fc.maxSafeNat(),
  message: bytes,
  setAtMs: fc.integer({ min: 1 }),
});

export const entityRecord = fc.record({
  version: fc.nat(),
  state: fc.option(bytes),
  timers: fc.array(timer, { maxLength: 2 }),
  timersSet: fc.nat(),
  message: bytes,
  now: fc.maxSafeNat(),
  timer: fc.nat(),
  reply: fc.option(bytes),
  error: fc.string(),
});
