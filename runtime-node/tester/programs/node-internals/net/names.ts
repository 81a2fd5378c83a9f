/**
 * Name lookups. The name server knows the address of each host and no other records. A host knows `localhost` and its own name
 * without the server, so no fault affects those.
 */

import { V4MAPPED } from 'node:dns';
import { isIP } from 'node:net';
import { addressOf, isLoopback } from '../../kernel/addresses.js';
import { current } from '../../node/process.js';
import { status, type Request } from './handle.js';

type Outcome = 'answered' | 'failed' | 'timed out';
type Server = [address: string, port: number];

interface ChannelState {
  servers: Server[];
  /** The open queries, each with the function that ends its stall. */
  readonly open: Map<Request, (() => void) | undefined>;
}

/** The resolver of glibc asks twice, and waits 5 seconds each time. */
const TRY_MS = 5_000;
const LOOKUP_MS = 2 * TRY_MS;
const TTL_SECONDS = 30;
const NAME_SERVER: Server = ['10.0.0.254', 53];
const SERVICES: Readonly<Record<number, string>> = {
  21: 'ftp',
  22: 'ssh',
  25: 'smtp',
  53: 'domain',
  80: 'http',
  443: 'https',
};

function addressFor(given: string): string | undefined {
  const name = given.toLowerCase().replace(/\.$/, '');
  const place = current().kernel.network.names.indexOf(name);
  if (name === 'localhost') return '127.0.0.1';
  return place < 0 ? undefined : addressOf(place + 1);
}

function nameFor(address: string): string | undefined {
  const { network } = current().kernel;
  return isLoopback(address) ? 'localhost' : network.names[(network.hostAt(address) ?? 0) - 1];
}

/** Calls back when the lookup of this address ends. Returns a function that ends a stall. */
function ask(
  address: string | undefined,
  limitMs: number,
  done: (outcome: Outcome) => void,
): (() => void) | undefined {
  const process = current();
  const { network, now } = process.kernel;
  const { faults } = network;
  if (network.hostAt(address ?? '') === network.node) return void process.soon(() => done('answered'));
  function answer(): Outcome {
    if (!faults.doLookups('fail')) return 'answered';
    faults.faultEffects.push('FailLookups');
    return 'failed';
  }
  // A host learns of injected faults only after its first step. So a lookup at the start is delayed by a millisecond, to let them
  // apply.
  const isAtStart = now.monotonic === process.startedAt;
  if (!isAtStart && !faults.doLookups('stall')) return void process.soon(() => done(answer()));
  const isCounted = faults.doLookups('stall');
  if (isCounted) faults.faultEffects.push('FailLookups');
  const finish = process.bind(() => done(faults.doLookups('stall') ? 'timed out' : answer()));
  const endMs = now.monotonic + limitMs;
  function resume(): void {
    process.timers.clear(limit);
    if (faults.stalled.delete(resume)) process.post(finish);
  }
  function fire(): void {
    if (faults.doLookups('stall') && process.kernel.now.monotonic < endMs) {
      if (!isCounted) faults.faultEffects.push('FailLookups');
      process.timers.set(limit, endMs);
    } else resume();
  }
  const limit = { at: undefined, hasRef: () => true, fire };
  process.timers.set(limit, isAtStart ? now.monotonic + 1 : endMs);
  faults.stalled.add(resume);
  return resume;
}

export function getaddrinfo(request: Request, name: string, family: number, hints: number): number {
  const address = addressFor(name);
  ask(address, LOOKUP_MS, (outcome) => {
    if (outcome !== 'answered') request.oncomplete(status('EAI_AGAIN'), null);
    else if (address !== undefined && family !== 6) request.oncomplete(0, [address]);
    else if (address !== undefined && isLoopback(address)) request.oncomplete(0, ['::1']);
    else if (address !== undefined && (hints & V4MAPPED) > 0) request.oncomplete(0, [`::ffff:${address}`]);
    else request.oncomplete(status('EAI_NONAME'), null);
  });
  return 0;
}

export function getnameinfo(request: Request, address: string, port: number): number {
  const name = nameFor(address);
  ask(address, LOOKUP_MS, (outcome) => {
    if (outcome === 'answered' && name !== undefined)
      request.oncomplete(0, name, SERVICES[port] ?? String(port));
    else request.oncomplete(status(outcome === 'answered' ? 'EAI_NONAME' : 'EAI_AGAIN'), null, null);
  });
  return 0;
}

/** The handle of a `dns.Resolver`. All processes share the default resolver, so the handle keeps a separate state for each process. */
export class NameChannel {
  readonly #state = new WeakMap<object, ChannelState>();
  readonly #limitMs: number;

  constructor(timeoutMs: number, tries: number) {
    this.#limitMs = (timeoutMs < 0 ? TRY_MS : timeoutMs) * tries;
  }

  static {
    for (const type of 'Aaaa Caa Cname Mx Naptr Ns Ptr Soa Srv Tlsa Txt'.split(' '))
      Reflect.set(
        this.prototype,
        `query${type}`,
        function (this: NameChannel, request: Request, name: string) {
          return this.#query(request, addressFor(name), () => ['ENODATA']);
        },
      );
  }

  queryA(request: Request, name: string): number {
    return this.#query(request, addressFor(name), (address) => [0, [address], [TTL_SECONDS]]);
  }

  queryAny(request: Request, name: string): number {
    return this.#query(request, addressFor(name), (address) => [
      0,
      [{ address, ttl: TTL_SECONDS, type: 'A' }],
    ]);
  }

  getHostByAddr(request: Request, address: string): number {
    return isIP(address) === 0
      ? status('EINVAL')
      : this.#query(request, nameFor(address), (name) => [0, [name]]);
  }

  getServers(): Server[] {
    return this.#own().servers.map((server) => [...server]);
  }

  setServers(servers: readonly [family: number, ...Server][]): number {
    this.#own().servers = servers.map(([, ...server]) => server);
    return 0;
  }

  setLocalAddress(): void {}

  cancel(): void {
    const { open } = this.#own();
    for (const resume of open.values()) resume?.();
    open.clear();
  }

  #own(): ChannelState {
    const state = this.#state.get(current()) ?? { servers: [NAME_SERVER], open: new Map() };
    this.#state.set(current(), state);
    return state;
  }

  #query(request: Request, found: string | undefined, answer: (found: string) => unknown[]): number {
    const { servers, open } = this.#own();
    if (servers.some(([address]) => current().kernel.network.hostAt(address) !== undefined))
      current().refuse(
        'dns.setServers with a simulated host',
        'Keep the default name server, which knows all hosts.',
      );
    const resume = ask(undefined, this.#limitMs, (outcome) => {
      if (!open.delete(request)) request.oncomplete('ECANCELLED');
      else if (outcome !== 'answered') request.oncomplete(outcome === 'failed' ? 'ESERVFAIL' : 'ETIMEOUT');
      else request.oncomplete(...(found === undefined ? ['ENOTFOUND'] : answer(found)));
    });
    open.set(request, resume);
    return 0;
  }
}
