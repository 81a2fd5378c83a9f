/**
 * The rules for the scripts that take turns on keys (`core/actors/scripts/key-queue.ts`): each claimed key belongs to one running
 * script, and a script waits only for a key that is claimed. Otherwise it would wait until its time is over.
 */

import type { ScriptRun, ScriptsState } from '../../../core/actors/scripts/state.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import { PropertyBroken } from '../../world/state.js';

type Turns = Pick<ScriptsState, 'runs' | 'claims'>;

/** @param reach records a coverage point. */
export function checkScripts(
  node: number,
  before: Turns | undefined,
  after: Turns | undefined,
  reach: (feature: string) => void,
): void {
  if (after === undefined || (after.runs === before?.runs && after.claims === before.claims)) return;
  const isClaimed = (key: string): boolean => mapGet(after.claims, key) !== undefined;
  const broken = (detail: string): never => {
    throw new PropertyBroken('scripts take turns on keys', `node ${node}: ${detail}`);
  };
  const owned = new Set<string>();
  radixForEach(after.runs, (run, number) => {
    const { claimed = [], sessionless: stage } = run;
    for (const key of claimed) {
      if (owned.has(key) || !isClaimed(key))
        broken(`script ${number} counts on ${key}, which is not its own`);
      owned.add(key);
    }
    if (stage?.type === 'Queued' && !stage.keys.some(isClaimed))
      broken(`script ${number} waits, but its keys are free`);
    const earlier = before && radixGet(before.runs, number);
    if (earlier !== run) noteProgress(earlier, run, reach);
  });
  if (owned.size !== after.claims.size)
    broken(`${after.claims.size} keys are claimed, but its scripts have ${owned.size}`);
}

function noteProgress(
  before: ScriptRun | undefined,
  after: ScriptRun,
  reach: (feature: string) => void,
): void {
  if (after.sessionless?.type === 'Queued') reach('a script waited for a key');
  if (isOnGuess(after)) reach('a script ran on a guess');
  if (isOnGuess(before) && after.sessionless?.type === 'Reading') reach('a guess was refused');
  if (after.refusals > 0) reach('a refused member ran again');
}

function isOnGuess(run: ScriptRun | undefined): boolean {
  const stage = run?.sessionless;
  return stage !== undefined && 'isGuess' in stage && stage.isGuess;
}
