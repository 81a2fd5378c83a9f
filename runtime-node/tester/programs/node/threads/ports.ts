/** `MessageChannel` and `BroadcastChannel`. A message is cloned at once, and arrives through the event loop of the thread that has the port. */

import { EventEmitter } from 'node:events';
import { current, type Handle, type Process } from '../process.js';

interface Message {
  readonly data: unknown;
  readonly ports: readonly MessagePort[];
}

const CLOSE = Symbol('close');

/** One end of a message channel. When it is transferred, it gets a new `MessagePort` object. */
class End implements Handle {
  readonly queue: (Message | typeof CLOSE)[] = [];
  peers: () => readonly End[] = () => [];
  /** The thread that holds this end; undefined while the port is in transit inside a message. */
  owner: Process | undefined;
  port: MessagePort | undefined;
  isStarted = false;
  isReferenced = false;
  isClosed = false;

  hasRef(): boolean {
    return this.isReferenced;
  }

  put(message: Message | typeof CLOSE): void {
    if (this.isClosed) return;
    this.queue.push(message);
    this.owner?.post(() => this.deliver());
  }

  wake(): void {
    this.queue.forEach(() => this.owner?.post(() => this.deliver()));
  }

  deliver(): void {
    if (this.owner !== current() || (!this.isStarted && this.queue[0] !== CLOSE)) return;
    const message = this.queue.shift();
    if (message === CLOSE) this.close();
    else if (message !== undefined) {
      portsOfEvent = claim(message).ports;
      try {
        this.port?.emit('message', message.data);
      } finally {
        portsOfEvent = [];
      }
    }
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    if (!(this.port instanceof BroadcastChannel)) for (const peer of this.peers()) peer.put(CLOSE);
    this.release();
  }

  release(): void {
    const { owner, port } = this;
    owner?.handles.delete(this);
    owner?.postClose(() => port?.emit('close'));
    if (port !== undefined) ends.delete(port);
    this.owner = this.port = undefined;
    this.isStarted = this.isReferenced = false;
  }
}

const ends = new WeakMap<object, End>();
let portsOfEvent: Message['ports'] = [];

/**
 * Turns an object into the `MessagePort` of a channel's end. A port has no enumerable property, so its structured clone is an
 * empty object, which this can turn into the transferred port.
 */
function makePort(object: object, end: End, prototype: object = MessagePort.prototype): MessagePort {
  for (const [key, value] of Object.entries(new EventEmitter()))
    Object.defineProperty(object, key, { value, writable: true, enumerable: false });
  const port = Object.setPrototypeOf(object, prototype) as MessagePort;
  ends.set((end.port = port), end);
  return port;
}

/** Clones a value for another thread. */
export function pack(value: unknown, transfer: readonly unknown[] = []): Message {
  const moved = transfer.filter((each) => each instanceof MessagePort);
  if (!moved.every((port) => ends.has(port)))
    throw new DOMException('MessagePort in transfer list is already detached', 'DataCloneError');
  const others = transfer.filter((each) => !(each instanceof MessagePort));
  if (!others.every((each) => each instanceof ArrayBuffer))
    current().refuse(
      'the transfer of something else than a port or an ArrayBuffer',
      'Send its data in messages.',
    );
  const [data, clones] = structuredClone([value, moved] as const, { transfer: others as ArrayBuffer[] });
  const ports = moved.map((port, at) => {
    const end = ends.get(port) as End;
    end.release();
    return makePort(clones[at] as object, end);
  });
  return { data, ports };
}

/** Gives the ports of a message to the running thread. */
export function claim(message: Message): Message {
  for (const port of message.ports) {
    const end = ends.get(port) as End;
    (end.owner = current()).handles.add(end);
    end.wake();
  }
  return message;
}

type Listener = (...args: unknown[]) => void;
type WebListener = ((event: Event) => void) | { handleEvent(event: Event): void };
const handlers = new WeakMap<MessagePort, WebListener | null>();

