/** The `$ref`s of an OpenAPI document. They lead into the document, or into files beside it. Nothing comes from the network. */

import { MAX_FILE_BYTES } from '../format.js';
import { isRecord, readText, shown } from '../text.js';
import { parseDocument, type Item, type Notes } from './document.js';
import { neighbour } from './neighbours.js';

const MAX_FILES = 1_000;
const MAX_HOPS = 32;

/** Returns the target of a reference, or the item itself. @throws BadFile */
export type Follow = (item: Item) => Item;

export async function loadReferences(root: Item, folders: readonly string[], notes: Notes): Promise<Follow> {
  const documents = new Map([[root.origin.file, root]]);
  const fileOf = (from: string, reference: string): string | undefined => {
    const [name = ''] = reference.split('#');
    return name === ''
      ? from
      : /^(?:[a-z][\w+.-]*:|[/\\]{2})/i.test(name)
        ? undefined
        : neighbour(from, unescaped(name), folders);
  };
  for (const [from, document] of documents)
    for (const reference of referencesIn(document.value)) {
      const file = fileOf(from, reference);
      if (file === undefined || documents.has(file)) continue;
      if (documents.size >= MAX_FILES) root.fail(`it refers to more than ${MAX_FILES} files`);
      documents.set(file, await parseDocument(readText(file, MAX_FILE_BYTES), file));
    }
  return (first) => {
    let item = first;
    for (let hops = 0; isRecord(item.value) && typeof item.value['$ref'] === 'string'; hops += 1) {
      const reference = item.value['$ref'];
      if (hops === MAX_HOPS) first.fail('the $ref leads in a circle');
      const [, pointer = ''] = reference.split('#');
      let target = documents.get(fileOf(item.origin.file, reference) ?? '');
      if (target === undefined || /^[^/]/.test(pointer)) {
        notes.add(
          'these $refs are anchors or no files of the project, and count as empty. Nothing is fetched',
          reference,
        );
        return item.at('');
      }
      for (const step of pointer
        .split('/')
        .slice(1)
        .map((each) => unescaped(each).replaceAll('~1', '/').replaceAll('~0', '~')))
        target = (Array.isArray(target.value) ? target.list()[Number(step)] : undefined) ?? target.at(step);
      item = target.exists ? target : item.at('$ref').fail(`the $ref ${shown(reference)} leads to nothing`);
    }
    return item;
  };
}

function referencesIn(value: unknown, found = new Set<string>()): ReadonlySet<string> {
  if (isRecord(value) && typeof value['$ref'] === 'string') found.add(value['$ref']);
  if (typeof value === 'object' && value !== null)
    for (const each of Object.values(value)) referencesIn(each, found);
  return found;
}

function unescaped(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
