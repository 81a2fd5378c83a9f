/**
 * Makes one script of a program and its packages. Each evaluation of the script is a new process with new module state. Importing the files
 * again would not do: Node keeps every imported module for ever.
 */

import { readFile } from 'node:fs/promises';
import { createRequire, isBuiltin } from 'node:module';
import { dirname, extname } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Loader, type Plugin } from 'esbuild';
import { IS_MAIN_REALM } from '../support/realm.js';
import { countSteps } from './count-steps.js';

/** Plain data, so that it can go to another thread. */
export interface Bundle {
  readonly file: string;
  readonly code: string;
  /** Its sources are relative to the folder of `file`. */
  readonly sourceMap: string;
  /** The paths of the modules that are not in the script. */
  readonly shared: readonly string[];
}

const WS = createRequire(import.meta.url).resolve('ws');

/** The global `WebSocket` is an `EventTarget` around the client of the `ws` package, which is evaluated at its first use. */
function entryFor(file: string): string {
  return `import ${JSON.stringify(WEB_SOCKET)}; import ${JSON.stringify(file)};`;
}
const WEB_SOCKET = 'wavetank:web-socket';
const WEB_SOCKET_CODE = `
let Client;
Object.defineProperty(globalThis, 'WebSocket', {
  configurable: true,
  set: (other) => void (Client = other),
  get: () => Client ??= define(require(${JSON.stringify(WS)})),
});
function define(Ws) {
  class WebSocket extends EventTarget {
    #socket;
    constructor(url, protocols) {
      super();
      this.#socket = new Ws(url, protocols, { perMessageDeflate: false });
      this.#socket.binaryType = 'blob';
      for (const type of ['open', 'message', 'error', 'close']) {
        this['on' + type] = null;
        this.addEventListener(type, (event) => this['on' + type]?.(event));
        this.#socket.addEventListener(type, ({ data, code, reason, wasClean, message, error }) => {
          const fields = { close: { code, reason, wasClean }, error: { message, error } }[type];
          this.dispatchEvent(type === 'message' ? new MessageEvent(type, { data }) : Object.assign(new Event(type), fields));
        });
      }
    }
    send(data) { this.#socket.send(data); }
    close(code, reason) { this.#socket.close(code, reason); }
    get binaryType() { return this.#socket.binaryType; }
    set binaryType(type) { this.#socket.binaryType = type; }
    get bufferedAmount() { return this.#socket.bufferedAmount; }
    get extensions() { return this.#socket.extensions; }
    get protocol() { return this.#socket.protocol; }
    get readyState() { return this.#socket.readyState; }
    get url() { return this.#socket.url; }
  }
  const states = { CONNECTING: 0, OPEN: 1, CLOSING: 2, CLOSED: 3 };
  Object.assign(WebSocket.prototype, states);
  return Object.assign(WebSocket, states);
}`;

export interface BundleOptions {
  /** Whether a file is an ES module without state or default export, so that all processes can use the same instance. */
  readonly isShared?: (path: string) => boolean;
  /** Leaves out what is loaded only by `import()`. Such an import then fails. */
  readonly omitsLazyModules?: boolean;
  /** Expressions that replace global names. */
  readonly define?: Readonly<Record<string, string>>;
}

/** @throws Error with the messages of the bundler. */
export async function bundleProgram(file: string, options: BundleOptions = {}): Promise<Bundle> {
  const { isShared = () => false, omitsLazyModules = false, define } = options;
  const shared = new Set<string>();
  const { outputFiles } = await build({
    stdin: { contents: entryFor(file), resolveDir: dirname(file) },
    absWorkingDir: dirname(file),
    outfile: 'program.js',
    bundle: true,
    write: false,
    // Only this format has top-level await. The plugin leaves no import in it.
    format: 'esm',
    platform: 'node',
    // The same code for every version of Node.
    target: 'node20',
    sourcemap: 'external',
    sourcesContent: false,
    legalComments: 'none',
    logLevel: 'silent',
    // A real `import()` needs the real event loop. `countSteps` needs strings of one line.
    supported: { 'dynamic-import': false, 'template-literal': false },
    define: {
      'import.meta': '__importMeta',
      __dirname: '__importMeta.dirname',
      __filename: '__importMeta.filename',
      fetch: 'globalThis.fetch',
      WebSocket: 'globalThis.WebSocket',
      ...define,
    },
    plugins: [
      modules(file, isShared, shared),
      ...(omitsLazyModules ? [OMIT_LAZY_MODULES] : []),
      OPTIONAL_PACKAGES,
    ],
  });
  const textOf = (extension: string): string =>
    outputFiles.find(({ path }) => path.endsWith(extension))?.text ?? '';
  return { file, code: countSteps(textOf('.js')), sourceMap: textOf('.map'), shared: [...shared] };
}

