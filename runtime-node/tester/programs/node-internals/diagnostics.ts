/**
 * `diagnostics_channel` is Node's own code, evaluated for each process. Its channels also carry what the real modules publish during the turns
 * of that process.
 */

import diagnostics from 'node:diagnostics_channel';
import { onlyIn } from '../node/builtins/async-hooks.js';
import type { Process } from '../node/process.js';
import type { Module } from '../node/refusing.js';
import { emitWarning } from '../node/warnings.js';
import { evaluate, once, realModule } from './evaluate.js';
import { imitation, memberOf, withReplaced } from './imitation.js';
import { internals } from './internals.js';

type Call = (...args: unknown[]) => unknown;

/** Replaces Node's weak reference, because garbage collection must not affect a run. */
class StrongReference {
  constructor(readonly value: unknown) {}

  get(): unknown {
    return this.value;
  }

  incRef(): void {}
  decRef(): void {}
}

const nothing = (): undefined => undefined;

const BINDINGS: Readonly<Record<string, Module>> = {
  errors: {
    triggerUncaughtException(error: unknown) {
      throw error;
    },
  },
  // Native code publishes nothing to a simulated process, so no channel needs a slot in the native subscriber counts.
  diagnostics_channel: { 'getOrCreateChannelIndex?': nothing, linkNativeChannel: nothing },
};

const binding = once((name) => imitation(name, internals().internalBinding(name), BINDINGS[name] ?? {}));
const require = once((id) =>
  id === 'internal/util'
    ? withReplaced(id, realModule(id), { WeakReference: StrongReference })
    : realModule(id),
);

export function diagnosticsModule(process: Process): unknown {
  const registry = { loaded: new Map(), require, binding, emitWarning };
  const module = evaluate('diagnostics_channel', registry) as typeof diagnostics;
  const connected = new Set<diagnostics.Channel>();
  function connect(channel: diagnostics.Channel): void {
    if (connected.has(channel)) return;
    connected.add(channel);
    const real = diagnostics.channel(channel.name);
    const forward = onlyIn(process, (message: unknown) => channel.publish(message));
    real.subscribe(forward);
    process.cleanups.add(() => real.unsubscribe(forward));
  }
  // These two methods activate a channel, which gives it another prototype.
  for (const key of ['subscribe', 'bindStore']) {
    const activate = memberOf('Channel', module.Channel.prototype, key) as Call;
    Reflect.set(module.Channel.prototype, key, function (this: diagnostics.Channel, ...args: unknown[]) {
      connect(this);
      return activate.apply(this, args);
    });
  }
  return module;
}
