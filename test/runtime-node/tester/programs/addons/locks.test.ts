import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Inode, REGULAR } from '../../../../../runtime-node/tester/programs/kernel/files/inode.js';
import { FileLocks, type LockKind } from '../../../../../runtime-node/tester/programs/kernel/files/locks.js';

const file = new Inode('1', { mode: REGULAR }, 0);
const owners = [{}, {}, {}];

it('locks on ranges act as a lock on each of their bytes', () => {
  const kind = fc.constantFrom('shared', 'exclusive', undefined, 'close');
  const request = fc.record({
    pid: fc.nat(2),
    kind,
    from: fc.nat(7),
    length: fc.integer({ min: 1, max: 8 }),
  });

  fc.assert(
    fc.property(fc.array(request, { minLength: 20, maxLength: 60 }), (requests) => {
      const locks = new FileLocks();
      const bytes = owners.map(() => new Array<LockKind | undefined>(16).fill(undefined));
      for (const { pid, kind, from, length } of requests) {
        const owner = owners[pid] ?? {};
        if (kind === 'close') {
          locks.release(file, [owner]);
          bytes[pid]?.fill(undefined);
          continue;
        }
        const held = bytes.flatMap((each, other) => (other === pid ? [] : each.slice(from, from + length)));
        const isFree =
          kind === undefined ||
          held.every((each) => each === undefined || (each === 'shared' && kind === 'shared'));
        expect(locks.set(file, { owner, pid, kind, from, to: from + length, isWhole: false })).toBe(isFree);
        if (isFree) bytes[pid]?.fill(kind, from, from + length);
      }
    }),
  );
});

it('a lock of flock conflicts only with others of its kind', () => {
  const locks = new FileLocks();
  const take = (isWhole: boolean): boolean =>
    locks.set(file, { owner: {}, pid: 1, kind: 'exclusive', from: 0, to: Infinity, isWhole });

  expect([take(true), take(false), take(true)]).toEqual([true, true, false]);
});
