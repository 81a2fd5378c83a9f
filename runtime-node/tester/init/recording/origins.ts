/** Finds where the value of a variable comes from. That decides whether it is private, and its name does not. */

import { basename, dirname, join, relative, resolve } from 'node:path';
import { foldersFrom } from '../../../service/modules/manifest.js';
import { FROM_SHELL } from '../../requests/format.js';
import { ownFiles } from '../own-files.js';
import { fieldsOf } from '../packages.js';
import { EXAMPLE, namesIn, textIn, type Project } from '../project.js';
import { envVariables, type Variables } from '../saved-variables.js';
import { namesInText } from '../variables.js';

const ENV_FILE = /^\.env(?:[.-]|$)|\.env$/;
const PLACES = ['test', 'tests', 'config', 'env', 'envs', 'prisma'];
const FOR_TESTS = /(?:^|[.\-_/])(?:test(?:s|ing)?|e2e|ci|integration)(?:[.\-_/]|$)/;
const CODE = /\.(?:[cm]?[jt]sx?|prisma)$/;
const SHARED = /\.(?:ya?ml|sh|sql|json)$/;
/** Such a value tells nothing, wherever it comes from. */
const TRIVIAL = /^(?:|true|false|\d{1,3}|localhost|127\.0\.0\.1|0\.0\.0\.0)$/;
/** A shorter value can be in a file by chance. */
const DISTINCT_LENGTH = 16;

export class Origins {
  /** The variables of each `.env` file, those for tests first. */
  readonly files: readonly (readonly [file: string, values: Variables])[];
  readonly #shared: readonly string[];
  readonly #sharedFiles: readonly string[];
  readonly #named: ReadonlySet<string>;

  constructor(
    readonly project: Project,
    readonly shell: NodeJS.ProcessEnv,
  ) {
    const { folder, tool, manifest, code, settings, examples } = project;
    const own = ownFiles(folder).filter(
      (name) => !basename(name).startsWith('wavetank') && !/[-.]lock\./.test(name),
    );
    const inScripts = Object.values(fieldsOf(manifest['scripts']))
      .join(' ')
      .split(/[\s='"]+/);
    const places = [
      ...foldersFrom(folder).filter((each) => each.length >= tool.root.length || each === dirname(folder)),
      ...[
        ...PLACES,
        ...[...own, ...inScripts].filter((name) => ENV_FILE.test(basename(name))).map(dirname),
      ].map((place) => resolve(folder, place)),
    ];
    this.files = [...new Set(places)]
      .flatMap((place) =>
        namesIn(place, ENV_FILE).map((name) => relative(folder, join(place, name)).replaceAll('\\', '/')),
      )
      .sort((a, b) => Number(FOR_TESTS.test(b)) - Number(FOR_TESTS.test(a)))
      .map((name) => [name, envVariables([textIn(folder, name)])]);
    this.#sharedFiles = this.files.flatMap(([name]) =>
      EXAMPLE.test(basename(name)) || (FOR_TESTS.test(name) && own.includes(name)) ? name : [],
    );
    const textsOf = (kind: RegExp): readonly string[] =>
      own.filter((name) => kind.test(name)).map((name) => textIn(folder, name));
    const sources = textsOf(CODE);
    this.#shared = [...sources, ...textsOf(SHARED)];
    this.#named = new Set([
      ...[code, settings, ...sources].flatMap((text) => [
        ...namesInText(text),
        ...(text.match(/(?<=\benv\.)\w+/g) ?? []),
      ]),
      ...inScripts,
      ...[examples, ...this.files.map(([, values]) => values)].flatMap((values) => Object.keys(values)),
    ]);
  }

  /** Whether the project's code, scripts or files of variables name this variable. */
  isNamed(name: string): boolean {
    return this.#named.has(name);
  }

  /** The file from which the value can be read again, or `FROM_SHELL`. Undefined if the tests have computed it. */
  originOf(name: string, value: string): string | undefined {
    return (
      this.files.find(([, values]) => values[name] === value)?.[0] ??
      (this.shell[name] === value ? FROM_SHELL : undefined)
    );
  }

  /** Whether the files that the developers share give this value to this variable. */
  isShared(name: string, value: string): boolean {
    if (TRIVIAL.test(value) || this.project.examples[name] === value) return true;
    const holders = this.files.filter(([, values]) => values[name] === value).map(([file]) => file);
    if (holders.some((file) => EXAMPLE.test(basename(file)))) return true;
    // A value of the developer's `.env` or shell counts as theirs, even if `.env.test` has a copy, or the code has the same word.
    if (this.shell[name] === value || holders.some((file) => !this.#sharedFiles.includes(file)))
      return value.length >= DISTINCT_LENGTH && this.isInSharedFiles(value);
    return (
      holders.length > 0 ||
      this.#shared.some(
        (text) => text.includes(value) && (text.includes(name) || value.length >= DISTINCT_LENGTH),
      )
    );
  }

  /** Whether the text stands in the shared code, so that a request may have it from there. */
  isInSharedFiles(value: string): boolean {
    const word = new RegExp(String.raw`(?<![A-Za-z\d])${value.replace(/\W/g, '\\$&')}(?![A-Za-z\d])`);
    return this.#shared.some((text) => text.includes(value) && word.test(text));
  }
}