const OMIT_LAZY_MODULES: Plugin = {
  name: 'omit lazy modules',
  setup: (bundler) =>
    bundler.onResolve({ filter: /./ }, ({ kind }) =>
      kind === 'dynamic-import' ? { external: true } : undefined,
    ),
};

/** As in Node, a package that is not installed is an error only when `require` or `import()` is called for it. */
const OPTIONAL_PACKAGES: Plugin = {
  name: 'optional packages',
  setup: (bundler) =>
    bundler.onResolve({ filter: /^[@\w]/ }, async ({ path, kind, importer, resolveDir, pluginData }) => {
      if (pluginData === 'again' || (kind !== 'require-call' && kind !== 'dynamic-import')) return undefined;
      const { errors } = await bundler.resolve(path, { kind, importer, resolveDir, pluginData: 'again' });
      return errors.length > 0 ? { external: true } : undefined;
    }),
};

/** Without this declaration, `require` is the bundler's own, and what it loads gets into the bundle. */
const OWN_REQUIRE = /\b(?:const|let|var) require = (?:\w+\.)?createRequire\(import\.meta\.url\)(?=;|\r?\n)/;

const LOADERS: Readonly<Record<string, Loader>> = { '.ts': 'ts', '.mts': 'ts', '.cts': 'ts', '.tsx': 'tsx' };

function modules(entry: string, isShared: (path: string) => boolean, shared: Set<string>): Plugin {
  const required = (name: string): { contents: string } => ({
    contents: `module.exports = __load(${JSON.stringify(name)});`,
  });
  return {
    name: 'simulated modules',
    setup(bundler) {
      bundler.onResolve({ filter: /^[\w:/-]+$/ }, ({ path }) => {
        if (path === WEB_SOCKET) return { path, namespace: 'global' };
        return isBuiltin(path) || path.startsWith('node:') ? { path, namespace: 'builtin' } : undefined;
      });
      bundler.onLoad({ filter: /./, namespace: 'global' }, () => ({
        contents: WEB_SOCKET_CODE,
        resolveDir: dirname(WS),
      }));
      bundler.onLoad({ filter: /./, namespace: 'builtin' }, ({ path }) => required(path));
      bundler.onLoad({ filter: /\.node$/, namespace: 'file' }, ({ path }) => required(path));
      bundler.onLoad({ filter: /\.([cm]?[jt]s|tsx)$/, namespace: 'file' }, async ({ path }) => {
        if (path !== entry && isShared(path)) {
          shared.add(path);
          const names = await exportsOf(path);
          return { contents: `export const { ${names.join(', ')} } = __load(${JSON.stringify(path)});` };
        }
        const text = await readFile(path, 'utf8');
        const isMain = path === entry;
        if (!/import\.meta|__dirname|__filename|require\.main/.test(text)) return undefined;
        const meta = { url: pathToFileURL(path).href, filename: path, dirname: dirname(path), main: isMain };
        // On the first line, so that all lines keep their numbers.
        const code = text
          .replace(/^#!/, '//')
          .replace(OWN_REQUIRE, '')
          .replace(/require\.main ===? module|module ===? require\.main/g, String(isMain));
        return {
          contents: `const __importMeta = ${JSON.stringify(meta)}; ${code}`,
          loader: LOADERS[extname(path)] ?? 'js',
        };
      });
    },
  };
}

async function exportsOf(path: string): Promise<readonly string[]> {
  if (IS_MAIN_REALM) return Object.keys((await import(pathToFileURL(path).href)) as object);
  // Jest in its default mode cannot import an ES module. The text is enough, because the built core has no `export *`.
  const { metafile } = await build({
    entryPoints: [path],
    format: 'esm',
    metafile: true,
    write: false,
    logLevel: 'silent',
  });
  return Object.values(metafile.outputs).flatMap(({ exports }) => exports);
}
