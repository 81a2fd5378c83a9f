import { describe, expect, it } from 'vitest';
import { loadOf } from '../../../core/actors/key-values/range-load.js';
import type { GroupView, Turn } from '../../../core/actors/turn.js';
import { logIndex, term } from '../../../core/machine/units.js';
import type { Command } from '../../../core/operations/command.js';
import { appendEntry, emptyLogAfter } from '../../../core/raft/log.js';
import { encodeCommand } from '../../../core/wire/operations/command.js';
import { DEFAULT_LIMITS } from '../../../core/settings/internal-limits.js';
import { set } from './support.js';

const WRITES = 2_000;

describe('the load of a range', () => {
  // One write in each millisecond.
  let log = emptyLogAfter(logIndex(0), term(1));
  for (let wall = 0; wall < WRITES; wall += 1) {
    const stampedAt = { wall, counter: 0, node: 1 };
    const command = { requestId: `r${wall}`, basis: 0, stampedAt, ...set('k/1', 'v') } as Command;
    log = appendEntry(log, { term: term(1), payload: encodeCommand(command) });
  }
  const turn = {
    options: { rangeSplitLoadWindowMs: 15_000 },
    limits: DEFAULT_LIMITS,
    now: { wall: WRITES },
  } as unknown as Turn;

  it.each([0, 400, 1_400])('is the rate at which writes arrive, while %i of them wait', (queue) => {
    const group = { raft: { log }, partition: { applied: WRITES - queue } } as GroupView;

    expect(loadOf(turn, group, { keySpace: 'k', start: '', end: '' })).toMatchObject({
      writesPerSecond: 1_000,
      queue,
    });
  });
});
