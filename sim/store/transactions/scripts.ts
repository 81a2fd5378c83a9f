/** Transactions as scripts. The node that gets the request runs the script, and a client that gets no answer cannot retry it. */

import { ScriptCode } from '../../../core/script/effects.js';
import { PropertyBroken } from '../../world/state.js';
import { elementsOf } from '../client-history/history.js';
import { toBytes, toText } from '../text.js';
import type { ClientEnvironment } from './asking.js';
import { reportEnding, type Attempt } from './attempt.js';
import { listKey, registerKey, type Dice } from './programs.js';
import { isUnknownOutcome } from '../../../core/operations/unknown-outcome.js';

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

/** Scripts with short timeouts. Most find one of their two lists locked, and many time out before they commit. */
const HASTY_SCRIPTS = [5, 20, 60, 500].map((ms) => appendTwice(`timeout=${ms}`));

/** Writes two registers, and needs no locks. */
const SET_BOTH = toBytes('set @one @x set @two @y');

const append = (list: string, element: string): string =>
  `let l = get ${list} if l == null then set ${list} ${element} else set ${list} concat(concat(l, " "), ${element}) end`;

const read = (name: string): string =>
  `let ${name} = get @${name} if ${name} == null then let ${name} = "" end`;

/**
 * Scripts that return lists which they do not write. `reads` and `appends` name the script's parameters that hold the keys of the
 * lists.
 */
const READING_SCRIPTS = [
  { reads: ['one', 'two'], appends: [] },
  { reads: ['one'], appends: ['two'] },
  { reads: ['one'], appends: ['two', 'three'] },
].map(({ reads, appends }) => {
  const statements = [...reads.map(read), ...appends.map((name) => append(`@${name}`, `@to_${name}`))];
  return { reads, appends, script: toBytes(`${statements.join('\n')}\nreturn [${reads.join(', ')}]`) };
});

export interface ScriptPlan {
  readonly attempt: Attempt;
  readonly dice: Dice;
  /** How many lists there are: two or more. */
  readonly keys: number;
  readonly mine: string;
  /** Use the scripts with very short timeouts. */
  readonly hasty?: true;
  /** Whether the script also reads lists that it does not write. */
  readonly reads?: boolean;
}

interface Chosen {
  readonly script: Uint8Array;
  readonly values: Readonly<Record<string, string>>;
  /** The keys of the lists that the script returns. */
  readonly returned: readonly string[];
}

function writingScript({ attempt, dice, keys, mine, hasty }: ScriptPlan): Chosen {
  const first = dice.below(keys, 300);
  const isBlind = attempt.kind === 'registers';
  const keyOf = isBlind ? registerKey : listKey;
  const one = keyOf(first);
  const two = keyOf((first + 1 + dice.below(keys - 1, 301)) % keys);
  const [x, y] = [`${mine}.x`, `${mine}.y`];
  const type = isBlind ? 'write' : 'append';
  attempt.did.push({ type, key: one, value: x }, { type, key: two, value: y });
  const script = isBlind ? SET_BOTH : dice.one(hasty === true ? HASTY_SCRIPTS : SCRIPTS, 302);
  return { script, values: { one, two, x, y }, returned: [] };
}

function readingScript({ attempt, dice, keys, mine }: ScriptPlan): Chosen {
  const { script, reads, appends } = dice.one(READING_SCRIPTS.slice(0, keys), 302);
  const first = dice.below(keys, 300);
  const names = [...reads, ...appends];
  const keyOf = (name: string): string => listKey((first + names.indexOf(name)) % keys);
  const values = Object.fromEntries(names.map((name) => [name, keyOf(name)]));
  for (const name of appends) {
    const value = `${mine}.${name}`;
    values[`to_${name}`] = value;
    attempt.did.push({ type: 'append', key: keyOf(name), value });
  }
  return { script, values, returned: reads.map(keyOf) };
}

export function runScript(front: ClientEnvironment, plan: ScriptPlan, done: () => void): void {
  const { attempt, dice } = plan;
  const { script, values, returned } = plan.reads === true ? readingScript(plan) : writingScript(plan);
  attempt.askedToCommit = true;
  const parameters = Object.entries(values).map(([name, value]) => ({ name: `@${name}`, value }));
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
    if (code < ScriptCode.errored) {
      returned.forEach((key, place) => {
        const values = elementsOf(toText(answer.entries[place]?.value ?? null));
        attempt.did.push({ type: 'list', key, values });
      });
      reportEnding(attempt, 'committed', front.nowUs());
    } else if (code === ScriptCode.invalidInput) {
      throw new PropertyBroken('answers make sense', `node ${node} answers a script with ${reason}`);
    } else if (!isUnknownOutcome(answer)) {
      reportEnding(attempt, 'aborted', front.nowUs());
    }
    goOn();
  });
  front.later(8 * front.timeoutUs, goOn);
}
