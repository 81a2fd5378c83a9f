/**
 * Runs on the host of `httpClients`, and sends the comparison's commands to Valkey. Without a command, it only checks that a port
 * is open.
 */

import { connect, type Socket } from 'node:net';
import type { Inspected, Inspection } from '../../../../sim/tester/processes/protocol.js';
import { commandText, isError, readResp, type Reply } from '../../../../sim/tester/protocols/resp.js';

export type Commands = Extract<Inspection, { readonly commands: unknown }>;

const sockets = new Map<string, Socket>();

export function inspect(
  { host, port, commands }: Commands,
  done: (answer: Omit<Inspected, 'question'>) => void,
): void {
  const address = `${host}:${port}`;
  const known = sockets.get(address);
  const socket =
    known?.writable === true
      ? known
      : connect(port, host)
          .setEncoding('latin1')
          .on('error', () => undefined);
  const results: Reply[] = [];
  let [input, at] = ['', 0];
  function finish(error?: string): void {
    socket.off('data', hear).off('close', leave);
    done({ results, ...(error !== undefined && { error }) });
  }
  function hear(text: string): void {
    input += text;
    for (let reply; (reply = readResp(input, at)) !== undefined; at = reply.end)
      results.push(isError(reply.value) ? null : reply.value);
    if (results.length >= commands.length) finish();
  }
  const leave = (): void => finish(`${address} closes the connection`);
  socket.on('data', hear).on('close', leave);
  if (commands.length === 0) return void socket.once('connect', () => (finish(), socket.end()));
  sockets.set(address, socket);
  socket.write(commands.map(commandText).join(''), 'latin1');
}
