/** Transactions that are scripts: the node that is asked runs them, and whoever gets no answer cannot ask again. */

import { ScriptCode } from '../../../core/script/effects.js';
import { PropertyBroken } from '../../world/world.js';
import { toBytes } from '../text.js';
import type { ClientEnvironment } from './asking.js';
import { tellEnding, type Attempt } from './attempt.js';
import { listKey, registerKey, type Dice } from './programs.js';

/** Adds one element to each of two lists. */
const appendTwice = (options: string): Uint8Array =>
  toBytes(`
begin (${options})
  let a = get @one
  if a == null then
    set @one @x
  else
    set @one concat(concat(a, " "), @x)
  end
  let b = get @two
  if b == null then
    set @two @y
  else
    set @two concat(concat(b, " "), @y)
  end
  commit
end
`);

const SCRIPTS = ['locking=optimistic', 'locking=pessimistic'].map(appendTwice);

/** Most find one of their two lists locked; the time of many is over before they are committed. */
const HASTY_SCRIPTS = [5, 20, 60, 500].map((ms) => appendTwice(`timeout=${ms}`));

/** Writes two registers, and needs no locks. */
const SET_BOTH = toBytes('set @one @x set @two @y');

export interface ScriptPlan {
  readonly attempt: Attempt;
  readonly dice: Dice;
  /** How many lists there are: two or more. */
  readonly keys: number;
  readonly mine: string;
  /** With hardly enough time. */
  readonly hasty?: true;
}

export function runScript(
  front: ClientEnvironment,
  { attempt, dice, keys, mine, hasty }: ScriptPlan,
  done: () => void,
): void {
  const first = dice.below(keys, 300);
  const isBlind = attempt.kind === 'registers';
  const keyOf = isBlind ? registerKey : listKey;
  const one = keyOf(first);
  const two = keyOf((first + 1 + dice.below(keys - 1, 301)) % keys);
  const [x, y] = [`${mine}.x`, `${mine}.y`];
  attempt.askedToCommit = true;
  const type = isBlind ? 'write' : 'append';
  attempt.did.push({ type, key: one, value: x }, { type, key: two, value: y });
  const values = { one, two, x, y };
  const parameters = Object.entries(values).map(([name, value]) => ({ name: `@${name}`, value }));
  const script = isBlind ? SET_BOTH : dice.one(hasty === true ? HASTY_SCRIPTS : SCRIPTS, 302);
  const transaction = { type: 'RunScript', script, parameters, priority: 'normal' } as const;
  let isOver = false;
  const goOn = (): void => {
    if (isOver) return;
    isOver = true;
    done();
  };
  front.ask(dice.below(1_000_000, 303), { transaction }, (answer, node) => {
    if (!('family' in answer) || answer.family !== 'script') {
      throw new PropertyBroken('answers make sense', `node ${node} answers a script as if it were none`);
    }
    const { code, reason = 'no reason' } = answer;
    if (code === ScriptCode.aborted || code === ScriptCode.admissionRefused) {
      tellEnding(attempt, 'aborted', front.nowUs());
    } else if (code < ScriptCode.errored) {
      tellEnding(attempt, 'committed', front.nowUs());
    } else if (code === ScriptCode.invalidInput) {
      throw new PropertyBroken('answers make sense', `node ${node} answers a script with ${reason}`);
    }
    goOn();
  });
  front.later(8 * front.timeoutUs, goOn);
}