export class MessagePort extends EventEmitter {
  postMessage(
    value: unknown,
    transfer: readonly unknown[] | { readonly transfer?: unknown[] } | null = [],
  ): void {
    const list = Array.isArray(transfer)
      ? transfer
      : (transfer as { readonly transfer?: unknown[] } | null)?.transfer;
    for (const peer of ends.get(this)?.peers() ?? []) peer.put(pack(value, list));
  }

  start(): void {
    const end = ends.get(this);
    if (end === undefined || end.isStarted) return;
    end.isStarted = true;
    end.wake();
  }

  close(done?: Listener): void {
    if (typeof done === 'function') this.once('close', done);
    ends.get(this)?.close();
  }

  ref(): this {
    Object.assign(ends.get(this) ?? {}, { isReferenced: true });
    return this;
  }

  unref(): this {
    Object.assign(ends.get(this) ?? {}, { isReferenced: false });
    return this;
  }

  hasRef(): boolean {
    return ends.get(this)?.isReferenced === true;
  }

  override on(type: string, listener: Listener): this {
    if (type === 'message' && this.listenerCount(type) === 0) this.ref().start();
    return super.on(type, listener);
  }

  override removeListener(type: string, listener: Listener): this {
    super.removeListener(type, listener);
    if (type === 'message' && this.listenerCount(type) === 0)
      Object.assign(ends.get(this.unref()) ?? {}, { isStarted: false });
    return this;
  }

  override addListener(type: string, listener: Listener): this {
    return this.on(type, listener);
  }

  override off(type: string, listener: Listener): this {
    return this.removeListener(type, listener);
  }

  override removeAllListeners(type?: string): this {
    for (const each of type === undefined ? (this.eventNames() as string[]) : [type])
      for (const listener of this.rawListeners(each)) this.off(each, listener as Listener);
    return this;
  }

  addEventListener(
    type: string,
    listener: WebListener,
    options?: { readonly once?: boolean; readonly signal?: AbortSignal },
  ): void {
    if (this.listeners(type).includes(listener as Listener) || options?.signal?.aborted === true) return;
    const call = (data: unknown): void => {
      if (options?.once === true) this.off(type, call);
      const members = { data: { value: data }, ports: { value: portsOfEvent }, target: { value: this } };
      const event = Object.defineProperties(
        type === 'message' ? new MessageEvent(type) : new Event(type),
        members,
      );
      if (typeof listener === 'function') listener.call(this, event);
      else listener.handleEvent(event);
    };
    options?.signal?.addEventListener('abort', () => this.off(type, call));
    this.on(type, Object.assign(call, { listener }));
  }

  removeEventListener(type: string, listener: WebListener | null): void {
    const call = this.rawListeners(type).find((each) => 'listener' in each && each.listener === listener);
    if (call !== undefined) this.off(type, call as Listener);
  }

  get onmessage(): WebListener | null {
    return handlers.get(this) ?? null;
  }

  set onmessage(listener: WebListener | null) {
    this.removeEventListener('message', this.onmessage);
    handlers.set(this, listener);
    if (typeof listener === 'function') this.addEventListener('message', listener);
  }
}

export class MessageChannel {
  readonly port1: MessagePort;
  readonly port2: MessagePort;

  constructor() {
    const [first, second] = [new End(), new End()];
    first.peers = () => [second];
    second.peers = () => [first];
    this.port1 = makePort({}, first);
    this.port2 = makePort({}, second);
    claim({ data: undefined, ports: [this.port1, this.port2] });
  }
}

const openBroadcasts = (): Map<End, string> => new Map();

export class BroadcastChannel extends MessagePort {
  readonly name: string;

  constructor(name: unknown) {
    super();
    this.name = String(name);
    const end = new End();
    const all = current().mainThread.local(openBroadcasts).set(end, this.name);
    end.peers = () => [...all.keys()].filter((each) => each !== end && all.get(each) === this.name);
    claim({ data: undefined, ports: [makePort(this, end, new.target.prototype).ref()] });
    this.once('close', () => all.delete(end));
  }
}

export function receiveMessageOnPort(port: MessagePort): { readonly message: unknown } | undefined {
  const queue = ends.get(port)?.queue ?? [];
  return queue[0] === undefined || queue[0] === CLOSE
    ? undefined
    : { message: claim(queue.shift() as Message).data };
}
