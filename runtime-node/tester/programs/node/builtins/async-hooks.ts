/** `async_hooks` is Node's own, but a hook sees only the resources of its process, and the ids count from the start of that process. */

import hooks, { AsyncLocalStorage as RealStorage, AsyncResource as RealResource } from 'node:async_hooks';
import v8 from 'node:v8';
import { checkType } from '../arguments.js';
import { current, currentIfAny, type Process } from '../process.js';
import { classified, type Module } from '../refusing.js';

/** Disables each storage when its process ends, because Node keeps every storage in a list until it is disabled. */
export class AsyncLocalStorage<Store> extends RealStorage<Store> {
  constructor(...args: []) {
    super(...args);
    current().usesAsyncContext = true;
    current().cleanups.add(() => this.disable());
  }
}

interface Ids {
  readonly own: number;
  readonly trigger: number;
}

const MAIN: Ids = { own: 1, trigger: 0 };

/** Tracks the async resources of a process, from the first use of `async_hooks` on. */
class Tracker {
  readonly listeners = new Set<hooks.HookCallbacks>();
  readonly top = {};
  readonly ids = new WeakMap<object, Ids>();
  readonly #process: Process;
  #last = MAIN.own;

  constructor(process: Process) {
    this.#process = process;
    process.usesAsyncContext = true;
    const hook = hooks.createHook({
      init: onlyIn(process, (_id, type, _trigger, resource) => this.#made(type, resource)),
      before: onlyIn(process, () => this.tell('before', hooks.executionAsyncResource())),
      after: onlyIn(process, () => this.tell('after', hooks.executionAsyncResource())),
    });
    hook.enable();
    process.cleanups.add(() => hook.disable());
    listenToPromises({ settled: (promise) => this.tell('promiseResolve', promise) });
  }

  present(): Ids {
    return this.ids.get(hooks.executionAsyncResource()) ?? MAIN;
  }

  idsOf(resource: object): Ids {
    const ids = this.ids.get(resource) ?? { own: (this.#last += 1), trigger: this.present().own };
    this.ids.set(resource, ids);
    return ids;
  }

  tell(event: Exclude<keyof hooks.HookCallbacks, 'init'>, resource: object): void {
    const ids = this.ids.get(resource);
    if (ids !== undefined)
      for (const each of this.listeners) this.#process.guarded(() => each[event]?.(ids.own));
  }

  /** Resources of other kinds belong to the simulator. */
  #made(type: string, resource: object): void {
    if (type !== 'PROMISE' && !type.startsWith('HTTP') && !(resource instanceof RealResource)) return;
    const { own, trigger } = this.idsOf(resource);
    for (const each of this.listeners) each.init?.(own, type, trigger, resource);
  }
}

const trackerOf = (process: Process): Tracker => new Tracker(process);
const tracker = (): Tracker => current().local(trackerOf);

/**
 * Wraps a listener on an object that all processes share, so that it runs only in its own process. An error that it throws cannot
 * end the real process.
 */
export function onlyIn<Args extends unknown[]>(
  process: Process,
  listener: (...args: Args) => void,
): (...args: Args) => void {
  return (...args) => void (currentIfAny() === process && process.guarded(() => listener(...args)));
}

const hasHooks = new WeakSet<Process>();

class AsyncResource extends RealResource {
  override asyncId(): number {
    return tracker().idsOf(this).own;
  }

  override triggerAsyncId(): number {
    return tracker().idsOf(this).trigger;
  }

  override emitDestroy(): this {
    if (hasHooks.has(current())) current().post(() => tracker().tell('destroy', this));
    return this;
  }
}

function createHook(callbacks: hooks.HookCallbacks): hooks.AsyncHook {
  // Call the real function only to validate the callbacks.
  hooks.createHook(callbacks);
  hasHooks.add(current());
  const hook: hooks.AsyncHook = {
    enable: () => (tracker().listeners.add(callbacks), hook),
    disable: () => (tracker().listeners.delete(callbacks), hook),
  };
  return hook;
}

export const asyncHooksModule = classified('async_hooks', 'asyncWrapProviders', () => ({
  AsyncLocalStorage,
  AsyncResource,
  createHook,
  executionAsyncId: () => tracker().present().own,
  triggerAsyncId: () => tracker().present().trigger,
  executionAsyncResource: () =>
    tracker().present() === MAIN ? tracker().top : hooks.executionAsyncResource(),
}));

function listenToPromises(callbacks: v8.HookCallbacks): () => void {
  const process = current();
  const own = Object.entries(callbacks).map(
    ([name, listener]) => (
      checkType(name, 'function', listener),
      [name, onlyIn(process, listener as () => void)]
    ),
  );
  const stop = v8.promiseHooks.createHook(Object.fromEntries(own) as v8.HookCallbacks) as () => void;
  process.cleanups.add(stop);
  return () => void (process.cleanups.delete(stop) && stop());
}

export const promiseHooks = (): Module => ({
  createHook: listenToPromises,
  onInit: (init: v8.Init) => listenToPromises({ init }),
  onBefore: (before: v8.Before) => listenToPromises({ before }),
  onAfter: (after: v8.After) => listenToPromises({ after }),
  onSettled: (settled: v8.Settled) => listenToPromises({ settled }),
});
