/**
 * The type declarations of a small package: those that its entries name, directly or not. Each stays in a file with its path, so no name
 * changes. Whole files would not do: they import the types of the simulator, of Node and of other libraries.
 */

import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { parseSync, type ESTree } from 'rolldown/utils';

/** The libraries whose types a small package has too. */
const LIBRARIES: Readonly<Record<string, string>> = {
  'immer.d.ts': readFileSync(
    new URL('../../../../node_modules/immer/dist/immer.d.ts', import.meta.url),
    'utf8',
  ),
};

/** The binding of a name in a file: statements of that file, or a name of another module. */
type Binding =
  | { readonly type: 'Declared'; readonly node: ESTree.Node; readonly text: string }
  | { readonly type: 'Imported'; readonly from: string; readonly name: string };

interface Module {
  readonly locals: ReadonlyMap<string, readonly Binding[]>;
  /** The local name of each exported one. For a name that is only passed on, it is `export NAME`. */
  readonly exports: ReadonlyMap<string, string>;
  /** The lines of the new file. */
  readonly kept: Set<string>;
  readonly seen: Set<string>;
}

/**
 * @param folder has the declarations that tsc wrote. `entries` and the result have paths from there.
 * @throws Error for a type that a project without other packages would lack.
 */
export function declarationsFor(folder: string, entries: readonly string[]): ReadonlyMap<string, string> {
  const modules = new Map<string, Module>();

  function moduleAt(file: string): Module {
    const module =
      modules.get(file) ??
      readModule(file, LIBRARIES[file] ?? readFileSync(join(folder, file), 'utf8'), exportsOf);
    modules.set(file, module);
    return module;
  }

  function exportsOf(file: string): Iterable<string> {
    return moduleAt(file).exports.keys();
  }

  function keepExport(file: string, name: string): void {
    const local = moduleAt(file).exports.get(name);
    if (local === undefined) throw new Error(`${file} does not export ${name}`);
    if (!local.startsWith('export ') && !isExportedInPlace(moduleAt(file), local))
      moduleAt(file).kept.add(`export { ${renamed(local, name)} };`);
    keepLocal(file, local);
  }

  function keepLocal(file: string, local: string): void {
    const { locals, kept, seen } = moduleAt(file);
    if (seen.has(local)) return;
    seen.add(local);
    // A name without a binding is a global or a type parameter.
    for (const binding of locals.get(local) ?? []) {
      if (binding.type === 'Imported') {
        kept.add(importLine(file, local, binding.from, binding.name));
        continue;
      }
      kept.add(binding.text);
      forEachName(binding.node, (name, from) =>
        from === undefined ? keepLocal(file, name) : keepExport(fileOf(file, from), name),
      );
    }
  }

  function importLine(file: string, local: string, from: string, name: string): string {
    const target = `${from}.d.ts` in LIBRARIES ? `${from}.d.ts` : fileOf(file, from);
    keepExport(target, name);
    const path = posix.relative(posix.dirname(file), target).replace(/\.d\.ts$/, '.js');
    const [, verb = 'import', as = local] = /^(export) (.*)/.exec(local) ?? [];
    return `${verb} { ${renamed(name, as)} } from '${path.startsWith('.') ? path : `./${path}`}';`;
  }

  for (const entry of entries) for (const name of exportsOf(entry)) keepExport(entry, name);
  const used = [...modules].filter(([, { kept }]) => kept.size > 0);
  return new Map(used.map(([file, { kept }]) => [file, [...kept, 'export {};\n'].join('\n')]));
}

function fileOf(importer: string, specifier: string): string {
  if (!specifier.startsWith('.'))
    throw new Error(`a public type in ${importer} needs "${specifier}", which a small package does not have`);
  return posix.join(posix.dirname(importer), specifier).replace(/\.js$/, '.d.ts');
}

function renamed(name: string, as: string): string {
  return name === as ? name : `${name} as ${as}`;
}

function isExportedInPlace({ locals }: Module, local: string): boolean {
  const [first] = locals.get(local) ?? [];
  return first?.type === 'Declared' && first.node.type === 'ExportNamedDeclaration';
}

function readModule(file: string, source: string, exportsOf: (file: string) => Iterable<string>): Module {
  const locals = new Map<string, Binding[]>();
  const exports = new Map<string, string>();
  const bind = (name: string, binding: Binding): void =>
    void locals.set(name, [...(locals.get(name) ?? []), binding]);
  const passOn = (from: string, name: string, as: string): void => {
    exports.set(as, `export ${as}`);
    bind(`export ${as}`, { type: 'Imported', from, name });
  };
  let end = 0;
  for (const node of parseSync(file, source).program.body) {
    // With the comment before it.
    const text = source.slice(end, node.end).trim();
    end = node.end;
    if (node.type === 'ExportAllDeclaration') {
      for (const name of exportsOf(fileOf(file, node.source.value))) passOn(node.source.value, name, name);
    } else if (node.type === 'ImportDeclaration') {
      for (const each of node.specifiers) {
        const name = each.type === 'ImportSpecifier' ? nameOf(each.imported) : '*';
        bind(each.local.name, { type: 'Imported', from: node.source.value, name });
      }
    } else if (node.type === 'ExportNamedDeclaration' && node.declaration === null) {
      for (const each of node.specifiers) {
        const [name, as] = [nameOf(each.local), nameOf(each.exported)];
        if (node.source === null) exports.set(as, name);
        else passOn(node.source.value, name, as);
      }
    } else {
      const isExported = node.type === 'ExportNamedDeclaration';
      for (const name of declaredBy(isExported ? (node.declaration ?? node) : node)) {
        bind(name, { type: 'Declared', node, text });
        if (isExported) exports.set(name, name);
      }
    }
  }
  return { locals, exports, kept: new Set(), seen: new Set() };
}

function declaredBy(node: ESTree.Node): readonly string[] {
  if (node.type === 'VariableDeclaration') return node.declarations.map(({ id }) => nameOf(id));
  return 'id' in node && node.id ? [nameOf(node.id)] : [];
}

/** The first part of a name such as `a.b.c`. */
function nameOf(node: ESTree.Node): string {
  if (node.type === 'TSQualifiedName') return nameOf(node.left);
  if (node.type === 'MemberExpression') return nameOf(node.object);
  return node.type === 'Identifier' ? node.name : '';
}

/** The fields of a node that name a type or a value. */
const REFERENCES = ['typeName', 'exprName', 'expression', 'superClass'];

/** Calls `take` with each name that the declaration uses, and with the module of one such as `import('./a.js').B`. */
function forEachName(value: unknown, take: (name: string, from?: string) => void): void {
  if (typeof value !== 'object' || value === null) return;
  const node = value as ESTree.Node;
  if (node.type === 'TSImportType')
    take(node.qualifier === null ? '*' : nameOf(node.qualifier), node.source.value);
  const isComputed = 'computed' in node && node.computed;
  for (const [field, child] of Object.entries(value)) {
    if (child && (REFERENCES.includes(field) || (field === 'key' && isComputed)))
      take(nameOf(child as ESTree.Node));
    forEachName(child, take);
  }
}
