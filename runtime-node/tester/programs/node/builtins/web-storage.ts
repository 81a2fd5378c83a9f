/** `sessionStorage`, which Node has from version 25 on. It lives in the memory of its process. Without a flag, Node has no `localStorage`. */

import { coded } from '../arguments.js';

/** A Web Storage. As in Node, its items are its own properties. */
export class Storage {
  constructor() {
    throw coded(TypeError, 'ERR_ILLEGAL_CONSTRUCTOR', 'Illegal constructor');
  }

  get length(): number {
    return Object.keys(this).length;
  }

  key(place: number): string | null {
    return Object.keys(this)[place] ?? null;
  }

  getItem(key: unknown): unknown {
    return Object.getOwnPropertyDescriptor(this, String(key))?.value ?? null;
  }

  setItem(key: unknown, value: unknown): void {
    Object.defineProperty(this, String(key), { value: String(value), enumerable: true, configurable: true });
  }

  removeItem(key: unknown): void {
    Reflect.deleteProperty(this, String(key));
  }

  clear(): void {
    for (const key of Object.keys(this)) Reflect.deleteProperty(this, key);
  }
}

export function createStorage(): Storage {
  return new Proxy(Object.create(Storage.prototype) as Storage, {
    set: (storage, key, value) => (Storage.prototype.setItem.call(storage, key, value), true),
  });
}
