/** Runs inside the simulated process, before the service. It notes which variables the service reads, and which addresses it uses. */

import { Server, Socket } from 'node:net';
import { note } from '../../facts.js';
import type { Sighting } from './evidence.js';

type Method = (this: Socket & Server, ...args: unknown[]) => unknown;

const told = new Set<string>();

function tell(sighting: Sighting): void {
  if (told.size < told.add(JSON.stringify(sighting)).size) note({ sighting });
}

function before(owner: object, name: string, look: Method): void {
  const methods = owner as Record<string, Method>;
  const original = methods[name] as Method;
  methods[name] = function (...args) {
    look.apply(this, args);
    return original.apply(this, args);
  };
}

process.env = new Proxy(process.env, {
  get(variables, name) {
    const value: unknown = Reflect.get(variables, name);
    if (typeof name === 'string' && /^[A-Z]/.test(name)) tell({ type: 'read', name, isSet: Boolean(value) });
    return value;
  },
  set: (variables, name, value) => Reflect.set(variables, name, value),
});

before(Socket.prototype, 'connect', (...args) => {
  // `net.connect` passes its arguments as one list.
  const [first, second] = args.flat();
  const { host, port, path } = (
    typeof first === 'object' ? { ...first } : { port: first, host: second }
  ) as Record<string, unknown>;
  if (!path && Number(port) > 0)
    tell({
      type: 'connects',
      host: typeof host === 'string' && host !== '' ? host : 'localhost',
      port: Number(port),
    });
});

before(Server.prototype, 'listen', function (first) {
  const asked: unknown = typeof first === 'object' ? Reflect.get({ ...first }, 'port') : first;
  this.once('listening', () => {
    const address = (this as Server).address();
    if (typeof address === 'object' && address !== null)
      tell({ type: 'listens', port: address.port, isChosen: Number(asked) > 0 });
  });
});
