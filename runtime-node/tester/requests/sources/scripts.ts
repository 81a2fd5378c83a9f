/**
 * Finds the variables that a script of Postman or of a JetBrains file sets. The script is parsed and never run. A value is understood if it
 * is a field of the answer, a constant, another variable, or a text made of those.
 */

import { parse, type AnyNode } from 'acorn';
import { MAX_BODY_BYTES } from '../format.js';
import { withoutLinks } from '../links.js';
import type { Variables } from './variables.js';

/**
 * What is known about an expression: a chain of names and calls such as `pm.response.json().user`, or a string that may have
 * links. Undefined if unknown.
 */
type Value = { readonly chain: string } | { readonly text: string } | undefined;

const SETS =
  /^(?:pm\.(?:environment|globals|collectionVariables|variables)\.set|postman\.set\w+Variable|client\.global\.set|request\.variables\.set)$/;
const GETS =
  /^(?:pm\.(?:environment|globals|collectionVariables|variables)\.get|postman\.get\w+Variable|client\.global\.get|request\.(?:variables|environment)\.get)$/;
const BODY = /^(?:pm\.response\.(?:json|text)\(\)|responseBody|response\.body)((?:\.[\w$@-]+)*)$/;
const HEADER = /^(?:pm\.response\.headers\.get|postman\.getResponseHeader|response\.headers\.valueOf)$/;
const KEEPS_VALUE = /^(?:JSON\.parse|String|Number|parseInt)$/;

/** @param answer the name of the request whose answer the script sees. Undefined for a script that runs before its request. */
export function readScript(
  source: string,
  answer: string | undefined,
  label: string,
  variables: Variables,
): void {
  const locals = new Map<string, Value>();

  function textOf(value: Value): string | undefined {
    if (value === undefined || 'text' in value) return value?.text;
    const fields = BODY.exec(value.chain)?.[1];
    return fields === undefined || answer === undefined ? undefined : `{{${answer}.body${fields}}}`;
  }

  /**
   * Concatenates strings. A part with an unknown value is usually a time or a random number that makes the text unique, so it
   * becomes a unique number.
   */
  function joined(parts: readonly Value[]): Value {
    const texts = parts.map(textOf);
    if (texts.every((text) => text === undefined)) return undefined;
    const text = texts.map((each) => each ?? variables.unique()).join('');
    return text.length > MAX_BODY_BYTES ? undefined : { text };
  }

  function member(owner: Value, field: string | undefined): Value {
    return owner !== undefined && 'chain' in owner && field !== undefined
      ? { chain: `${owner.chain}.${field}` }
      : undefined;
  }

  function keyOf(key: AnyNode, isComputed: boolean): string | undefined {
    return key.type === 'Identifier' && !isComputed ? key.name : textOf(evaluate(key));
  }

  function bind(target: AnyNode, value: Value): void {
    if (target.type === 'Identifier') locals.set(target.name, value);
    else if (target.type === 'ObjectPattern')
      for (const each of target.properties)
        if (each.type === 'Property') bind(each.value, member(value, keyOf(each.key, each.computed)));
  }

  function call(callee: Value, [first, second]: readonly Value[]): Value {
    const [chain, name] = [callee !== undefined && 'chain' in callee ? callee.chain : '', textOf(first)];
    if (KEEPS_VALUE.test(chain)) return first;
    if (chain.endsWith('.toString')) return { chain: chain.slice(0, -'.toString'.length) };
    if (chain === 'pm.sendRequest')
      variables.notes.add('no script is run, so the requests that these scripts send are missing', label);
    if (name === undefined) return chain === '' ? undefined : { chain: `${chain}()` };
    if (GETS.test(chain)) return variables.has(name) ? { text: variables.valueOf(name) } : undefined;
    if (chain === 'pm.variables.replaceIn')
      return { text: variables.expand(name.replace(/\{\{"(\{\{+)"\}\}/g, '$1')) };
    if (answer !== undefined && /^[\w-]+$/.test(name) && (HEADER.test(chain) || chain === 'pm.cookies.get'))
      return {
        text: `{{${answer}.${HEADER.test(chain) ? `headers.${name.toLowerCase()}` : `cookies.${name}`}}}`,
      };
    if (!SETS.test(chain)) return undefined;
    const text = textOf(second);
    if (text === undefined)
      variables.notes.add(
        'no script is run, so these variables get a sample or the field of that name in an earlier answer',
        name,
      );
    variables.assigned.set(
      name,
      text ?? (answer === undefined ? variables.sampleFor(name) : variables.byName(name)),
    );
    return undefined;
  }

  function evaluate(node: AnyNode): Value {
    if (node.type === 'Literal') return { text: withoutLinks(String(node.value)) };
    if (node.type === 'Identifier')
      return locals.has(node.name) ? locals.get(node.name) : { chain: node.name };
    if (node.type === 'ChainExpression') return evaluate(node.expression);
    if (node.type === 'MemberExpression')
      return member(evaluate(node.object), keyOf(node.property, node.computed));
    if (node.type === 'CallExpression') return call(evaluate(node.callee), node.arguments.map(evaluate));
    if (node.type === 'LogicalExpression')
      return [node.left, node.right]
        .map(evaluate)
        .filter((each) => each !== undefined)
        .at(node.operator === '&&' ? -1 : 0);
    if (node.type === 'BinaryExpression' && node.operator === '+')
      return joined([evaluate(node.left), evaluate(node.right)]);
    if (node.type === 'TemplateLiteral')
      return joined(
        node.quasis.flatMap(({ value }, place) => [
          { text: withoutLinks(value.cooked ?? '') },
          ...node.expressions.slice(place, place + 1).map(evaluate),
        ]),
      );
    if (node.type === 'VariableDeclarator') bind(node.id, node.init ? evaluate(node.init) : undefined);
    else if (node.type === 'AssignmentExpression') bind(node.left, evaluate(node.right));
    // Control flow is ignored: every branch, loop body and function body is evaluated once.
    else
      for (const child of Object.values(node).flat() as unknown[])
        if (typeof child === 'object' && child !== null && 'type' in child) evaluate(child as AnyNode);
    return undefined;
  }

  let program: AnyNode;
  try {
    program = parse(source, {
      ecmaVersion: 'latest',
      allowReturnOutsideFunction: true,
      allowAwaitOutsideFunction: true,
      allowImportExportEverywhere: true,
    });
  } catch {
    return variables.notes.add(
      'these scripts are not valid JavaScript, so the variables that they set are missing',
      label,
    );
  }
  evaluate(program);
}
