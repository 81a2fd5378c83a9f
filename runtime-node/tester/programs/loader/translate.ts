/**
 * Makes the body of a function from a JavaScript file. Names, lines and strictness stay as they are. It adds:
 *
 * - a counter in every loop, async function and `then`, so that an endless loop fails at the same place in every run;
 * - a call before every write to a property, so that a patch of a shared object can be undone (`node/patches.ts`);
 * - for the debugger, a place to stop before every statement.
 */

import { parse, type AnyNode, type Identifier, type Program } from 'acorn';
import type { Format } from '../../../service/modules/compile-types.js';
import { Edits, type Edited } from './edits.js';
import { rewriteModule, type ModuleShape } from './module-syntax.js';
import { forEachChild, isFunction, Scopes } from './scopes.js';

export interface Translation extends Edited {
  /** The imports and exports of an ES module; undefined for CommonJS. */
  readonly shape: ModuleShape | undefined;
  readonly hasTopLevelAwait: boolean;
}

const COMMONJS_NAMES: readonly string[] = ['exports', 'require', 'module', '__filename', '__dirname'];

/** The start of a module's wrapper. The parentheses make V8 compile it eagerly; otherwise it would parse each file twice. */
const headWith = (names: readonly string[]): string =>
  `return (function(__wavetank){return (function(${names.join()}){`;
const TAIL = '})})';

