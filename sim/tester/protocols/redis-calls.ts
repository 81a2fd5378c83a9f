/** Pairs the commands of one connection to Redis with their replies, for the comparison and stories. */

import { assert } from '../../../core/machine/assert.js';
import { assertProgress } from './progress.js';
import { isList, readResp, stringsIn, type Reply } from './resp.js';

export interface Command {
  /** The command and its arguments. The command's name is in upper case. */
  readonly words: readonly string[];
  reply?: Reply;
}

export interface RedisCall extends Command {
  /** Offsets in the bytes of the client. */
  readonly start: number;
  readonly end: number;
  /** True from `MULTI` until before its `EXEC` or `DISCARD`. */
  readonly leavesOpen: boolean;
  answer?: { readonly start: number; readonly end: number; readonly bytes: string };
}

/** A message of a subscription. */
export interface Push {
  readonly end: number;
  readonly words: readonly Reply[];
}

export interface RedisTraffic {
  readonly calls: readonly RedisCall[];
  readonly pushes: readonly Push[];
}

const SUBSCRIPTION = /^[ps]?(un)?subscribe$/;
const MESSAGE = /^[ps]?message$/;

export class RedisReader {
  readonly #input = new ValueReader();
  readonly #output = new ValueReader();
  readonly #unanswered: RedisCall[] = [];
  #isQueueing = false;
  /** In RESP2, only this tells a message from a reply. */
  #isSubscribed = false;

  /** Returns the commands that these bytes complete. */
  fromClient(data: string): readonly RedisCall[] {
    return this.#input.read(data).map(({ value, start, end }) => {
      const [first = '', ...rest] = stringsIn(value);
      const name = first.toUpperCase();
      this.#isQueueing = name === 'MULTI' || (this.#isQueueing && name !== 'EXEC' && name !== 'DISCARD');
      const call = { start, end, words: [name, ...rest], leavesOpen: this.#isQueueing };
      this.#unanswered.push(call);
      return call;
    });
  }

  /** Returns the commands that these bytes answer, and the messages of subscriptions. */
  fromServer(data: string): RedisTraffic {
    const pushes: Push[] = [];
    let answered = 0;
    for (const { value, ...answer } of this.#output.read(data)) {
      const call = this.#unanswered[answered];
      const words = isList(value) ? value : [];
      const kind = typeof words[0] === 'string' ? words[0] : '';
      const isPush = answer.bytes.startsWith('>');
      const isAsked = call?.words[0] === kind.toUpperCase();
      if (SUBSCRIPTION.test(kind) && (isAsked || this.#isSubscribed || isPush)) {
        this.#isSubscribed = !isPush && words[2] !== '0';
        // Each channel gets its own confirmation. The first one counts as the reply.
        if (!isAsked || (call.words[1] ?? words[1]) !== words[1]) continue;
      } else if (isPush || (this.#isSubscribed && MESSAGE.test(kind))) {
        pushes.push({ end: answer.end, words });
        continue;
      }
      if (call === undefined) continue;
      assert(call.answer === undefined, () => `the command at offset ${call.start} gets a second reply`);
      Object.assign(call, { reply: value, answer });
      answered += 1;
    }
    return { calls: this.#unanswered.splice(0, answered), pushes };
  }
}

export function isRedis(toServer: string): boolean {
  return /^\*\d+\r\n\$\d+\r\n/.test(toServer);
}

/** Reads a whole connection. An incomplete command or reply is left out. */
export function redisCalls(toServer: string, toClient: string): RedisTraffic {
  const reader = new RedisReader();
  return { calls: reader.fromClient(toServer), pushes: reader.fromServer(toClient).pushes };
}

interface Value {
  readonly value: Reply;
  readonly start: number;
  readonly end: number;
  readonly bytes: string;
}

class ValueReader {
  #rest = '';
  #offset = 0;

  read(data: string): readonly Value[] {
    const text = this.#rest + data;
    const values: Value[] = [];
    let at = 0;
    for (let next; (next = readResp(text, at)) !== undefined; at = next.end) {
      const { value, end } = next;
      assertProgress(text, at, end);
      values.push({ value, start: this.#offset + at, end: this.#offset + end, bytes: text.slice(at, end) });
    }
    this.#rest = text.slice(at);
    this.#offset += at;
    return values;
  }
}
