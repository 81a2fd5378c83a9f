/** Sets keys of a shared model, and gossips with the hosts of its arguments. */

import { connect, createServer, type Socket } from 'node:net';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import Model from 'scuttlebutt/model.js';
import { note } from '../../../../runtime-node/facts/index.js';

const model = new Model();
const tell = (): void => note({ view: Object.entries(model.toJSON()).map(String).sort().join(' ') });

function gossip(socket: Socket): Socket {
  const stream = model.createStream();
  socket.on('error', () => undefined).on('close', () => stream.destroy());
  return socket.pipe(stream).pipe(socket);
}

function dial(host: string): void {
  gossip(connect(7000, host)).on('close', () => setTimeout(dial, 500, host));
}

createServer(gossip).listen(7000);
process.argv.slice(2).forEach(dial);
model.on('change', tell);
// All hosts write each key, by a timer that fires at about the same time on all of them.
for (let i = 0; i < 20; i += 1) {
  await sleep(500 + Math.random() * 20);
  model.set(`key${i}`, hostname());
}
note({ type: 'done' });
