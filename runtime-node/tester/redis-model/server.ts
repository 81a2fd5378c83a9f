/** The entry file of the model of Redis. It runs as a simulated process, reads requests, and lets blocking commands wait. */

import { createServer } from 'node:net';
import { prepare, type Commands } from './arguments.js';
import { DATA_COMMANDS } from './data-commands.js';
import { context, inDatabase } from './keyspace.js';
import { NULL_ARRAY, parseRequest, Refusal, replyOf, type Blocked, type Reply } from './protocol.js';
import { scriptCommands } from './scripts.js';
import { SERVER_COMMANDS, Session, sessionCommands, sessions } from './sessions.js';

const NOT_QUEUED = ['multi', 'exec', 'discard', 'watch', 'quit'];
const WHILE_LISTENING = /^(p?(un)?subscribe|ping|quit)$/;
const NOT_IN_SCRIPTS =
  /^(multi|exec|discard|(un)?watch|p?(un)?subscribe|eval(sha)?|script|hello|auth|client|quit)$/i;

const IN_SCRIPTS: Commands = { ...DATA_COMMANDS, ...SERVER_COMMANDS };
const SCRIPT_COMMANDS = scriptCommands((words) => {
  if (NOT_IN_SCRIPTS.test(words[0] ?? ''))
    throw new Refusal('ERR This Redis command is not allowed from script');
  return prepare(IN_SCRIPTS, words)();
});

/** The blocked sessions, the longest-waiting one first. */
const waiting = new Map<
  Session,
  { readonly attempt: Blocked['attempt']; readonly end: (reply: Reply) => void }
>();

function wait(session: Session, { timeoutMs, attempt }: Blocked, goOn: () => void): void {
  const timer = timeoutMs > 0 && timeoutMs < 2 ** 31 ? setTimeout(end, timeoutMs + 1, NULL_ARRAY) : undefined;
  function end(reply: Reply): void {
    clearTimeout(timer);
    waiting.delete(session);
    session.send(reply);
    process.nextTick(goOn);
  }
  waiting.set(session, { attempt, end });
}

/** Serves the blocked sessions. Serving one may move an item to a key that another waits for. */
function serveWaiting(): void {
  for (const [{ database }, { attempt, end }] of waiting) {
    const reply = inDatabase(database, () => replyOf(attempt));
    if (reply === undefined) continue;
    end(reply);
    return serveWaiting();
  }
}

function answer(session: Session, commands: Commands, name: string, words: readonly string[]): Reply {
  const queue = NOT_QUEUED.includes(name) ? undefined : session.queue;
  queue?.push(undefined);
  const run = prepare(commands, words);
  if (session.isListening && !WHILE_LISTENING.test(name))
    throw new Refusal(
      `ERR Can't execute '${name}': only (UN)SUBSCRIBE, PING and QUIT are allowed in this context`,
    );
  if (queue === undefined) return run();
  queue[queue.length - 1] = run;
  return { type: 'Status', text: 'QUEUED' };
}

createServer({ noDelay: true }, (socket) => {
  const session = new Session(socket);
  const commands = { ...IN_SCRIPTS, ...SCRIPT_COMMANDS, ...sessionCommands(session) };
  let input = '';

  function execute(name: string, words: readonly string[]): void {
    context.database = session.database;
    context.nowMs = Date.now();
    const reply = replyOf(() => answer(session, commands, name, words));
    session.database = context.database;
    if (typeof reply === 'object' && reply !== null && 'attempt' in reply)
      return wait(session, reply, readRequests);
    session.send(reply);
    if (name === 'quit') socket.end();
    serveWaiting();
  }

  function readRequests(): void {
    const refusal = replyOf(() => {
      for (
        let request;
        socket.writable && !waiting.has(session) && (request = parseRequest(input)) !== undefined;
      ) {
        const { words, end } = request;
        input = input.slice(end);
        if (words[0] !== undefined) execute(words[0].toLowerCase(), words);
      }
      return null;
    });
    if (refusal === null) return;
    session.send(refusal);
    socket.end();
  }

  function leave(): void {
    socket.end();
    sessions.delete(session);
    session.unwatch();
    waiting.get(session)?.end(null);
  }

  sessions.add(session);
  socket.on('error', leave).on('end', leave);
  socket.on('data', (bytes) => {
    input += bytes.toString('latin1');
    readRequests();
  });
}).listen(6379);
