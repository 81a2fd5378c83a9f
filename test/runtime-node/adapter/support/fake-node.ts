/** HTTP servers with scripted answers, to test how a client handles nodes that fail in every way. */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTcpServer, type AddressInfo } from 'node:net';

import { onTestFinished } from 'vitest';

export interface SeenRequest {
  readonly path: string;
  readonly body: Readonly<Record<string, unknown>>;
}

/** An object is JSON with status 200 or its `httpStatus`, and a number a status with a message. The other two close the connection, or never answer. */
export type FakeAnswer = object | number | 'hang up' | 'silence';

export interface FakeNode {
  readonly endpoint: string;
  readonly asked: SeenRequest[];
  /** Sent with each answer. */
  readonly headers: Record<string, string>;
}

/** A node that answers each request as the list says, and repeats the last; or as a function of the request says. */
export async function fakeNode(...answers: Answers): Promise<FakeNode> {
  return fakeNodeAt('http://127.0.0.1:0', ...answers);
}

type Answers = readonly (FakeAnswer | ((asked: SeenRequest) => FakeAnswer))[];

/** Like `fakeNode`, at a given address. */
export async function fakeNodeAt(place: string, ...answers: Answers): Promise<FakeNode> {
  const asked: SeenRequest[] = [];
  const headers: Record<string, string> = {};
  const server = createServer((request, response) => {
    for (const [name, value] of Object.entries(headers)) response.setHeader(name, value);
    void readText(request).then((text) => {
      const question = {
        path: request.url ?? '',
        body: JSON.parse(text === '' ? '{}' : text) as SeenRequest['body'],
      };
      asked.push(question);
      const answer = answers[Math.min(asked.length, answers.length) - 1] ?? 500;
      answerWith(response, typeof answer === 'function' ? answer(question) : answer);
    });
  });
  await new Promise<void>((resolve) => server.listen(Number(new URL(place).port), '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return { endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, asked, headers };
}

async function readText(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString();
}

function answerWith(response: ServerResponse, answer: FakeAnswer): void {
  if (answer === 'silence') return;
  if (answer === 'hang up') response.destroy();
  else if (typeof answer === 'number') response.writeHead(answer).end('{"message":"so be it"}');
  else
    response.writeHead('httpStatus' in answer ? Number(answer.httpStatus) : 200).end(JSON.stringify(answer));
}

/** An endpoint on which nothing listens. */
export async function deadEndpoint(): Promise<string> {
  const server = createTcpServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return `http://127.0.0.1:${port}`;
}
