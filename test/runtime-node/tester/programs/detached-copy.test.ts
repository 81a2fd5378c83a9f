import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { MAX_COPIES, withDetachedCopy } from '../../../../runtime-node/tester/programs/detached-copy.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

it('a copy computes the same, and changes no variable of the original', () => {
  let count = 1;
  const lists = new Map([['a', [1]]]);
  const helper = {
    seen: new Set([/a/]),
    get size() {
      return this.seen.add(/b/).size;
    },
  };
  const next = (): string => JSON.stringify([(count += 1), lists.get('a')?.push(0), helper.size]);

  const isRight = withDetachedCopy(
    next,
    (copy, isExact) => copy() + copy() === '[2,2,2][3,3,3]' && isExact(),
  );

  expect(isRight).toBe(true);
  expect(next()).toBe('[2,2,2]');
});

it('a copy reaches no file, global or bound function, and says that it is not exact', async () => {
  const file = join(await temporaryFolder(), 'seen');
  const seen: number[] = [];
  const push = seen.push.bind(seen);

  for (const call of [
    () => writeFileSync(file, ''),
    () => push(1),
    () => Reflect.get(globalThis, 'Object') as never,
  ])
    expect(withDetachedCopy(call, (copy, isExact) => (copy(), isExact()))).toBe(false);

  expect([existsSync(file), seen]).toEqual([false, []]);
});

it('a copy of too many objects, or too deep ones, is not exact', () => {
  type Link = { readonly next?: Link };
  const wide: Link[] = Array.from({ length: MAX_COPIES }, () => ({}));
  const deep = wide.reduce((next) => ({ next }));
  const walk = (first: Link): unknown => wide.reduce<Link | undefined>((link) => link?.next, first);

  expect(withDetachedCopy(wide, (copy, isExact) => (copy.map(({ next }) => next), isExact()))).toBe(false);
  expect(withDetachedCopy(deep, (copy, isExact) => (walk(copy), isExact()))).toBe(false);
});

it('a copy whose functions pass a value through a variable is not exact', () => {
  let last = 0;
  const keep = (): number => (last = 1);

  expect(
    withDetachedCopy(
      () => keep() + last,
      (copy, isExact) => copy() > 0 && isExact(),
    ),
  ).toBe(false);
});

it('a loop that waits for a stand-in ends', () => {
  const wait = (): boolean => {
    while (existsSync(''));
    return true;
  };

  expect(() => withDetachedCopy(wait, (copy) => copy())).toThrow('a stand-in was used more than');
});
