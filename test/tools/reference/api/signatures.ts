/** The declarations that public signatures name, directly or through others. The search ends at a type with the tag `@opaque`. */

import ts from 'typescript';
import { declarationsOf, originalOf, printed, publicApi } from './public-names.js';

export interface Named {
  readonly name: string;
  readonly node: ts.Node;
  /**
   * A `part` is a value after `typeof`, or a type that its own file does not export. The reference prints it with the name that uses it.
   * A `missing` type must be exported or made opaque.
   */
  readonly kind: 'opaque' | 'part' | 'missing';
  /** The exported declaration that led to it. */
  readonly owner: ts.Node;
}

const NAMED =
  ts.SymbolFlags.Interface |
  ts.SymbolFlags.TypeAlias |
  ts.SymbolFlags.Class |
  ts.SymbolFlags.Function |
  ts.SymbolFlags.BlockScopedVariable;

/** The names that only signatures use, and that no entry exports. */
export function namedBySignatures(): readonly Named[] {
  const { checker, names } = publicApi();
  const exported = new Set(names.flatMap(({ declarations }) => declarations));
  const found = new Map<ts.Node, Named>();

  function visit(node: ts.Node, owner: ts.Node): void {
    if (wordsOf(node) !== undefined && !hasValue(node)) return;
    const symbol = ts.isIdentifier(node) ? checker.getSymbolAtLocation(node) : undefined;
    const original = symbol && originalOf(checker, symbol);
    for (const each of original !== undefined && original.flags & NAMED ? declarationsOf(original) : []) {
      if (exported.has(each) || found.has(each) || each.getSourceFile().fileName.includes('/node_modules/'))
        continue;
      const kind = kindOf(each);
      found.set(each, { name: original?.name ?? '', node: each, kind, owner });
      if (kind !== 'opaque') visit(each, owner);
    }
    ts.forEachChild(node, (child) => visit(child, owner));
  }

  for (const node of exported) if (kindOf(node) !== 'opaque') visit(node, node);
  return [...found.values()];
}

/** A declaration for the reference. A union of words that comes from a constant is written out. */
export function described(node: ts.Node): string {
  const words = hasValue(node) ? undefined : wordsOf(node);
  const text = printed(node, true);
  if (kindOf(node) === 'opaque') return text.replace(/^((?:interface|type) \w+(?:<\w+>)?)[^]*/m, '$1');
  return words === undefined ? text : text.replace(/^(type \w+ =)[^]*/m, `$1 ${words.join(' | ')};`);
}

function kindOf(node: ts.Node): Named['kind'] {
  if (ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'opaque')) return 'opaque';
  const isType =
    ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node) || ts.isClassDeclaration(node);
  return isType && ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Export ? 'missing' : 'part';
}

/** The members of a type such as `(typeof LEVELS)[number]`; undefined for any other node. */
function wordsOf(node: ts.Node): readonly string[] | undefined {
  if (!ts.isTypeAliasDeclaration(node) || !/\btypeof\b/.test(node.type.getText())) return undefined;
  const type = publicApi().checker.getTypeAtLocation(node.name);
  const words = (type.isUnion() ? type.types : [type]).map((each) =>
    each.isStringLiteral() ? `'${each.value}'` : each.isNumberLiteral() ? `${each.value}` : '',
  );
  return words.includes('') ? undefined : words;
}

/** Whether a constant has the name of this type, as with result codes. */
function hasValue(node: ts.Node): boolean {
  const symbol = ts.isTypeAliasDeclaration(node)
    ? publicApi().checker.getSymbolAtLocation(node.name)
    : undefined;
  return symbol !== undefined && (symbol.flags & ts.SymbolFlags.Variable) !== 0;
}
