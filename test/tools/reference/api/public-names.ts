/** The names that the package exports, as the compiler reads them from the built declarations. */

import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import ts from 'typescript';

export interface PublicName {
  /** Such as `wavetank/client`. */
  readonly entry: string;
  readonly name: string;
  /** One for each overload, or a value and a type of one name. */
  readonly declarations: readonly ts.Node[];
  readonly comment: string;
}

export interface PublicApi {
  readonly checker: ts.TypeChecker;
  readonly names: readonly PublicName[];
}

let known: PublicApi | undefined;

export function publicApi(): PublicApi {
  return (known ??= readApi());
}

function readApi(): PublicApi {
  const { exports } = JSON.parse(readFileSync('package.json', 'utf8')) as {
    exports: Record<string, { types?: string }>;
  };
  const entries = Object.entries(exports).flatMap(([path, { types }]) =>
    types === undefined ? [] : { entry: `wavetank${path.slice(1)}`, file: resolve(types) },
  );
  const program = ts.createProgram(
    entries.map(({ file }) => file),
    { module: ts.ModuleKind.NodeNext, lib: ['lib.es5.d.ts'], types: [] },
  );
  const checker = program.getTypeChecker();
  const names = entries.flatMap(({ entry, file }) => {
    const source = program.getSourceFile(file);
    const module = source && checker.getSymbolAtLocation(source);
    if (module === undefined) throw new Error(`${file} is missing: run "npm run build"`);
    return checker
      .getExportsOfModule(module)
      .map((symbol): PublicName => {
        const original = originalOf(checker, symbol);
        return {
          entry,
          name: symbol.name,
          declarations: declarationsOf(original),
          comment: ts.displayPartsToString(original.getDocumentationComment(checker)),
        };
      })
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  });
  return { checker, names };
}

export function originalOf(checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
}

/** As whole statements. */
export function declarationsOf({ declarations = [] }: ts.Symbol): readonly ts.Node[] {
  return declarations.map((node) => (ts.isVariableDeclaration(node) ? node.parent.parent : node));
}

const WITH_COMMENTS = ts.createPrinter({ newLine: ts.NewLineKind.LineFeed });
const WITHOUT_COMMENTS = ts.createPrinter({ removeComments: true });

/** The printer also gives a file's opening comment to its first declaration, above that declaration's own. */
const FILE_COMMENT = /^\/\*\*(?:(?!\*\/)[^])*\*\/\n(?=\/\*\*)/;

/** The text of a declaration, without `export`, `declare` and the paths of other files. */
export function printed(node: ts.Node, withComments: boolean): string {
  return (withComments ? WITH_COMMENTS : WITHOUT_COMMENTS)
    .printNode(ts.EmitHint.Unspecified, node, node.getSourceFile())
    .replace(FILE_COMMENT, '')
    .replace(/^(export )?(declare )?/gm, '')
    .replace(/import\(["'][^"']*["']\)\./g, '');
}
