import { spawnSync } from 'node:child_process';
import { afterEach, expect, it, vi } from 'vitest';
import { mustBeAwaited } from '../../../../runtime-node/service/check/awaited.js';

const begin = (): Promise<void> => mustBeAwaited(Promise.resolve());
const nextTask = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Calls `begin` as if the runner were in this test. */
function beginIn(current: object | undefined): Promise<void> {
  vi.stubGlobal('__vitest_worker__', { current });
  const result = begin();
  vi.unstubAllGlobals();
  return result;
}

afterEach(() => void vi.restoreAllMocks());

it('fails a test of Vitest that ends, unless something has waited', async () => {
  const hooks: (() => void)[] = [];
  const result = beginIn({ context: { onTestFinished: (hook: () => void) => void hooks.push(hook) } });
  await nextTask();

  expect(hooks[0]).toThrow('nothing waits for check()');
  await result;
  expect(hooks[0]).not.toThrow();
});

it('finds the hook of the real Vitest', ({ task }) => {
  const hooks = (): number => (task as { onFinished?: unknown[] }).onFinished?.length ?? 0;
  const before = hooks();
  const result = begin();

  expect(hooks()).toBe(before + 1);
  return result;
});

it('warns under other runners, but not of a promise that is awaited or returned', async () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);

  await beginIn(undefined);
  await Promise.resolve().then(() => beginIn(undefined));
  await nextTask();
  expect(write).not.toHaveBeenCalled();

  const late = beginIn(undefined);
  await nextTask();
  await late;
  expect(write.mock.calls).toEqual([[expect.stringMatching(/^warning: nothing waits for check/)]]);
});

it.each([
  ['nothing awaits', 'mustBeAwaited(Promise.resolve()); setTimeout(() => process.exit(0), 1);', 1],
  ['is awaited late', 'const late = mustBeAwaited(Promise.resolve()); setTimeout(() => late.then(), 1);', 0],
])('decides the exit code of another runner by a result that %s', (_, code, status) => {
  const file = new URL('../../../../dist/runtime-node/service/check/awaited.js', import.meta.url);
  const source = `import { mustBeAwaited } from ${JSON.stringify(file)}; ${code}`;

  expect(spawnSync(process.execPath, ['--input-type=module', '-e', source]).status).toBe(status);
});
