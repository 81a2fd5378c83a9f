/** The advisory locks on the files of one host: those of `fcntl` on ranges of bytes, and those of `flock`. The two kinds never conflict. */

import type { Inode } from './inode.js';

export type LockKind = 'shared' | 'exclusive';

export interface Lock {
  /** Who holds the lock: a process's table of open files for `fcntl`, or one descriptor for `flock`. */
  readonly owner: object;
  readonly pid: number;
  /** True for a lock of `flock`. */
  readonly isWhole: boolean;
  /** Undefined in a request to unlock. */
  readonly kind: LockKind | undefined;
  readonly from: number;
  /** The end of the range, exclusive. */
  readonly to: number;
}

export class FileLocks {
  readonly #held = new Map<Inode, readonly Lock[]>();

  conflict(inode: Inode, wanted: Lock): Lock | undefined {
    if (wanted.kind === undefined) return undefined;
    return this.#held
      .get(inode)
      ?.find(
        ({ owner, isWhole, kind, from, to }) =>
          owner !== wanted.owner &&
          isWhole === wanted.isWhole &&
          from < wanted.to &&
          wanted.from < to &&
          [kind, wanted.kind].includes('exclusive'),
      );
  }

  /** Replaces the owner's locks in the range. Returns false if another owner's lock conflicts. */
  set(inode: Inode, wanted: Lock): boolean {
    if (this.conflict(inode, wanted) !== undefined) return false;
    const rest = (this.#held.get(inode) ?? []).flatMap((lock) =>
      lock.owner === wanted.owner
        ? [
            { ...lock, to: Math.min(lock.to, wanted.from) },
            { ...lock, from: Math.max(lock.from, wanted.to) },
          ].filter(({ from, to }) => from < to)
        : [lock],
    );
    this.#keep(inode, wanted.kind === undefined ? rest : [...rest, wanted]);
    return true;
  }

  release(inode: Inode, owners: readonly object[]): void {
    this.#keep(inode, this.#held.get(inode)?.filter(({ owner }) => !owners.includes(owner)) ?? []);
  }

  #keep(inode: Inode, locks: readonly Lock[]): void {
    if (locks.length === 0) this.#held.delete(inode);
    else this.#held.set(inode, locks);
  }
}
