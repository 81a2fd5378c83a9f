import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';

import { folderOf, productOf } from '../project/folders.js';
import { anchorsOf, brokenLinksOf, linksOf } from './links.js';

const ROOT = join(import.meta.dirname, '../..');
const INDEX = join(ROOT, 'runtime-node/docs/README.md');
const REFERENCE = join(ROOT, 'runtime-node/docs/reference.md');
const ARCHITECTURE = join(ROOT, 'core/docs/architecture.md');
const PARTS = ['core', 'sim', 'runtime-node'];
const READMES = PARTS.map((part) => `${part}/README.md`);
const FILES = [...PARTS, 'test', 'traces'].flatMap((part) =>
  readdirSync(join(ROOT, part), { recursive: true, encoding: 'utf8' }).map((name) => join(part, name)),
);
/** The task of an exercise becomes the README of a student's project, and is no page of the manual. */
const PAGES = FILES.filter((file) => file.endsWith('.md') && !file.endsWith('task.md'));

/** The folders whose subfolders a README lists. */
const GROUPS = /^\w[\w-]*\/(adapter|service|tester|tools)$/;

describe('the manual', () => {
  it.each(['README.md', ...PAGES])('has no broken link in %s', (page) => {
    expect(brokenLinksOf(join(ROOT, page))).toEqual([]);
  });

  it('has a link to every page in one of its indexes', () => {
    const indexes = [
      INDEX,
      REFERENCE,
      ARCHITECTURE,
      join(ROOT, 'runtime-node/docs/reference/typescript.md'),
      ...READMES.map((page) => join(ROOT, page)),
    ];
    const linked = new Set([INDEX, ...indexes.flatMap(linksOf).map(({ target }) => target)]);

    expect(PAGES.length).toBeGreaterThan(30);
    expect(PAGES.filter((page) => !linked.has(join(ROOT, page)))).toEqual([]);
  });

  it('has a short README and short guides', () => {
    const words = (pages: readonly string[]) =>
      pages.flatMap((page) => readFileSync(resolve(ROOT, page), 'utf8').trim().split(/\s+/)).length;

    expect(readFileSync(join(ROOT, 'README.md'), 'utf8').split('\n').length).toBeLessThanOrEqual(150);
    expect(words(linksOf(INDEX).map(({ target }) => target))).toBeLessThanOrEqual(40_000);
  });

  it.each(PARTS)('lists the folders of %s in its README, each under its product', (part) => {
    const foldersIn = (parent: string): readonly string[] =>
      readdirSync(join(ROOT, parent), { withFileTypes: true })
        .filter((entry) => entry.isDirectory() && entry.name !== 'docs')
        .map(({ name }) => `${parent}/${name}`)
        .flatMap((folder) => (GROUPS.test(folder) ? foldersIn(folder) : folder));
    const folders = foldersIn(part).filter(
      (folder) => !existsSync(join(ROOT, folder, 'index.ts')) || folderOf(folder) !== undefined,
    );
    const headings = {
      framework: 'The framework',
      tester: 'The tester of services',
      store: 'The store',
      tools: 'Tools of all three',
    };

    const listed = readFileSync(join(ROOT, part, 'README.md'), 'utf8')
      .split('\n## ')
      .flatMap((section) =>
        (section.match(/(?<=^- `)[\w/-]+/gm) ?? []).map(
          (name) => `${part}/${name}: ${section.split('\n')[0]}`,
        ),
      );

    expect(listed.sort()).toEqual(
      folders.map((folder) => `${folder}: ${headings[productOf(folder)]}`).sort(),
    );
  });

  it('has the same figures next to etcd in the README as on the page on performance', () => {
    const rowsOf = (file: string) =>
      [...readFileSync(join(ROOT, file), 'utf8').matchAll(/^\|(.+?)\| +(\d.*?)\| +(\d.*?)\|/gm)].map((row) =>
        row.slice(1).map((cell) => cell.trim()),
      );

    const headlines = rowsOf('README.md');

    expect(headlines).not.toEqual([]);
    expect(rowsOf('runtime-node/docs/performance.md')).toEqual(expect.arrayContaining(headlines));
  });

  it('keeps the pages that releases have named in messages, and in the files of their users', () => {
    const named = [
      ...'failures http-service own-machine page postgres programs request-replay two-commands'
        .split(' ')
        .map((name) => `sim/docs/${name}.md`),
      ...'deployment getting-started install monitoring replicated retries scripts'
        .split(' ')
        .map((name) => `runtime-node/docs/${name}.md`),
      'runtime-node/examples/README.md',
    ];

    expect(PAGES).toEqual(expect.arrayContaining(named));
    expect(anchorsOf(join(ROOT, 'sim/docs/own-machine.md'))).toContain('2-or-with-actors');
  });

  it('has no page between the source files, except the README of each part', () => {
    expect(
      PAGES.filter((page) => !/^(\w[\w-]*\/docs|runtime-node\/examples|test|traces)\//.test(page)),
    ).toEqual(READMES);
  });

  it('has every page that source files, help texts and manifests name', () => {
    const named = FILES.filter((file) => /\.(tsx?|yaml)$/.test(file)).flatMap(
      (file) =>
        readFileSync(join(ROOT, file), 'utf8').match(/\b(core|sim|runtime-node)\/[\w/-]+\.md\b/g) ?? [],
    );

    expect(named.length).toBeGreaterThan(0);
    expect(named.filter((page) => !existsSync(join(ROOT, page)))).toEqual([]);
  });
});
