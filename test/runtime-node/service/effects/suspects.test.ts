import { expect, it } from 'vitest';
import { APART_MS, createSuspects, MAX_SUSPECTS } from '../../../../runtime-node/service/effects/suspects.js';

const call = (key: number | string, effect = 'mail') => ({ effect, key: `${key}` });
type Call = ReturnType<typeof call>;
const calls = (count: number) => Array.from({ length: count }, (_, i) => call(i));

it('a known culprit, the calls that ran with it, new calls of its effect and other effects get different processes', () => {
  let now = 0;
  const suspects = createSuspects(() => now);

  suspects.crashed('shared', [call('bad'), call('good', 'pay')], call('bad'));

  const slots = [call('bad'), call('good', 'pay'), call('new'), call('other', 'pay')].map(
    (each) => suspects.placeOf(each).slot,
  );
  expect(slots).toEqual(['culprits', 'suspects 2', 'effects 1', 'shared']);
  now = APART_MS;
  suspects.forget('bad');
  expect([call('bad'), call('new')].map((each) => suspects.placeOf(each).slot)).toEqual(['shared', 'shared']);
});

it.each([1, 10, 500])(
  '%i unknown culprits among 1,024 calls crash no other call more than four times',
  (count) => {
    const suspects = createSuspects();
    const isBad = ({ key }: Call): boolean => Number(key) % 2 === 0 && Number(key) < 2 * count;
    const crashes = new Map<Call, number>();
    let open = calls(1_024);

    while (open[0] !== undefined) {
      const { slot } = suspects.placeOf(open[0]);
      const together: Call[] = [];
      let atOnce = Infinity;
      for (const each of open.filter((other) => suspects.placeOf(other).slot === slot)) {
        if (together.length >= (atOnce = Math.min(atOnce, suspects.placeOf(each).atOnce))) break;
        together.push(each);
      }
      open = open.filter((each) => !together.includes(each));
      if (!together.some(isBad)) continue;
      suspects.crashed(slot, together, {});
      for (const each of together.filter((other) => !isBad(other)))
        crashes.set(each, (crashes.get(each) ?? 0) + 1);
      expect(Math.max(0, ...crashes.values())).toBeLessThanOrEqual(4);
      open.push(...together.filter((each) => suspects.placeOf(each).slot !== 'culprits'));
    }

    expect(calls(1_024).filter((each) => suspects.placeOf(each).slot === 'culprits').length).toBe(count);
  },
);

it('effects that ran at a crash of unknown cause are parted', () => {
  const suspects = createSuspects();
  const effects = ['a', 'b', 'c'];

  suspects.crashed(
    'shared',
    effects.map((effect) => call(effect, effect)),
    {},
  );

  expect(new Set([...effects, 'd'].map((effect) => suspects.placeOf(call('new', effect)).slot)).size).toBe(4);
});

it('code that crashes after its attempt has ended makes no other call a culprit', () => {
  const suspects = createSuspects();

  suspects.crashed('shared', [call('good', 'pay')], { effect: 'mail' });

  expect([call('good', 'pay'), call('new')].map((each) => suspects.placeOf(each).slot)).toEqual([
    'suspects 1',
    'effects 1',
  ]);
});

it('the oldest suspects are forgotten', () => {
  const suspects = createSuspects();

  suspects.crashed('suspects 1', calls(MAX_SUSPECTS + 1), {});

  expect([call(0), call(1)].map((each) => suspects.placeOf(each).slot)).toEqual(['shared', 'suspects 2']);
});
