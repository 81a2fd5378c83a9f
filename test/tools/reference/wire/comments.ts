/**
 * Reads the comments of the codec tables from their source files.
 *
 * A message has the doc comment of the declaration that holds its table. A field has its doc comment, or the comment at the end of its
 * line. A field that names a constant of the same file has that constant's comment. Other line comments are notes about the code.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';

const FOLDERS = ['core/wire', 'core/placement'];
const TABLE_MAKERS = ['message', 'hotMessage', 'messages', 'numbered', 'wrapper'];

/** By `Message` and by `Message.property`. */
export function tableComments(): ReadonlyMap<string, string> {
  const comments = new Map<string, string>();
  const files = FOLDERS.flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: 'utf8' }).flatMap((name) =>
      name.endsWith('.ts') ? join(folder, name) : [],
    ),
  );
  for (const name of files.sort()) {
    const text = readFileSync(name, 'utf8');
    addComments(comments, ts.createSourceFile(name, text, ts.ScriptTarget.Latest, true));
  }
  return comments;
}

function addComments(comments: Map<string, string>, file: ts.SourceFile): void {
  const constants = new Map(
    file.statements
      .filter(ts.isVariableStatement)
      .flatMap(({ declarationList }) => declarationList.declarations)
      .map((declaration) => [declaration.name.getText(), declaration]),
  );
  const add = (name: string, comment: string | undefined): void => {
    if (comment !== undefined && !comments.has(name)) comments.set(name, comment);
  };
  const addFields = (message: string, node: ts.Node): void => {
    if (ts.isPropertyAssignment(node) || ts.isShorthandPropertyAssignment(node)) {
      const named = constants.get((ts.isPropertyAssignment(node) ? node.initializer : node.name).getText());
      add(`${message}.${node.name.getText()}`, commentOf(node) ?? (named && commentOf(named.parent.parent)));
    }
    const isSpread = ts.isSpreadAssignment(node.parent) || ts.isCallExpression(node.parent);
    const shared = isSpread ? constants.get(node.getText())?.initializer : undefined;
    if (shared !== undefined && ts.isObjectLiteralExpression(shared)) addFields(message, shared);
    else if (!ts.isArrowFunction(node)) node.forEachChild((child) => addFields(message, child));
  };
  const visit = (node: ts.Node): void => {
    if (ts.isCallExpression(node) && TABLE_MAKERS.includes(node.expression.getText())) {
      const [name, ...rest] = node.arguments;
      if (name === undefined || !ts.isStringLiteral(name)) return;
      add(name.text, commentOf(ts.findAncestor(node, ({ parent }) => parent === file) ?? node));
      for (const argument of rest) addFields(name.text, argument);
    } else node.forEachChild(visit);
  };
  visit(file);
}

function commentOf(node: ts.Node): string | undefined {
  const { text } = node.getSourceFile();
  const before = text.slice(node.getFullStart(), node.getStart());
  const comment =
    /\/\*\*((?:(?!\*\/)[^])*)\*\/\s*(?:\/\/.*\s*)*$/.exec(before) ??
    /^,? \/\/(.*)/.exec(text.slice(node.end));
  return comment?.[1]?.replaceAll(/\s*\n\s*\*?\s*/g, ' ').trim();
}
