/** The command line of `node`. */

export interface NodeCall {
  readonly execArgv: readonly string[];
  /** The words after the flags: the file and its arguments, or only the arguments if `code` is set. */
  readonly rest: readonly string[];
  readonly code: string | undefined;
  readonly prints: boolean;
  readonly tellsVersion: boolean;
  readonly isModule: boolean;
  readonly preload: readonly string[];
  readonly envFiles: readonly string[];
  /** The first flag whose value is missing. */
  readonly incomplete: string | undefined;
  /** The first flag that makes Node do something other than run the program. */
  readonly refused: string | undefined;
  /** The ignored flags that might have changed the program's behaviour. */
  readonly ignored: readonly string[];
}

const WITH_VALUE =
  /^(-[erC]|--(eval|require|import|input-type|env-file(-if-exists)?|conditions|(experimental-)?loader|title|(inspect|debug)-port|disable-warning|unhandled-rejections|dns-result-order|max-http-header-size|redirect-warnings|diagnostic-dir))$/;
const OTHER_MODES =
  /^(-[cih]?|--(check|interactive|help|test|watch|watch-path|run|v8-options|prof-process|build-snapshot))$/;
/** Flags that are safe to ignore: they concern memory, debugging and warnings. */
const HARMLESS =
  /^--(max[-_](old|semi)[-_]space[-_]size|stack[-_](size|trace[-_]limit)|inspect.*|debug-port|enable-source-maps|no-(warnings|deprecation)|disable-warning|trace-.*|experimental-(strip-types|require-module|detect-module|vm-modules))$/;

/** @param options the variable `NODE_OPTIONS`. */
export function parseNodeCall(args: readonly string[], options = ''): NodeCall {
  const fromOptions = (options.match(/(?:[^\s"]|"(?:[^"\\]|\\.)*")+/g) ?? []).map((word) =>
    word.replace(/"((?:[^"\\]|\\.)*)"/g, (_, text: string) => text.replace(/\\(.)/g, '$1')),
  );
  const { flags: own, count } = flagsIn(args);
  const flags = [...flagsIn(fromOptions).flags, ...own];
  const valuesOf = (...names: string[]): string[] =>
    flags.flatMap(([name, value]) => (names.includes(name) && value !== undefined ? [value] : []));
  const names = flags.map(([name]) => name);
  const understood = /^(-[eprv]|--(eval|print|require|import|version|input-type|env-file))$/;
  return {
    execArgv: args.slice(0, count),
    rest: args.slice(args[count] === '--' ? count + 1 : count),
    code: valuesOf('-e', '--eval', '-p', '--print').at(-1),
    prints: names.includes('-p') || names.includes('--print'),
    tellsVersion: names.includes('-v') || names.includes('--version'),
    isModule: valuesOf('--input-type').at(-1) === 'module',
    preload: [...valuesOf('-r', '--require'), ...valuesOf('--import')],
    envFiles: valuesOf('--env-file'),
    incomplete: flags.find(([name, value]) => WITH_VALUE.test(name) && value === undefined)?.[0],
    refused: names.find((name) => OTHER_MODES.test(name)),
    ignored: names.filter((name) => !understood.test(name) && !HARMLESS.test(name)),
  };
}

type Flag = readonly [name: string, value: string | undefined];

/** Parses the leading flags. `count` is the number of words that they take. */
function flagsIn(words: readonly string[]): { readonly flags: readonly Flag[]; readonly count: number } {
  const flags: Flag[] = [];
  let count = 0;
  for (let word; (word = words[count] ?? '').startsWith('-') && word !== '--';) {
    const [given = '', inline] = word.startsWith('--') ? word.split(/=(.*)/s, 2) : [word];
    const name = given === '-pe' ? '-p' : given;
    const next = words[(count += 1)];
    const takesNext =
      inline === undefined &&
      next !== undefined &&
      (WITH_VALUE.test(name) || (/^(-p|--print)$/.test(name) && !next.startsWith('-')));
    flags.push([name, takesNext ? next : inline]);
    if (takesNext) count += 1;
  }
  return { flags, count };
}
