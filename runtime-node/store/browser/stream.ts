/** One connection of `POST /v1/entity-events`, from its request to its end. */

import { readValue } from '../../../core/data/tagged-json.js';
import { KEEP_ALIVE_MS, type StreamItem, type StreamRequest } from '../protocol/subscription-stream.js';
import { ATTEMPT_MS, codeOf, isFinal, messageIn, pathOf, refusal, type Nodes } from './requests.js';

export interface StreamListener {
  /** @param length the length of the item's text. */
  item(item: StreamItem, length: number): void;
  /** Called when the node has sent anything, even just a keep-alive. */
  heard(): void;
}

/** An error is a refusal of the whole stream. */
export type StreamEnd = 'closed' | 'broken' | Error;

export interface OpenStream {
  readonly ended: Promise<StreamEnd>;
  close(): void;
  /** Makes the next stream go to another node. */
  leave(): void;
}

const SILENCE_MS = KEEP_ALIVE_MS + ATTEMPT_MS;
/** A node sends CORS headers for this route only if the path has a query. */
const PATH = pathOf('events', { stream: 'true' });

export function openStream(nodes: Nodes, request: StreamRequest, listener: StreamListener): OpenStream {
  const aborter = new AbortController();
  const { response, leave } = nodes.send({
    path: PATH,
    signal: aborter.signal,
    post: { body: JSON.stringify(request) },
  });
  let isClosed = false;
  let silence = setTimeout(() => aborter.abort(), SILENCE_MS);

  async function read(): Promise<StreamEnd> {
    const answer = await response;
    if (isFinal(answer.status)) return refusal(answer.status, messageIn(await answer.text()));
    if (answer.status !== 200 || answer.body === null) return 'broken';
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
    let begun = '';
    for (let chunk = await reader.read(); !chunk.done && !isClosed; chunk = await reader.read()) {
      clearTimeout(silence);
      silence = setTimeout(() => aborter.abort(), SILENCE_MS);
      const lines = chunk.value.split('\n');
      lines[0] = begun + lines[0];
      begun = lines.pop() ?? '';
      for (const line of lines)
        if (line.startsWith('data: '))
          listener.item(readValue(line.slice('data: '.length)) as StreamItem, line.length);
      listener.heard();
    }
    return 'broken';
  }

  const ended = read()
    .catch((error: unknown): StreamEnd => (codeOf(error) === 'unauthenticated' ? (error as Error) : 'broken'))
    .then((end) => {
      clearTimeout(silence);
      aborter.abort();
      return isClosed ? 'closed' : end;
    });
  return {
    ended,
    leave,
    close() {
      isClosed = true;
      aborter.abort();
    },
  };
}