/** With the format `either`, the syntax decides. @throws SyntaxError with `loc`. */
export function translate(text: string, format: Format, mayStop = false): Translation {
  const edits = new Edits(text.replace(/^#!/, '//'));
  const program = parseAs(edits.source, format);
  const walker = new Walker(edits, mayStop);
  if (program.sourceType !== 'module') {
    walker.visit(program);
    return {
      ...edits.finish(headWith(COMMONJS_NAMES), `\n${TAIL}`),
      shape: undefined,
      hasTopLevelAwait: false,
    };
  }
  walker.scopes.enter(program);
  const { shape, prologue } = rewriteModule(program, edits, (statement, imports) => {
    walker.imports = imports;
    walker.visit(statement);
  });
  const { hasTopLevelAwait } = walker;
  const head = `${headWith(format === 'module' ? [] : COMMONJS_NAMES)}'use strict';return (${hasTopLevelAwait ? 'async ' : ''}function*(){${prologue}`;
  return { ...edits.finish(head, `\n})${TAIL}`), shape, hasTopLevelAwait };
}

function parseAs(text: string, format: Format): Program {
  if (format === 'commonjs') return parse(text, { ecmaVersion: 'latest', sourceType: format });
  // Node 20 still accepts `assert` instead of `with` in imports.
  const attempts = [
    ...(format === 'either' ? [() => parseAs(text, 'commonjs')] : []),
    () => parse(text, { ecmaVersion: 'latest', sourceType: 'module' }),
    () =>
      parse(text.replace(/(['"]\s*)assert(?=\s*\{)/g, '$1with  '), {
        ecmaVersion: 'latest',
        sourceType: 'module',
      }),
  ];
  const errors: (SyntaxError & { readonly pos: number })[] = [];
  for (const attempt of attempts) {
    try {
      return attempt();
    } catch (error) {
      errors.push(error as (typeof errors)[number]);
    }
  }
  throw errors.reduce((furthest, error) => (error.pos > furthest.pos ? error : furthest));
}

const STEP = '__wavetankStep()';

class Walker {
  readonly scopes = new Scopes();
  imports: ModuleShape['imports'] = new Map();
  hasTopLevelAwait = false;
  /** Expressions that get a text before them, and a closing parenthesis after them. */
  readonly #wraps = new Map<AnyNode, string>();

  constructor(
    readonly edits: Edits,
    readonly mayStop: boolean,
  ) {}

  readonly visit = (node: AnyNode): void => {
    const opening = this.#wraps.size === 0 ? undefined : this.#wraps.get(node);
    const isList = node.type === 'SequenceExpression';
    if (opening !== undefined) {
      this.#wraps.delete(node);
      this.edits.insert(node.start, ` ${opening}${isList ? '(' : ''}`);
    }
    if (node.type === 'Identifier') this.#name(node);
    else {
      if (this.mayStop) this.#markStatement(node);
      this.#edit(node);
      this.scopes.enter(node);
      if (node.type === 'Property' && node.shorthand) this.visit(node.value);
      else if (node.type !== 'MetaProperty') forEachChild(node, this.visit);
      this.scopes.leave();
    }
    if (opening !== undefined) this.edits.insert(node.end, isList ? '))' : ')');
  };

  #edit(node: AnyNode): void {
    const { edits } = this;
    if (node.type === 'CallExpression' || node.type === 'NewExpression')
      this.#call(node.callee, node.arguments);
    else if (node.type === 'AssignmentExpression') this.#write(node.left, node.right);
    else if (node.type === 'ForInStatement' || (node.type === 'ForOfStatement' && !node.await))
      this.#write(node.left, node.right);
    else if (node.type === 'UpdateExpression') this.#write(node.argument);
    else if (node.type === 'UnaryExpression' && node.operator === 'delete') this.#write(node.argument);
    else if (
      node.type === 'WhileStatement' ||
      node.type === 'DoWhileStatement' ||
      node.type === 'ForStatement'
    )
      edits.insert(node.body.start, ` if(${STEP});else `);
    else if (node.type === 'ImportExpression') edits.insert(node.start, '__wavetank.');
    else if (node.type === 'MetaProperty' && node.meta.name === 'import')
      edits.replace(node.meta.start, node.meta.end, '__wavetank');
    else if (waits(node)) this.hasTopLevelAwait ||= !this.scopes.path.some(isFunction);
    else if (isFunction(node) && node.async) {
      if (node.body.type !== 'BlockStatement') return void this.#wraps.set(node.body, `(${STEP},`);
      const first = node.body.body.find((statement) => !('directive' in statement));
      if (first !== undefined) edits.insert(first.start, `${STEP};`);
    }
  }

  #call(callee: AnyNode, args: readonly AnyNode[]): void {
    const last = args.at(-1);
    if (last === undefined || last.type === 'SpreadElement') return;
    if (callee.type === 'MemberExpression' && isNamed(callee.property, 'then'))
      this.#wraps.set(last, `(${STEP},`);
    // Intercept code that is passed to `Function` or `eval`, because packages use them to hide an `import()` from compilers.
    else if (isNamed(callee, 'Function') || isNamed(callee, 'eval'))
      this.#wraps.set(last, '__wavetank.code(');
  }

  #write(target: AnyNode | null, value?: AnyNode): void {
    if (target?.type === 'Identifier') {
      const isGlobal =
        value !== undefined && !COMMONJS_NAMES.includes(target.name) && !this.scopes.declares(target.name);
      // Pass the variable's name along, because an anonymous function inside the wrapper call would no longer be named after it.
      if (isGlobal)
        this.#wraps.set(value, `__wavetankGlobal(${isAnonymous(value) ? `'${target.name}'` : 0},`);
    } else if (target?.type === 'MemberExpression') {
      if (target.property.type === 'PrivateIdentifier' || this.#isOwn(target.object)) return;
      this.#wraps.set(target.object, '__wavetankWrite(');
      if (value !== undefined && containsWait(value)) this.#wraps.set(value, '__wavetankResume(');
    } else if (target?.type === 'ArrayPattern') for (const part of target.elements) this.#write(part);
    else if (target?.type === 'ObjectPattern') for (const part of target.properties) this.#write(part);
    else if (target?.type === 'Property') this.#write(target.value);
    else if (target?.type === 'AssignmentPattern') this.#write(target.left);
  }

  /** In a class, `this` is assumed to be the program's own object. */
  #isOwn(object: AnyNode): boolean {
    if (object.type !== 'ThisExpression') return object.type === 'Super';
    const { path } = this.scopes;
    const around = path[path.findLastIndex(({ type }) => type.startsWith('Function')) - 1];
    return around?.type === 'MethodDefinition';
  }

  /** Rewrites an imported name as a call of its binding. */
  #name(node: Identifier): void {
    const { path } = this.scopes;
    const parent = path.at(-1);
    if (!this.imports.has(node.name) || parent === undefined) return;
    const isShorthand = parent.type === 'Property' && parent.shorthand;
    const isKey =
      ('key' in parent && parent.key === node) || ('property' in parent && parent.property === node);
    if (!isShorthand && isKey && 'computed' in parent && !parent.computed) return;
    if (('label' in parent && parent.label === node) || this.scopes.declares(node.name)) return;
    const outer = path.findLast(
      ({ type }) => type !== 'MemberExpression' && type !== 'TaggedTemplateExpression',
    );
    const isAfterNew = outer?.type === 'NewExpression';
    if (isAfterNew) this.edits.insert(node.start, '(');
    this.edits.insert(node.end, isShorthand ? `:${node.name}()` : isAfterNew ? '())' : '()');
  }

  #markStatement(node: AnyNode): void {
    const list = this.scopes.path.at(-1)?.type;
    if (
      (list === 'BlockStatement' || list === 'Program') &&
      /Statement$|^Variable/.test(node.type) &&
      !('directive' in node)
    )
      this.edits.insert(node.start, 'if(__wavetankStop())debugger;');
  }
}

function isNamed(node: AnyNode, name: string): boolean {
  return node.type === 'Identifier' && node.name === name;
}

function isAnonymous(node: AnyNode): boolean {
  return (isFunction(node) || node.type === 'ClassExpression') && !node.id;
}

function waits(node: AnyNode): boolean {
  if (node.type === 'ForOfStatement') return node.await;
  return (
    node.type === 'AwaitExpression' || (node.type === 'VariableDeclaration' && node.kind === 'await using')
  );
}

function containsWait(node: AnyNode): boolean {
  let isFound = node.type === 'AwaitExpression' || node.type === 'YieldExpression';
  if (!isFunction(node)) forEachChild(node, (child) => void (isFound ||= containsWait(child)));
  return isFound;
}
