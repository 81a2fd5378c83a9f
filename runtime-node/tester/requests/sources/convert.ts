/** Converts the files of other tools into the lines of a request file. The content of a file decides its format. */

import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { reasonOf } from '../../../adapter/support/reason.js';
import { MAX_FILE_BYTES, type Line } from '../format.js';
import { requestOf, UnknownRequest } from '../read.js';
import { BadFile, isRecord, listed, printable, readText } from '../text.js';
import { Notes, parseDocument, type Converted, type Item } from './document.js';
import { readHar } from './har.js';
import { readHttpFile } from './http-file.js';
import { readOpenApi } from './openapi.js';
import { pairsOf, readPostman } from './postman.js';
import { loadReferences } from './references.js';
import { Variables } from './variables.js';

export interface ConvertOptions {
  /** A converted file may refer only to files inside this folder or inside its own folder. */
  readonly folder: string;
  /** The host of the service, with its port. */
  readonly host?: string | undefined;
  readonly variables?: Readonly<Record<string, string>> | undefined;
}

/** The limit is higher than that of a request file, because a HAR file also holds the images and scripts of the visited pages. */
const MAX_SOURCE_BYTES = 4 * MAX_FILE_BYTES;
const HTTP_FILE = /^(?:###|@[\w.-]+ *=|(?:GET|POST|PUT|PATCH|DELETE) +(?:https?:|\/|\{\{))/m;
const JETBRAINS_ENVIRONMENT = /^(?:http|rest)-client(?:\.private)?\.env\.json$/;

/**
 * Converts each file with requests into one sequence. A Postman or JetBrains environment among the files supplies variables to
 * all of them. @throws BadFile
 */
export async function convertFiles(
  files: readonly string[],
  options: ConvertOptions,
): Promise<{ readonly lines: readonly Line[]; readonly notes: readonly string[] }> {
  const notes = new Notes();
  const sources: (readonly [file: string, content: string | Item])[] = [];
  const given = new Map<string, string>();
  for (const file of files) {
    const content = await contentOf(file);
    const beside = join(dirname(file), 'http-client.env.json');
    if (typeof content === 'string' && existsSync(beside))
      for (const [name, value] of jetBrainsVariables(
        await parseDocument(readText(beside, MAX_FILE_BYTES), beside),
        notes,
      ))
        if (!given.has(name)) given.set(name, value);
    const environment = typeof content === 'string' ? undefined : environmentOf(content, notes);
    if (environment === undefined) sources.push([file, content]);
    for (const [name, value] of environment ?? []) given.set(name, value);
  }
  for (const [name, value] of Object.entries(options.variables ?? {})) given.set(name, value);
  if (sources.length === 0)
    throw new BadFile(
      files[0] ?? '',
      undefined,
      'this is an environment, which has no requests. Give the collection with another --from',
    );
  const lines: Line[] = [];
  const unused = new Set(Object.keys(options.variables ?? {}));
  for (const [file, content] of sources) {
    const variables = new Variables(given, notes);
    const { requests } = await read(file, content, variables, options);
    for (const name of variables.used) unused.delete(name);
    if (requests.length === 0)
      throw new BadFile(
        file,
        undefined,
        ['the file has no request to the service', ...textsOf(notes)].join('; '),
      );
    lines.push({ sequence: basename(file) }, ...checked(requests));
  }
  for (const name of unused) notes.add('no request uses these names of --variable', name);
  return { lines, notes: textsOf(notes) };
}

function textsOf({ all }: Notes): readonly string[] {
  return [...all].map(([note, subjects]) => printable(`${note}: ${listed(subjects)}`));
}

async function contentOf(file: string): Promise<string | Item> {
  const text = readText(file, MAX_SOURCE_BYTES);
  if (/\.[cm]?[jt]s$/i.test(file))
    throw new BadFile(
      file,
      undefined,
      `this is a program, and --from runs none. Write its data as JSON, as with: node -p 'JSON.stringify(require("./FILE"))' > api.json`,
    );
  const isDocument = /\.(?:json|har|ya?ml)$/i.test(file) || /^["']?(?:openapi|swagger)["']? *:/m.test(text);
  return /\.(?:http|rest)$/i.test(file) || (!isDocument && HTTP_FILE.test(text))
    ? text
    : parseDocument(text, file);
}

function environmentOf(document: Item, notes: Notes): readonly (readonly [string, string])[] | undefined {
  if (JETBRAINS_ENVIRONMENT.test(basename(document.origin.file))) return jetBrainsVariables(document, notes);
  const inner = unwrapped(unwrapped(document, 'collection'), 'environment');
  return isRecord(inner.value) && Array.isArray(inner.value['values'])
    ? pairsOf(inner.at('values'))
    : undefined;
}

/** Postman's API wraps an export in an object such as `{ collection: … }`. This returns the inner document, if there is one. */
function unwrapped(document: Item, field: string): Item {
  return isRecord(document.value) && isRecord(document.value[field]) ? document.at(field) : document;
}

function jetBrainsVariables(document: Item, notes: Notes): readonly (readonly [string, string])[] {
  const names = document
    .fields()
    .map(([name]) => name)
    .filter((name) => !name.startsWith('$'));
  const chosen = names.find((name) => /^(?:local|dev|test)/i.test(name)) ?? names[0] ?? '';
  if (names.length > 1) notes.add(`took one environment of ${basename(document.origin.file)}`, chosen);
  return ['$shared', chosen]
    .flatMap((name) => document.at(name).fields())
    .flatMap(([name, item]) => (typeof item.value === 'object' ? [] : [[name, item.text()] as const]));
}

async function read(
  file: string,
  content: string | Item,
  variables: Variables,
  { folder, host }: ConvertOptions,
): Promise<Converted> {
  const folders = [folder, dirname(file)];
  if (typeof content === 'string') return readHttpFile(content, host, { file, folders, variables });
  const document = unwrapped(content, 'collection');
  const has = (field: string): boolean => isRecord(document.value) && field in document.value;
  if (has('log')) return readHar(document, host, variables.notes);
  if (has('openapi') || has('swagger'))
    return readOpenApi(document, await loadReferences(document, folders, variables.notes), variables);
  if (has('item')) return readPostman(document, host, variables);
  const cause = has('requests')
    ? 'this is a Postman collection of the format 1. Export it as 2.1'
    : 'this is neither a HAR file, a Postman collection, a .http file nor an OpenAPI document';
  throw new BadFile(file, undefined, cause);
}

/** Validates the converted requests as the reader of request files will. So an error names the line in the original file. */
function checked(requests: Converted['requests']): readonly Line[] {
  const names = new Set<string>();
  const linked = new Set(JSON.stringify(requests).match(/(?<=[{|])r\d+(?=\.)/g));
  return requests.map(({ request: { name, ...rest }, fail }) => {
    const line = { ...(name !== undefined && linked.has(name) && { name }), ...rest };
    try {
      requestOf(line, names);
    } catch (error) {
      fail(
        error instanceof UnknownRequest
          ? 'it uses the answer to a request that goes to another host. Give that value with --variable'
          : reasonOf(error),
      );
    }
    names.add(name ?? '');
    return line;
  });
}
