/**
 * The calls of Node-API that keep a value alive, or that would run code of the addon at a garbage collection. A collection comes at another
 * time in each run. So every value lives as long as the process, and no finalizer or cleanup hook runs.
 */

import { native, symbol, valueAt, viewOf, writeInt, writeWords } from '../native.js';
import { each, handler, valueFor, type Answer, type Handlers, type Space } from '../space.js';

export const [INVALID_ARGUMENT, GENERIC_FAILURE] = [1, 9];

/** A table of handles. The addon holds each item by a number that it treats as an address. */
export class Table<Item> {
  readonly #items = new Map<number, Item>();
  #last = 0;

  /** Adds the item, writes its number to the address `out`, and returns the number. */
  add(item: Item, out: number): number {
    this.#items.set((this.#last += 8), item);
    writeWords(out, this.#last);
    return this.#last;
  }

  /** Calls `use` with the item. Returns a status of Node-API. */
  with(key: number, use: (item: Item) => Answer): Answer {
    const item = this.#items.get(key);
    return item === undefined ? INVALID_ARGUMENT : use(item);
  }

  delete(key: number): void {
    this.#items.delete(key);
  }
}

type Settle = (value: unknown) => void;
const references = (): Table<{ readonly value: unknown; count: number }> => new Table();
const promises = (): Table<Readonly<Record<'resolve' | 'reject', Settle>>> => new Table();
const instance = (): { data: number } => ({ data: 0 });

/** The `ArrayBuffer`s over the addon's memory. They are detached when that memory is freed. */
function externalBuffers(space: Space): ArrayBuffer[] {
  const buffers: ArrayBuffer[] = [];
  space.cleanups.push(() =>
    buffers.forEach((buffer) => native('napi_detach_arraybuffer', space.guest.env(), buffer)),
  );
  return buffers;
}

export function externalBuffer(space: Space, address: number, size: number): ArrayBuffer {
  const buffer = size === 0 ? new ArrayBuffer(0) : viewOf(address, size);
  space.local(externalBuffers).push(buffer);
  return buffer;
}

const counting = (change: number): Handlers[string] =>
  handler('_ww', (space, key, out) =>
    space
      .local(references)
      .with(key, (reference) =>
        reference.count + change < 0 ? GENERIC_FAILURE : writeInt(out, (reference.count += change)),
      ),
  );

const settling = (how: 'resolve' | 'reject'): Handlers[string] =>
  handler('_ww', (space, key, value) =>
    space.local(promises).with(key, (promise) => {
      space.local(promises).delete(key);
      promise[how](valueAt(value));
    }),
  );

export const LIFETIME_CALLS: Handlers = {
  napi_create_reference: handler('_wiw', (space, value, count, out) =>
    value === 0 ? INVALID_ARGUMENT : void space.local(references).add({ value: valueAt(value), count }, out),
  ),
  napi_get_reference_value: handler('_ww', (space, key, out) =>
    space.local(references).with(key, ({ value }) => valueFor(out, value)),
  ),
  napi_delete_reference: handler('_w', (space, key) => space.local(references).delete(key)),
  napi_reference_ref: counting(1),
  napi_reference_unref: counting(-1),
  napi_add_finalizer: handler('_w___w', (space, value, out) =>
    out === 0 ? 0 : void space.local(references).add({ value: valueAt(value), count: 0 }, out),
  ),
  napi_create_promise: handler('_ww', (space, key, out) =>
    valueFor(out, new Promise((resolve, reject) => void space.local(promises).add({ resolve, reject }, key))),
  ),
  napi_resolve_deferred: settling('resolve'),
  napi_reject_deferred: settling('reject'),
  napi_set_instance_data: handler('_w', (space, data) => void (space.local(instance).data = data)),
  napi_get_instance_data: handler('_w', (space, out) => writeWords(out, space.local(instance).data)),
  napi_create_external: () => ({
    type: 'Forward',
    to: symbol('napi_create_external'),
    changes: new Map([[2, 0]]),
  }),
  napi_create_external_arraybuffer: handler('_ww__w', (space, address, size, out) =>
    valueFor(out, externalBuffer(space, address, size)),
  ),
  napi_create_external_buffer: handler('_ww__w', (space, size, address, out) =>
    valueFor(out, Buffer.from(externalBuffer(space, address, size))),
  ),
  napi_adjust_external_memory: handler('__w', (_, out) => writeWords(out, 0)),
  napi_add_async_cleanup_hook: handler('___w', (_, out) => writeWords(out, 1)),
  ...each('napi_add_env_cleanup_hook napi_remove_env_cleanup_hook napi_remove_async_cleanup_hook', () => 0),
};
