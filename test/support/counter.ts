import { expect } from 'vitest';

/** Counts from 1, and starts again in each test file. Files share the helpers' modules, so a plain variable would depend on their order. */
export function counterOfFile(): () => number {
  let file: string | undefined;
  let count = 0;
  return () => {
    const { testPath } = expect.getState();
    count = testPath === file ? count + 1 : 1;
    file = testPath;
    return count;
  };
}
