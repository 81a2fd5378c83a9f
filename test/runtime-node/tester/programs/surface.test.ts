import { execFileSync } from 'node:child_process';
import { builtinModules, isBuiltin } from 'node:module';
import { describe, expect, it } from 'vitest';
import { runWith, useFolder, valuesOf } from './support.js';

const folder = useFolder();

/** Older versions of Node do not list those that need the prefix. */
const MODULES = [...builtinModules, 'test', 'test/reporters', 'sea', 'sqlite']
  .map((name) => name.replace(/^(node:)?/, 'node:'))
  .filter((name) => isBuiltin(name));

const OWNERS = `{
  globalThis,
  performance,
  crypto,
  subtle: crypto.subtle,
  navigator: globalThis.navigator ?? {},
  ...Object.fromEntries(${JSON.stringify(MODULES)}.map((name) => [name, process.getBuiltinModule(name)])),
}`;

/** The public names of each owner in a new real process. */
function realNames(): Record<string, string[]> {
  const script = `const names = {};
    for (const [name, owner] of Object.entries(${OWNERS})) {
      const keys = Object.getOwnPropertyNames(owner);
      if (!name.startsWith('node:')) for (const key in owner) keys.push(key);
      names[name] = keys.filter((key) => !key.startsWith('_') && !(key === 'localStorage' && owner[key] === undefined));
    }
    console.log(JSON.stringify(names));`;
  const options = { input: script, encoding: 'utf8', stdio: 'pipe', env: {} } as const;
  return JSON.parse(execFileSync(process.execPath, ['--input-type=module'], options)) as Record<
    string,
    string[]
  >;
}

describe('the built-in modules and globals', () => {
  it('have no member that is missing or unclassified', async () => {
    const names = realNames();
    const a = await folder.program(`const owners = ${OWNERS};
      for (const [name, keys] of Object.entries(${JSON.stringify(names)})) {
        const isThere = (key) => name === 'globalThis' ? key === 'undefined' || globalThis[key] !== undefined : key in owners[name];
        const open = keys.filter((key) => !isThere(key) || owners[name][key]?.isUnclassified);
        if (open.length > 0) note({ value: name + ': ' + open.join(' ') });
      }`);

    expect(names['node:crypto']).toContain('sign');
    expect(await valuesOf({ a })).toEqual([]);
  });

  it('have the parser of HTTP as a binding, whose patches stay in their process', async () => {
    const a = await folder.program(`const { HTTPParser, methods } = process.binding('http_parser');
      const parser = new HTTPParser();
      parser.initialize(HTTPParser.REQUEST, {});
      parser[HTTPParser.kOnHeadersComplete] = (_major, _minor, _headers, method, url) =>
        note({ value: [methods[method], url, 'isPatched' in parser].join(' ') });
      parser.execute(Buffer.from('PUT /a HTTP/1.1\\r\\n\\r\\n'));
      methods.length = 0;
      HTTPParser.prototype.isPatched = true;`);

    expect(await valuesOf({ a, b: a })).toEqual(['PUT /a false', 'PUT /a false']);
  });

  it.each([
    ['v8', 'writeHeapSnapshot'],
    ['test', 'describe'],
  ])('refuse %s.%s by name', async (name, key) => {
    const a = await folder.program(`import module from 'node:${name}'; try { module.${key}(); } catch {}`);

    expect((await runWith({ a })).failure?.detail).toContain(`${name}.${key} is not simulated`);
  });
});
