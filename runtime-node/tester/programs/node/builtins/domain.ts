/** `domain`, on top of `AsyncLocalStorage`. The real module would patch the real process. */

import { EventEmitter } from 'node:events';
import { current, type Process } from '../process.js';
import type { Module } from '../refusing.js';
import { AsyncLocalStorage } from './async-hooks.js';

type Call = (this: unknown, ...args: unknown[]) => unknown;

/** The domains that are entered, with the innermost last. */
function storageOf(process: Process): AsyncLocalStorage<readonly Domain[]> {
  const storage = new AsyncLocalStorage<readonly Domain[]>();
  process.capture = (error) => {
    const entered = stack();
    const place = entered.findLastIndex((each) => each.listenerCount('error') > 0);
    const domain = entered[place];
    if (domain === undefined) return false;
    storage.enterWith(entered.slice(0, place));
    process.guarded(() => report(domain, error, { domainThrown: true }));
    return true;
  };
  Object.defineProperty(process.emitter, 'domain', { get: active, set() {} });
  return storage;
}

const stack = (): readonly Domain[] => current().local(storageOf).getStore() ?? [];
const active = (): Domain | undefined => stack().at(-1);

function report(domain: Domain, error: unknown, details: object): void {
  if (error instanceof Error)
    Object.defineProperty(Object.assign(error, details), 'domain', {
      value: domain,
      configurable: true,
      writable: true,
    });
  domain.emit('error', error);
}

class Domain extends EventEmitter {
  readonly members: object[] = [];

  enter(): void {
    current()
      .local(storageOf)
      .enterWith([...stack().filter((each) => each !== this), this]);
  }

  exit(): void {
    const place = stack().indexOf(this);
    if (place >= 0) current().local(storageOf).enterWith(stack().slice(0, place));
  }

  run(call: Call, ...args: unknown[]): unknown {
    return this.bind(call).apply(this, args);
  }

  /** After a throw the domain stays entered, so that it gets the error. */
  bind(call: Call): Call {
    const inside = (self: unknown, args: unknown[]): unknown => {
      const before = stack();
      this.enter();
      const result = call.apply(self, args);
      current().local(storageOf).enterWith(before);
      return result;
    };
    return function (...args) {
      return inside(this, args);
    };
  }

  intercept(call: Call): Call {
    return (error, ...args) =>
      error instanceof Error
        ? report(this, error, { domainBound: call, domainThrown: false })
        : this.run(call, ...args);
  }

  add(member: { emit?: Call; domain?: Domain | null }): void {
    member.domain?.remove(member);
    member.domain = this;
    this.members.push(member);
    const { emit } = member;
    if (emit === undefined) return;
    member.emit = (...args) => {
      if (member.domain !== this) return emit.apply(member, args);
      if (args[0] !== 'error' || (member as EventEmitter).listenerCount('error') > 0)
        return this.bind(emit).apply(member, args);
      report(this, args[1], { domainEmitter: member, domainThrown: false });
      return false;
    };
  }

  remove(member: { domain?: Domain | null }): void {
    member.domain = null;
    if (this.members.includes(member)) this.members.splice(this.members.indexOf(member), 1);
  }
}

const create = (): Domain => new Domain();

export const domainModule = (): Module => ({
  Domain,
  create,
  createDomain: create,
  get active() {
    return active() ?? null;
  },
});
