/**
 * Vitest and Jest give a test 5 seconds, which is too short for a sweep. A running test cannot change its timeout, so the import of
 * `wavetank/test` does what `vi.setConfig` and `jest.setTimeout` do. It cannot import those, because neither runner need be installed.
 */

const RUNNER_DEFAULT_MS = 5_000;
const RAISED_MS = 30 * 60_000;
/** The longest delay that a timer supports. */
const UNLIMITED_MS = 2 ** 31 - 1;

interface Settings {
  testTimeout?: unknown;
}

/** Raises the runner's default timeout. Any other timeout stays, whether a test, a file or the configuration has set it. */
export function raiseDefaultTimeout(): void {
  const vitest = Reflect.get(globalThis, '__vitest_worker__') as { readonly config?: Settings } | undefined;
  const jest = Object.getOwnPropertySymbols(globalThis)
    .filter(({ description }) => description === 'JEST_STATE_SYMBOL')
    .map((key) => Reflect.get(globalThis, key) as Settings | undefined);
  for (const settings of [vitest?.config, ...jest]) {
    if (settings?.testTimeout === RUNNER_DEFAULT_MS)
      settings.testTimeout = (process.env['WAVETANK_SEEDS'] ?? '') === '' ? RAISED_MS : UNLIMITED_MS;
  }
}
