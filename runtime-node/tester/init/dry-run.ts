/**
 * Observes which commands a script starts, in which folders and with which variables. A restricted Bash runs the script. It finds no
 * program, and can neither name one by its path nor write a file. So each command is only reported, and counts as a success.
 */

import { spawnSync } from 'node:child_process';

/**
 * It reports the folder, the exported variables and the words of a command. One that reads a pipe only filters output.
 * An absolute folder is that of a container, and is ignored.
 */
const PRELUDE = String.raw`
command_not_found_handle() {
  [ -p /dev/stdout ] && echo "\$($*)"
  [ -p /dev/stdin ] && mapfile && return 0
  printf '%s\0' "$_place" >&3
  for _name in $(compgen -e); do declare -n _value=$_name; printf '%s\0' "$_name=$_value" >&3; done
  printf '%s\0' "$@" $'\1' >&3
}
cd() { [[ $1 == /* ]] || _place="$_place/$1"; }
pwd() { echo "$_place"; }
dirname() { [[ $1 =~ (.*)/ ]] && echo "$BASH_REMATCH." || echo .; }
_place=.
readonly PATH=/dev/null BASH_CMDS
export -n PWD OLDPWD SHLVL
enable -n . source eval exec hash kill trap history fc suspend enable
set -fr
`;
/** A restricted shell can still read a file or a socket. Commands in the background have no order. The rest is for Windows. */
const UNOBSERVABLE = /<|(?<![&>])&(?![&>])|\\\w|\bset \w+=/;
const LIMITS = { timeout: 10_000, maxBuffer: 1 << 16 };

export interface ShellCommand {
  /** From the folder in which the script has begun. */
  readonly place: string;
  /** They begin with its variables, as `NAME=value`. */
  readonly words: readonly string[];
}

/**
 * Undefined without Bash 4.3, or if the script needs more than such a run allows.
 *
 * @param argv the name of the script's file and its arguments. Without a file, a variable must have a value or a default.
 */
export function dryRun(
  script: string,
  cwd: string,
  argv: readonly string[] = [],
): readonly ShellCommand[] | undefined {
  if (UNOBSERVABLE.test(script) || script.includes('\0')) return undefined;
  const { status, stderr, output } = spawnSync(
    '/bin/bash',
    ['--norc', argv.length === 0 ? '-uc' : '-c', PRELUDE + script, ...argv],
    { ...LIMITS, cwd, env: {}, encoding: 'utf8', stdio: ['ignore', 'ignore', 'pipe', 'pipe'] },
  );
  if (status !== 0 || stderr !== '') return undefined;
  return String(output[3])
    .split('\0\x01\0')
    .slice(0, -1)
    .map((report) => {
      const [place = '.', ...words] = report.split('\0');
      return { place, words };
    });
}
