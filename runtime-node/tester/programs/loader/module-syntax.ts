/**
 * Turns the `import` and `export` statements of an ES module into a generator function. Its first step declares the bindings, and
 * its second evaluates the module. A binding is a function that returns the current value, so bindings are live and cycles work
 * as in Node.
 */

import type { ExportDefaultDeclaration, Identifier, Literal, Program } from 'acorn';
import type { Edits } from './edits.js';
import { namesOf } from './scopes.js';

export interface Imported {
  /** An index into `requests`. */
  readonly request: number;
  /** The imported name; undefined for an import of the whole namespace. */
  readonly name: string | undefined;
}

export interface ModuleShape {
  /** The specifiers, in the order of evaluation. */
  readonly requests: readonly string[];
  /** The imports, by local name. */
  readonly imports: ReadonlyMap<string, Imported>;
  /** The exports, by name. A number is an index into the bindings that the module declares. */
  readonly exports: ReadonlyMap<string, number | Imported>;
  /** The requests of `export * from`. */
  readonly stars: readonly number[];
}

const DEFAULT = '__defaultExport';
const GAP = String.raw`(?:\s|/\*[^]*?\*/|//.*)*`;
const EXPORT_DEFAULT = new RegExp(`export${GAP}default`, 'y');
const FUNCTION = new RegExp(String.raw`(?:async${GAP})?function${GAP}\*?`, 'y');

const nameOf = (node: Identifier | Literal): string =>
  node.type === 'Identifier' ? node.name : String(node.value);

/** @param visit makes the edits inside a statement. */
export function rewriteModule(
  program: Program,
  edits: Edits,
  visit: (statement: Program['body'][number], imports: ModuleShape['imports']) => void,
): { readonly shape: ModuleShape; readonly prologue: string } {
  const requests = [
    ...new Set(
      program.body.flatMap((node) => ('source' in node && node.source ? [nameOf(node.source)] : [])),
    ),
  ];
  const from = (source: Literal, name?: string): Imported => ({
    request: requests.indexOf(nameOf(source)),
    name,
  });
  const imports = new Map<string, Imported>();
  const exports = new Map<string, number | Imported>();
  const stars: number[] = [];
  const locals: string[] = [];
  const local = (name: string): number | Imported => imports.get(name) ?? locals.push(name) - 1;
  let naming = '';

  function endOf(words: RegExp, start: number): number {
    words.lastIndex = start;
    words.test(edits.source);
    return words.lastIndex;
  }

  function exportDefault(node: ExportDefaultDeclaration): void {
    const { declaration, start, end } = node;
    const [name] = declaration.type.endsWith('Declaration') ? namesOf(declaration) : [];
    const isValue = name === undefined && declaration.type !== 'FunctionDeclaration';
    exports.set('default', local(name ?? DEFAULT));
    edits.replace(
      start,
      endOf(EXPORT_DEFAULT, start),
      isValue ? `;const {default:${DEFAULT}}={default:` : ';',
    );
    if (name === undefined && !isValue) {
      edits.insert(endOf(FUNCTION, declaration.start), ` ${DEFAULT}`);
      naming = `({}).constructor.defineProperty(${DEFAULT},'name',{value:'default'});`;
    }
    visit(node, imports);
    if (isValue) edits.insert(edits.source[end - 1] === ';' ? end - 1 : end, '};');
  }

  for (const node of program.body) {
    if (node.type !== 'ImportDeclaration') continue;
    for (const each of node.specifiers) {
      const unnamed = each.type === 'ImportDefaultSpecifier' ? 'default' : undefined;
      imports.set(
        each.local.name,
        from(node.source, each.type === 'ImportSpecifier' ? nameOf(each.imported) : unnamed),
      );
    }
  }
  for (const node of program.body) {
    if (node.type === 'ExportDefaultDeclaration') exportDefault(node);
    else if (node.type === 'ExportNamedDeclaration' && node.declaration) {
      for (const name of namesOf(node)) exports.set(name, local(name));
      edits.replace(node.start, node.declaration.start, ';');
      visit(node, imports);
    } else if ('source' in node) {
      edits.replace(node.start, node.end, ';');
      if (node.type === 'ExportNamedDeclaration') {
        for (const each of node.specifiers)
          exports.set(
            nameOf(each.exported),
            node.source ? from(node.source, nameOf(each.local)) : local(nameOf(each.local)),
          );
      } else if (node.type === 'ExportAllDeclaration') {
        if (node.exported) exports.set(nameOf(node.exported), from(node.source));
        else stars.push(from(node.source).request);
      }
    } else visit(node, imports);
  }

  const names = [...imports.keys()];
  const getters = locals.map((name) => `()=>${name}`).join();
  const setters = names.map((name, i) => `${name}=__bindings[${i}];`).join('');
  const variables = names.length === 0 ? '' : `var ${names.join()};`;
  return {
    shape: { requests, imports, exports, stars },
    prologue: `${variables}${naming}__wavetank.declare([${getters}],(__bindings)=>{${setters}});yield;`,
  };
}
