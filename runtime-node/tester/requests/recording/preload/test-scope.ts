/**
 * Finds the clock, the environment variables and the test file that the code under test sees. A test runner's sandbox has its own
 * copy of each.
 */

import vm from 'node:vm';

export interface Scope {
  readonly globals: object;
  readonly file: string;
  readonly nowMs: number;
  readonly variables: Readonly<Record<string, string | undefined>>;
}

interface Globals {
  readonly Date?: DateConstructor;
  readonly process?: NodeJS.Process;
}

interface Expect {
  readonly getState?: () => { readonly testPath?: string };
}

/** The global symbol under which Vitest keeps its `expect`, even if `expect` itself is not global. */
const EXPECT = Symbol.for('expect-global');
const MAX_SANDBOXES = 16;

export function watchSandboxes(onSandbox: (context: vm.Context) => void): () => Scope {
  let sandboxes: WeakRef<Globals>[] = [];
  const { createContext } = vm;
  vm.createContext = (...args) => {
    const context = createContext(...args);
    onSandbox(context);
    sandboxes = [
      new WeakRef(context),
      ...sandboxes.filter((each, place) => place < MAX_SANDBOXES || testOf(each.deref()) !== undefined),
    ].slice(0, 2 * MAX_SANDBOXES);
    return context;
  };
  return () => {
    const globals: Globals =
      sandboxes.map((each) => each.deref()).find((each) => testOf(each) !== undefined) ?? globalThis;
    return {
      globals,
      file: testOf(globals) ?? process.argv[1] ?? '',
      nowMs: (globals.Date ?? Date).now(),
      variables: (globals.process ?? process).env,
    };
  };
}

function testOf(globals: Globals | undefined): string | undefined {
  if (globals === undefined) return undefined;
  const jest = Reflect.get(globals, Symbol.for('$$jest-matchers-object')) as
    { state?: { testPath?: string } } | undefined;
  return jest?.state?.testPath ?? (Reflect.get(globals, EXPECT) as Expect | undefined)?.getState?.().testPath;
}
