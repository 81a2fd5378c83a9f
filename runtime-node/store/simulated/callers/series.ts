/**
 * Checks that each kind of write takes effect once. A series is a fixed list of writes on a new subject that only this client uses.
 * So each answer and each state is known beforehand. The client makes the first few writes, waits until all late requests have
 * arrived, and then reads the state.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { isWavetankError } from '../../../service/client/error.js';
import { connections, isExpected, tell, unlessExpected } from './caller.js';
import { below, inTurn, unique } from './chance.js';
import { ALL_SERIES, NOTHING, type Series, type Write } from './series-table.js';

const PAUSE_MS = 100;
const nextSeries = inTurn(ALL_SERIES);

export async function runSeries(): Promise<void> {
  const subject = `own-${below(4)}/${unique()}`;
  const { writes, read }: Series = nextSeries()(subject);
  const after: string[] = [];
  const finds = (found: string, allowed: readonly string[]): void =>
    tell({ type: 'finds', subject, after: [...after], found, allowed });
  let states: readonly string[] = [NOTHING];
  // A later write could hide the effect of a late one.
  for (const write of writes.slice(0, Math.max(2, writes.length - below(3)))) {
    const outcome = await perform(write);
    after.push(typeof outcome === 'string' ? `${write.name} (${outcome})` : write.name);
    if (outcome === 'refused') break;
    if (outcome === 'unknown') {
      states = [...states, ...write.leaves];
      break;
    }
    finds(String(outcome.answer), [String(write.answers)]);
    states = write.leaves;
  }
  await connections.delivered();
  let found: string | undefined;
  while ((found = await read().catch(unlessExpected)) === undefined) await sleep(PAUSE_MS);
  finds(found, states);
  tell({ done: 'series' });
}

/** Repeats a write that has had no effect, as a user would. */
async function perform(write: Write): Promise<{ readonly answer: unknown } | 'unknown' | 'refused'> {
  for (;;) {
    try {
      return { answer: await write.run() };
    } catch (error) {
      if (isWavetankError(error) && write.refusedWith?.includes(error.code) === true)
        return error.isOutcomeUnknown ? 'unknown' : 'refused';
      if (!isExpected(error)) throw error;
      if (error.isOutcomeUnknown) return 'unknown';
    }
    await sleep(PAUSE_MS);
  }
}
