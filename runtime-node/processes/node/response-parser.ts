/** Reads one HTTP/1.1 response from the pieces in which it arrives (RFC 9112). A string has one character for each byte. */

export interface Head {
  readonly status: number;
  readonly statusText: string;
  /** The names are in small letters. */
  readonly headers: readonly (readonly [name: string, value: string])[];
}

const STATUS_LINE = /^HTTP\/1\.([01]) ([1-5]\d\d)(?: ([\t -~\x80-\xff]*))?$/;
const FIELD = /^([\w!#$%&'*+.^`|~-]+):([\t -~\x80-\xff]*)$/;
const CHUNK_SIZE = /^([\da-f]{1,12})(;.*)?$/i;
const MAX_LINE = 16 << 10;

export function headerOf({ headers }: Head, name: string): string | undefined {
  return headers.find(([key]) => key === name)?.[1];
}

export class ResponseParser {
  head: Head | undefined;
  /** Whether the connection can take another request. */
  keepsAlive = false;
  #next: 'head' | 'body' | 'size' | 'chunk' | 'end of chunk' | 'trailer' | 'nothing' = 'head';
  #input = '';
  /** Of the body or chunk. Infinity for a body that ends with the connection. */
  #missing = 0;

  constructor(readonly method: string) {}

  get isComplete(): boolean {
    return this.#next === 'nothing';
  }

  /**
   * Gives the new bytes of the body.
   *
   * @throws Error when this is no HTTP response.
   */
  push(piece: string): string {
    this.#input += piece;
    let body = '';
    while (this.#input !== '' && this.#next !== 'nothing') {
      if (this.#next === 'body' || this.#next === 'chunk') {
        const part = this.#input.slice(0, this.#missing);
        this.#input = this.#input.slice(part.length);
        body += part;
        if ((this.#missing -= part.length) === 0)
          this.#next = this.#next === 'body' ? 'nothing' : 'end of chunk';
        continue;
      }
      const mark = this.#next === 'head' ? '\r\n\r\n' : '\r\n';
      const end = this.#input.indexOf(mark);
      if ((end < 0 ? this.#input.length - mark.length : end) > MAX_LINE) throw malformed(this.#input);
      if (end < 0) break;
      const text = this.#input.slice(0, end);
      this.#input = this.#input.slice(end + mark.length);
      this.#read(text);
    }
    if (this.isComplete && this.#input !== '') this.keepsAlive = false;
    return body;
  }

  /** The server has closed the connection. */
  end(): void {
    if (this.#missing === Infinity) this.#next = 'nothing';
  }

  #read(text: string): void {
    if (this.#next === 'head') return this.#readHead(text);
    if (this.#next === 'trailer') {
      if (text === '') this.#next = 'nothing';
    } else if (this.#next === 'size') {
      const digits = CHUNK_SIZE.exec(text)?.[1];
      if (digits === undefined) throw malformed(text);
      this.#missing = parseInt(digits, 16);
      this.#next = this.#missing === 0 ? 'trailer' : 'chunk';
    } else if (text === '') this.#next = 'size';
    else throw malformed(text);
  }

  #readHead(text: string): void {
    const [first = '', ...fields] = text.split('\r\n');
    const [, minor, code, statusText = ''] = STATUS_LINE.exec(first) ?? [];
    if (code === undefined || code === '101') throw malformed(first);
    const status = Number(code);
    if (status < 200) return;
    const headers = fields.map((field) => {
      const [, name, value = ''] = FIELD.exec(field) ?? [];
      if (name === undefined) throw malformed(field);
      return [name.toLowerCase(), value.trim()] as const;
    });
    const head = { status, statusText, headers };
    const length = headerOf(head, 'content-length');
    if (length !== undefined && !/^\d{1,15}$/.test(length)) throw malformed(`content-length: ${length}`);
    this.head = head;
    if (this.method === 'HEAD' || status === 204 || status === 304) this.#next = 'nothing';
    else if (/chunked$/i.test(headerOf(head, 'transfer-encoding') ?? '')) this.#next = 'size';
    else this.#next = (this.#missing = Number(length ?? Infinity)) === 0 ? 'nothing' : 'body';
    this.keepsAlive =
      minor === '1' && this.#missing !== Infinity && !/close/i.test(headerOf(head, 'connection') ?? '');
  }
}

function malformed(text: string): Error {
  return new Error(`Response does not match the HTTP/1.1 protocol at ${JSON.stringify(text.slice(0, 40))}`);
}
