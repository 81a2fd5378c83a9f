/** Reads the processes of PM2. A file of JavaScript is parsed and not run, so only its literals count. */

import { parse, type AnyNode } from 'acorn';
import { variablesOf } from '../compose.js';
import { fieldsOf } from '../packages.js';
import { readYaml } from '../yaml.js';
import { commandOf, countAt, listAt, textAt, valueAt, type Declaration } from './declaration.js';

/** The replicas of an app that has one for each core. */
const CORES = 2;

export function readPm2Data(text: string): readonly Declaration[] {
  const file = readYaml(text);
  return ('apps' in file ? listAt(file, 'apps') : 'script' in file ? [file] : Object.values(file)).flatMap(
    ofApp,
  );
}

export function readPm2Module(text: string): readonly Declaration[] {
  const nodes: unknown[] = [parse(text, { ecmaVersion: 'latest', sourceType: 'module' })];
  for (const node of nodes) for (const child of Object.values(fieldsOf(node))) nodes.push(child);
  return nodes
    .filter((node) => valueAt(node, 'type') === 'ObjectExpression')
    .flatMap((node) => ofApp(dataOf(node as AnyNode)));
}

/** Reads a script of package.json such as `pm2 start server.js -i 4`. */
export function readPm2Scripts(text: string): readonly Declaration[] {
  return Object.entries(fieldsOf(readYaml(text)['scripts'])).flatMap(([name, line]) => {
    const [, before, instances, after] =
      /\b(pm2\S* .*?)(?<= )(?:-i|--instances)[ =](\S+)(.*)/.exec(String(line)) ?? [];
    return instances === undefined ? [] : ofApp({ name, script: `${before}${after}`, instances });
  });
}

function ofApp(app: unknown): readonly Declaration[] {
  const script = textAt(app, 'script');
  if (script === '') return [];
  const { args, node_args: flags, env, env_production: inProduction } = fieldsOf(app);
  return [
    {
      name: textAt(app, 'name', 'script'),
      replicas: /^(?:max|0|-\d+)$/.test(textAt(app, 'instances')) ? CORES : countAt(app, 'instances'),
      command: /^\S+\.[cm]?[jt]s$/.test(script)
        ? commandOf('node', flags, script, args)
        : commandOf(script, args),
      context: textAt(app, 'cwd').replace(/^\/.*/s, '') || '.',
      env: { ...variablesOf(env), ...variablesOf(inProduction) },
      indexVariable: textAt(app, 'instance_var') || 'NODE_APP_INSTANCE',
    },
  ];
}

/** Gives each scalar as a text. `process.env.COUNT || 2` has its default. */
function dataOf(node: AnyNode): unknown {
  if (node.type === 'Literal') return String(node.value);
  if (node.type === 'UnaryExpression') return node.operator + String(dataOf(node.argument));
  if (node.type === 'LogicalExpression' && node.operator !== '&&') return dataOf(node.right);
  if (node.type === 'ArrayExpression') return node.elements.map((each) => each && dataOf(each));
  if (node.type !== 'ObjectExpression') return undefined;
  return Object.fromEntries(
    node.properties.flatMap((each) =>
      each.type === 'Property' ? [[textAt(each.key, 'name', 'value'), dataOf(each.value)]] : [],
    ),
  );
}
