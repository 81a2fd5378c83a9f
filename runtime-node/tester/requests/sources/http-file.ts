/** Reads a `.http` or `.rest` file, as the REST Client of VS Code and the HTTP Client of JetBrains write them. */

import { isUtf8 } from 'node:buffer';
import { readFileSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { reasonOf } from '../../../adapter/support/reason.js';
import { MAX_BODY_BYTES, type RequestLine } from '../format.js';
import { withoutLinks } from '../links.js';
import { BadFile, shown } from '../text.js';
import type { Converted } from './document.js';
import { ofService } from './hosts.js';
import { withoutHttpyac } from './httpyac.js';
import { neighbour } from './neighbours.js';
import { SAMPLE_FILE } from './samples.js';
import { readScript } from './scripts.js';
import type { Variables } from './variables.js';

interface Block {
  /** The line number in the file at which the block begins. Blocks are separated by `###`. */
  readonly first: number;
  readonly lines: string[];
}

interface Context {
  readonly file: string;
  readonly folders: readonly string[];
  readonly variables: Variables;
}

const COMMENT = /^\s*(?:#|\/\/)/;
const DEFINITION = /^\s*@([^\s=]+)\s*=(.*)$/;
const REQUEST = /^(?:([A-Za-z]+)\s+)?((?:https?:|wss?:|\/|\{\{|localhost|[\w-]+[.:]\w).*)$/;
const HEADER = /^\s*([\w!#$%&'*+.^`|~{}-]+)\s*:(.*)$/;
const NOT_HTTP = /^\s*(?:(?:WEBSOCKET|GRPC|curl|run|import)\s|[A-Z]+ \*)/;
const NEXT_REQUEST = /^(?:GET|POST|PUT|PATCH|DELETE) +(?:https?:|\/|\{\{)/;
/** The start of JSON or of a form. */
const BODY = /^\s*(?:\{(?!\{)|\[|[\w.%-]+=)/;

/** A mistake that concerns only one request. */
class BadRequest extends Error {}

export function readHttpFile(text: string, host: string | undefined, context: Context): Converted {
  const { file, variables } = context;
  const blocks: Block[] = [{ first: 1, lines: [] }];
  for (const [index, line] of text.split(/\r\n?|\n/).entries())
    if (line.startsWith('###')) blocks.push({ first: index + 2, lines: [] });
    else blocks.at(-1)?.lines.push(line);
  // In the REST Client of VS Code, a variable can be used above the line that defines it.
  for (const [, name = '', value = ''] of blocks
    .flatMap(({ lines }) => lines.map((line) => DEFINITION.exec(line) ?? []))
    .reverse())
    variables.defined.set(name, value.trim());
  const requests = blocks.flatMap((block, place) => {
    const cursor = new Cursor({ ...block, lines: withoutHttpyac(block.lines, block.first, variables.notes) });
    try {
      const found = requestOf(cursor, `r${place + 1}`, context);
      const line = cursor.requestLine;
      const fail = (cause: string): never => {
        throw new BadFile(file, line, cause);
      };
      return found === undefined ? [] : { ...found, method: found.request.method ?? '', fail };
    } catch (error) {
      if (!(error instanceof BadRequest)) throw new BadFile(file, cursor.number, reasonOf(error));
      variables.notes.add(
        `left out a request, because ${error.message}`,
        `${basename(file)}:${cursor.number}`,
      );
      return [];
    }
  });
  return { requests: ofService(requests, host, variables.notes) };
}

class Cursor {
  #at = 0;
  requestLine = 0;

  constructor(readonly block: Block) {}

  /** The number of the line that was taken last. */
  get number(): number {
    return this.block.first + Math.max(0, this.#at - 1);
  }

  peek(): string | undefined {
    return this.block.lines[this.#at];
  }

  take(): string | undefined {
    const line = this.peek();
    if (line !== undefined) this.#at += 1;
    return line;
  }

  /** Reads a script between `{%` and `%}`. `first` is the line with `{%`, which the caller has already taken. */
  script(first: string): string {
    const lines = [first.slice(first.indexOf('{%') + 2)];
    while (lines.at(-1)?.trimEnd().endsWith('%}') !== true) {
      const line = this.take();
      if (line === undefined) throw new BadRequest('a script begins with {% but has no %}');
      lines.push(line);
    }
    return lines.join('\n').trimEnd().slice(0, -2);
  }
}

function requestOf(
  cursor: Cursor,
  name: string,
  context: Context,
): { readonly host: string; readonly request: RequestLine } | undefined {
  const { variables } = context;
  let [line, title] = [cursor.take(), ''];
  for (; line !== undefined; line = cursor.take()) {
    const [, variable, value = ''] = DEFINITION.exec(line) ?? [];
    if (variable !== undefined) variables.defined.set(variable, value.trim());
    else if (COMMENT.test(line)) title = /@name[\s=]+(\S+)/.exec(line)?.[1] ?? title;
    else if (line.startsWith('<'))
      readScript(scriptOf(line, cursor, context), undefined, `line ${cursor.number}`, variables);
    else if (line.trim() !== '') break;
  }
  if (line === undefined) return undefined;
  const label = `line ${(cursor.requestLine = cursor.number)}`;
  if (NOT_HTTP.test(line))
    return void variables.notes.add('left out what is not a plain HTTP request', label);
  const [, given = 'GET', start] = REQUEST.exec(line.trim()) ?? [];
  if (start === undefined)
    throw new BadRequest(`${shown(line)} is no request. One begins like "POST http://localhost:3000/items"`);
  let url = start;
  while (/^\s*[?&]|^\s+\//.test(cursor.peek() ?? '')) url += cursor.take()?.trim();
  const headers = headersOf(cursor, variables);
  const isGraphQl = given === 'GRAPHQL' || headers.get('x-request-type')?.toLowerCase() === 'graphql';
  const { host, ...address } = variables.address(url.replace(/\sHTTP\/[\d.]+(?: \(.*\))?/, '').trim());
  const [content, scripts]: [string[], string[]] = [[], []];
  while ((line = cursor.take()) !== undefined)
    if (/^> /.test(line) || line.startsWith('>{%')) scripts.push(scriptOf(line, cursor, context));
    else if (!/^(?:<>|>>!?) /.test(line) && scripts.length === 0) content.push(line);
  // Comments and variable definitions just before the next `###` are not part of the body.
  while (content.length > 0 && /^\s*$|^(?:#|\/\/)|^@[^\s=]+\s*=/.test(content.at(-1) ?? '')) content.pop();
  while (content[0]?.trim() === '') content.shift();
  if (content.some((each) => NEXT_REQUEST.test(each)))
    variables.notes.add(
      'the bodies of these requests seem to hold another request. Put ### before it',
      label,
    );
  if (isGraphQl) headers.set('content-type', 'application/json').delete('x-request-type');
  const body = isGraphQl
    ? graphQlOf(content.join('\n'), variables)
    : bodyOf(content, headers.get('content-type') ?? '', context);
  const hostHeader = headers.get('host');
  headers.delete('host');
  for (const script of scripts) readScript(script, name, label, variables);
  if (title !== '') variables.requests.set(title, name);
  const method = given === 'GRAPHQL' ? 'POST' : given.toUpperCase();
  return {
    host: host || (hostHeader ?? ''),
    request: { name, method, ...address, headers: Object.fromEntries(headers), ...body },
  };
}

function headersOf(cursor: Cursor, variables: Variables): Map<string, string> {
  const headers = new Map([['cookie', '{{$cookies}}']]);
  while (!/^\s*$|^[<>]/.test(cursor.peek() ?? '')) {
    if (BODY.test(cursor.peek() ?? '')) {
      variables.notes.add(
        'took these lines as the start of a body, although no empty line is before them',
        `line ${cursor.number + 1}`,
      );
      break;
    }
    const line = cursor.take() ?? '';
    if (COMMENT.test(line)) continue;
    const [, name, value = ''] = HEADER.exec(line) ?? [];
    if (name === undefined)
      throw new BadRequest(
        `${shown(line)} is no header. Put an empty line before a body, and ### before the next request`,
      );
    // The REST Client and JetBrains both accept `Basic user password` in plain text, and encode it in base64 when they send it.
    const login = /^authorization$/i.test(name) ? /^Basic +(\S+?)[: ] *(\S+)$/i.exec(value.trim()) : null;
    const text =
      login === null
        ? variables.expand(value.trim())
        : `Basic ${Buffer.from(variables.plain(`${login[1]}:${login[2]}`)).toString('base64')}`;
    headers.set(variables.plain(name).toLowerCase(), text);
  }
  return headers;
}

function scriptOf(line: string, cursor: Cursor, context: Context): string {
  return line.includes('{%')
    ? cursor.script(line)
    : (included(line.slice(1).trim(), context)?.toString() ?? '');
}

function included(name: string, { file, folders, variables }: Context): Buffer | undefined {
  const path = neighbour(file, name, folders);
  if (path !== undefined && statSync(path).isFile() && statSync(path).size <= MAX_BODY_BYTES / 2)
    return readFileSync(path);
  return void variables.notes.add(
    'these files are missing, too large or outside the project, so a body gets a sample in their place',
    name,
  );
}

function graphQlOf(text: string, variables: Variables): Pick<RequestLine, 'body'> {
  const [query = '', values = '{}'] = text.split(/\n\s*\n(?=\{\s*")/);
  return { body: variables.expand(`{"query":${JSON.stringify(query)},"variables":${values} }`) };
}

function bodyOf(
  lines: readonly string[],
  type: string,
  context: Context,
): Pick<RequestLine, 'body' | 'base64'> {
  if (lines.length === 0) return {};
  const { variables } = context;
  const isMultipart = type.startsWith('multipart/');
  if (type.startsWith('application/x-www-form-urlencoded') && !lines[0]?.startsWith('< '))
    return { body: variables.expand(lines.map((line) => line.trim().replace(/ ?([=&]) ?/g, '$1')).join('')) };
  const end = isMultipart ? '\r\n' : '\n';
  const pieces = lines.flatMap((line, place): (string | Buffer)[] => {
    const [, hasVariables, name] = /^<(@\w*)? +(\S.*)$/.exec(line) ?? [];
    const bytes =
      name === undefined ? undefined : (included(name.trim(), context) ?? Buffer.from(SAMPLE_FILE.value));
    // JetBrains expands variables in an included file that is the whole body. The REST Client expands them in a file included
    // with `<@`.
    const isText = bytes !== undefined && isUtf8(bytes) && (hasVariables !== undefined || !isMultipart);
    return [isText ? bytes.toString() : (bytes ?? line), isMultipart || place < lines.length - 1 ? end : ''];
  });
  if (pieces.every((piece) => typeof piece === 'string' || isUtf8(piece)))
    return {
      body: pieces
        .map((piece) =>
          typeof piece === 'string' ? variables.expand(piece) : withoutLinks(piece.toString()),
        )
        .join(''),
    };
  return {
    base64: Buffer.concat(
      pieces.map((piece) => (typeof piece === 'string' ? Buffer.from(variables.plain(piece)) : piece)),
    ).toString('base64'),
  };
}
