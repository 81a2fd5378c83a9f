/** A member with a log in memory. Each packet is an HTTP request. With COMMANDS set, the leader proposes commands. */

import { createServer } from 'node:http';
import { hostname } from 'node:os';
import { json } from 'node:stream/consumers';
import Raft from 'liferaft';
import Log from 'liferaft/log.js';
import memdown from 'memdown';
import { note } from '../../../../runtime-node/facts/index.js';

class Member extends Raft {
  write(packet: unknown, done: (error: unknown, answer?: unknown) => void): void {
    const request = { method: 'POST', body: JSON.stringify(packet), signal: AbortSignal.timeout(1_000) };
    fetch(`http://${this.address}/`, request)
      .then((answer) => answer.json())
      .then((answer) => done(undefined, answer), done);
  }
}

const options = { 'election min': 600, 'election max': 1_200, heartbeat: 250, Log, adapter: memdown };
const raft = new Member(hostname(), options);
for (const host of process.argv.slice(2)) raft.join(host);
raft.on('leader', () => note({ type: 'leads', term: raft.term }));
raft.on('commit', (command: string) => note({ type: 'commits', command }));

createServer((request, response) => {
  const answer = async (packet: unknown): Promise<void> => {
    const text = JSON.stringify((await packet) ?? null);
    if (!response.writableEnded) response.end(text);
  };
  // Most packets get no answer.
  setTimeout(() => void answer(null), 50);
  json(request).then(
    (packet) => raft.emit('data', packet, answer),
    () => undefined,
  );
}).listen(80);

let count = 0;
if (process.env['COMMANDS'] !== undefined)
  setInterval(() => raft.state === Raft.LEADER && void raft.command(`${raft.address}${(count += 1)}`), 700);
