/** TypeScript to JavaScript, with the compiler of `tsx` and the options of the file's `tsconfig.json`. */

import { createRequire } from 'node:module';
import type * as Esbuild from 'esbuild';
import { isInPackage, tsconfigOf } from './local-imports.js';

export interface Compiled {
  readonly code: string;
  /** A source map, whose one source is the path of the file. */
  readonly map: string;
  /** Whether `tsc` would compile `import * as x` to a bare `require`, whose result can be called. */
  readonly lacksInterop?: boolean;
}

/** The module format of the compiled code. With `either`, imports and exports stay as they are written. */
export type Format = 'commonjs' | 'module' | 'either';

/** @throws SyntaxError with the position. */
export function compileTypes(text: string, file: string, format: Format): Compiled {
  const compilerOptions = (isInPackage(file) ? null : tsconfigOf(file))?.config.compilerOptions ?? {};
  const mayBeDecorated = /(?:^|[(,{;]|\bexport)\s*@[\w$(]/m.test(text);
  if (compilerOptions.emitDecoratorMetadata === true && mayBeDecorated)
    return withMetadata(text, file, format, compilerOptions);
  // esbuild is loaded lazily, because loading takes time.
  const { transformSync } = createRequire(import.meta.url)('esbuild') as typeof Esbuild;
  try {
    const { code, map } = transformSync(text, {
      loader: /(?:tsx?|jsx?|json)$/.exec(file)?.[0] as Esbuild.Loader,
      ...(format !== 'either' && { format: format === 'module' ? 'esm' : 'cjs' }),
      target: `node${process.versions.node}`,
      sourcefile: file,
      keepNames: true,
      sourcemap: 'external',
      sourcesContent: false,
      tsconfigRaw: { compilerOptions } as Esbuild.TsconfigRaw,
    });
    const { module = 'commonjs', esModuleInterop } = compilerOptions;
    return { code, map, lacksInterop: /^commonjs$/i.test(module) && esModuleInterop !== true };
  } catch (error) {
    const [first] = (error as Partial<Esbuild.TransformFailure>).errors ?? [];
    if (!first?.location) throw error;
    const { line, column, lineText } = first.location;
    throw new SyntaxError(`${first.text}\n${file}:${line}\n${lineText}\n${' '.repeat(column)}^`);
  }
}

/**
 * Whether compiled code only passes an imported name on: in a list of exports, or as decorator metadata. Such a name may be a
 * type. `tsc` drops its import, but a compiler that sees one file at a time cannot.
 */
export function mayBeType(name: string, code: string): boolean {
  return !code
    .replace(
      /^(?:import|export) [^{;\n=(]*?(?<=port |, )\{[^}]*\}|typeof ([\w$]+) !== "undefined" && \1/gm,
      '',
    )
    .replace(/\/\*[^]*?\*\/|\/\/.*|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'/g, '')
    .split(/[^\w$]+/)
    .includes(name);
}

export function mapComment(map: object): string {
  return `//# ${'sourceMappingURL'}=data:application/json;base64,${Buffer.from(JSON.stringify(map)).toString('base64')}`;
}

type Transpile = (
  text: string,
  options: object,
) => {
  readonly outputText: string;
  readonly sourceMapText: string;
  readonly diagnostics: readonly { readonly start?: number; readonly messageText: string }[];
};

/** esbuild cannot emit the types of decorated members, so the project's own compiler does. */
function withMetadata(text: string, file: string, format: Format, options: object): Compiled {
  const { outputText, sourceMapText, diagnostics } = compilerFor(file)(text, {
    fileName: file,
    reportDiagnostics: true,
    compilerOptions: {
      target: 'es2021',
      esModuleInterop: 'module' in options && /^node/i.test(String(options.module)) ? true : undefined,
      ...options,
      module: format === 'module' ? 'esnext' : 'commonjs',
      moduleResolution: undefined,
      sourceMap: true,
      inlineSourceMap: false,
    },
  });
  const problem = diagnostics.find(({ start }) => start !== undefined);
  if (problem !== undefined)
    throw new SyntaxError(
      `${problem.messageText}\n${file}:${text.slice(0, problem.start).split('\n').length}`,
    );
  return {
    code: withEnumTypes(outputText.replace(/\/\/# sourceMappingURL=\S+$/, '')),
    map: JSON.stringify({ ...(JSON.parse(sourceMapText) as object), sourceRoot: '', sources: [file] }),
  };
}

const TYPE_OF_ENUM = `
function __typeOfEnum(members) {
  const kinds = Object.keys(members || {}).filter((name) => String(+name) !== name).map((name) => typeof members[name]);
  const are = (kind) => kinds.length > 0 && kinds.every((each) => each === kind);
  return are('string') ? String : are('number') ? Number : Object;
}
`;

/**
 * `tsc` gives an enum the metadata `String` or `Number`, from which an ORM takes a column's type. For an enum of another file,
 * `transpileModule` emits `Object`, so its members decide at run time.
 */
function withEnumTypes(code: string): string {
  const changed = code.replace(/(\) === "function" \? (_\w+) : )Object\b/g, '$1__typeOfEnum($2)');
  return changed === code ? code : changed + TYPE_OF_ENUM;
}

function compilerFor(file: string): Transpile {
  for (const name of ['typescript', '@typescript/typescript6']) {
    try {
      const { transpileModule } = createRequire(file)(name) as { readonly transpileModule?: Transpile };
      if (transpileModule !== undefined) return transpileModule;
    } catch {
      // This compiler is not installed.
    }
  }
  const error = new Error(
    `${file} needs a TypeScript compiler up to version 6, because its tsconfig.json has emitDecoratorMetadata. ` +
      'Run `npm install --save-dev @typescript/typescript6`, or build the project and name the built file',
  );
  // The frames are all Wavetank's, and say nothing about the cause.
  throw Object.assign(error, { stack: String(error) });
}
