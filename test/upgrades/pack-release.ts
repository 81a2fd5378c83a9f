/**
 * Compiles an earlier release from the history of this repository, and writes its files into one compressed JSON object. That file is
 * committed, so the tests need no git and no history.
 *
 *     npm run build && node dist/test/upgrades/pack-release.js 2   # the newest cluster version that it knows
 */

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { brotliCompressSync } from 'node:zlib';
import ts from 'typescript';

import { ROOT } from '../tools/bug-bank/mutant.js';
import { packedRelease, RELEASE_COMMITS, type ReleaseNumber } from './release.js';

const release = Number(process.argv[2]) as ReleaseNumber;
if (!(release in RELEASE_COMMITS)) {
  process.stderr.write(
    `name a release by its cluster version: ${Object.keys(RELEASE_COMMITS).join(' or ')}\n`,
  );
  process.exit(2);
}
const commit = RELEASE_COMMITS[release];
const compilerOptions = {
  target: ts.ScriptTarget.ES2023,
  module: ts.ModuleKind.ESNext,
  verbatimModuleSyntax: true,
  removeComments: true,
};

function git(...args: readonly string[]): string {
  return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' });
}

const files: Record<string, string> = {};
const names = git('ls-tree', '-r', '--name-only', commit, 'package.json', 'core', 'sim', 'runtime-node');
for (const name of names.split('\n').filter((one) => /(?<!\.d)\.(ts|proto)$|^package\.json$/.test(one))) {
  const text = git('show', `${commit}:${name}`);
  if (name.endsWith('.ts'))
    files[`dist/${name.replace(/ts$/, 'js')}`] = ts.transpileModule(text, { compilerOptions }).outputText;
  else files[name] = text;
}
writeFileSync(packedRelease(release), brotliCompressSync(JSON.stringify(files)));
