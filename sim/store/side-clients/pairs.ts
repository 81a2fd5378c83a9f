/** Several workers write pairs of keys in two partitions with scripts, so that commits overlap. The keys of a pair are always equal. */

import { PropertyBroken } from '../../world/state.js';
import { toText } from '../text.js';
import { setOperation } from '../transactions/programs.js';
import { nonsense, perform, runScript, type Round, type RoundContext, type SideClient } from './round.js';

const PAIRS = 24;
const BUCKETS = 4;
const SUMMANDS = 3_000;

export const pairs: SideClient = {
  workers: 12,
  requests: 12,
  pauses: 2,
  isInBursts: true,
  *round(context) {
    if (context.below(6) === 0) yield* compute();
    for (let nth = 1; nth <= 3; nth += 1) yield* usePair(context, `${context.name}.${nth}`);
  },
};

/** A script that takes several turns. */
function* compute(): Round {
  const answer = yield* runScript(`let sum = 0 for n in 1..${SUMMANDS} do let sum = sum + n end return sum`);
  const sum = answer && toText(answer.entries[0]?.value ?? null);
  if (sum !== undefined && Number(sum) !== (SUMMANDS * (SUMMANDS + 1)) / 2)
    throw nonsense(`a script has summed up to ${sum}`);
}

function* usePair({ below, reach }: RoundContext, value: string): Round {
  const pair = below(PAIRS);
  const [left, right] = [pair, pair + 1].map((bucket) => `\`pair-${bucket % BUCKETS}/${pair}\``);
  // These writes go on while a commit waits for its other partition.
  if (below(3) === 0)
    return void (yield* perform(setOperation(`pair-${pair % BUCKETS}/plain-${pair}`, value, {})));
  if (below(5) > 0) return void (yield* runScript(`set ${left} "${value}" set ${right} "${value}"`));
  const answer = yield* runScript(`let a = get ${left} let b = get ${right} return [a, b]`);
  if (answer === undefined) return;
  const [a, b] = answer.entries.map((entry) => toText(entry.value ?? null));
  if (a !== b)
    throw new PropertyBroken('scripts are atomic', `a script read ${a} in ${left}, and ${b} in ${right}`);
  reach('a script read a pair');
}
