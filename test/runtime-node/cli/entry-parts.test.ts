import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from 'vitest';
import { partFor, sourceOfPart } from '../../../runtime-node/service/modules/entry-parts.js';
import { ROOT, smallProject } from '../../project/small-project.js';

const urlOf = (file: string): string => pathToFileURL(join(ROOT, 'dist', file)).href;
const ENTRY = urlOf('runtime-node/wavetank.js');
const NAMED = "import { workloads as w, defineSystem } from 'wavetank';";

describe('a module gets', () => {
  it.each([
    NAMED,
    `${NAMED} import * as fs from 'node:fs'; new URL('.', import.meta.url); // import('wavetank')`,
    "import { workloads } from 'wavetank'; export { defineSystem as define } from 'wavetank';",
  ])('only the names that it imports: %s', (code) => {
    expect(sourceOfPart(partFor(ENTRY, code, 'wavetank'))).toBe(
      "export { defineSystem as defineSystem } from './service/machines/define.js';\n" +
        "export { workloads as workloads } from '../sim/workload/ready/index.js';\n",
    );
  });

  it.each([
    "import * as all from 'wavetank';",
    "import all from 'wavetank';",
    "import 'wavetank';",
    "import { defineSistem } from 'wavetank';",
    `${NAMED} export * from 'wavetank';`,
    `${NAMED} await import(name);`,
    `${NAMED} import.meta.resolve('wavetank');`,
    `${NAMED} const { resolve } = import.meta;`,
    `${NAMED} this is no JavaScript`,
  ])('the whole entry if it may need more: %s', (code) => {
    expect(partFor(ENTRY, code, 'wavetank')).toBe(ENTRY);
  });

  it('the whole entry if that has statements of its own', () => {
    const entry = urlOf('runtime-node/test/index.js');

    expect(partFor(entry, "import { check } from 'wavetank/test';", 'wavetank/test')).toBe(entry);
  });
});

it('a part has the same values as the whole entry', () => {
  const project = smallProject('wavetank');
  project.write({
    'whole.mjs': "export * as main from 'wavetank'; export * as core from 'wavetank/core';",
    'system.mjs': `import { WavetankError, entitySystem } from 'wavetank';
      import { createMachine } from 'wavetank/core';
      import { core, main } from './whole.mjs';
      const same = [WavetankError === main.WavetankError, entitySystem === main.entitySystem, createMachine === core.createMachine];
      throw new Error(\`same: \${same}\`);`,
  });

  const { output } = project.node(
    join(ROOT, 'dist/runtime-node/cli/main.js'),
    'sim',
    '--system',
    'system.mjs',
  );

  expect(output).toContain('same: true,true,true');
});
