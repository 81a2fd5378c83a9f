import { expect, it } from 'vitest';
import {
  watchMirrors,
  type MirrorFact,
  type ShownKey,
} from '../../../../sim/store/processes/mirror-checks.js';

const OPENS: MirrorFact = { mirror: 'opens' };
const KEYS = ['b/1', 'b/2', 'b/left', 'b/right'];
const shows = (...keys: ShownKey[]): MirrorFact => ({ mirror: 'shows', keys, changed: KEYS });
const wrote = (mirror: 'adds' | 'added' | 'removed', key: string): MirrorFact => ({ mirror, key });

it.each<[string, ...MirrorFact[]]>([
  ['never goes back', OPENS, shows(['b/1', 1, 'v']), shows(['b/1', 0, 'v'])],
  ['never goes back', OPENS, shows(['b/1', 1, 'v']), shows(), shows(['b/1', 1, 'v'])],
  [
    'shows whole commits',
    OPENS,
    shows(['b/left', 0, 'a'], ['b/right', 0, 'a']),
    shows(['b/left', 1, 'b'], ['b/right', 0, 'a']),
  ],
  ['has every earlier write', wrote('added', 'b/1'), OPENS, shows()],
  ['has every earlier write', wrote('removed', 'b/1'), OPENS, shows(['b/1', 0, 'v'])],
  [
    'has every earlier write',
    OPENS,
    wrote('added', 'b/1'),
    wrote('adds', 'b/2'),
    shows(),
    shows(['b/2', 0, 'v']),
  ],
  ['tells each change', OPENS, shows(['b/3', 0, 'v'])],
])('only the last fact breaks "a mirror %s" (%#)', (property, ...facts) => {
  const check = watchMirrors();

  const problems = facts.map((fact) => check(fact, 'alice')?.split(':')[0]);

  expect(problems).toEqual([...facts.slice(1).map(() => undefined), `a mirror ${property}`]);
});
