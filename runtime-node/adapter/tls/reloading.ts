/**
 * A value that is made from files, and made again when they change. Contents are compared, not times or events of the file system: that also
 * works where a folder is swapped by a symbolic link, as Kubernetes does with Secrets.
 */

import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

export interface Reloading<T> {
  current(): T;
  /** Why the present files are refused; the old value is then still in force. */
  problem(): string | undefined;
  /** @returns a function that unsubscribes. */
  follow(changed: (now: T, before: T) => void): () => void;
  /**
   * Reads the files again. Calls must not overlap.
   *
   * @param isPatient report a problem only if the next check finds it again, because a certificate and its key are not replaced
   * at the same moment.
   */
  check(isPatient: boolean): Promise<void>;
}

/** Throws as `readFileSync` does. */
export type ReadFile = (path: string) => Buffer;

type Contents = ReadonlyMap<string, Buffer | Error>;

/**
 * Makes a value from files, and makes it again when `check` finds that they have changed.
 *
 * @param load makes the value. Other files that it reads are watched as well.
 * @throws what `load` throws the first time.
 */
export function reloading<T>(paths: readonly string[], load: (read: ReadFile) => T): Reloading<T> {
  function loadFrom(known: Contents): readonly [T, Contents] {
    const used = new Map(paths.map((path) => [path, known.get(path) ?? readNow(path)]));
    const made = load((path) => {
      const content = used.get(path) ?? known.get(path) ?? readNow(path);
      used.set(path, content);
      if (content instanceof Error) throw content;
      return content;
    });
    return [made, used];
  }
  const followers = new Set<(now: T, before: T) => void>();
  let [value, loaded] = loadFrom(new Map());
  let suspected: string | undefined;
  let problem: string | undefined;

  return {
    current: () => value,
    problem: () => problem,
    follow(changed) {
      followers.add(changed);
      return () => void followers.delete(changed);
    },
    async check(isPatient) {
      const contents = await Promise.all(
        [...loaded.keys()].map(
          async (path) => [path, await readFile(path).catch((error: Error) => error)] as const,
        ),
      );
      const before = value;
      const isChanged = !contents.every(([path, content]) => isSame(content, loaded.get(path)));
      try {
        if (isChanged) [value, loaded] = loadFrom(new Map(contents));
      } catch (error) {
        const { message } = error as Error;
        if (!isPatient || message === suspected) problem = message;
        suspected = message;
        return;
      }
      problem = suspected = undefined;
      if (isChanged) for (const changed of [...followers]) changed(value, before);
    },
  };
}

function readNow(path: string): Buffer | Error {
  try {
    return readFileSync(path);
  } catch (error) {
    return error as Error;
  }
}

function isSame(a: Buffer | Error, b: Buffer | Error | undefined): boolean {
  return Buffer.isBuffer(a) && Buffer.isBuffer(b) && a.equals(b);
}
