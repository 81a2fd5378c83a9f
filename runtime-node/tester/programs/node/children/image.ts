/** The program image that a child process runs, and the error of a failed start. */

import type { NodeCall } from './node-flags.js';
import type { Pipeline } from './shell-syntax.js';

export type Variables = Readonly<Record<string, string>>;

export interface Output {
  readonly type: 'Output';
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
  readonly delayMs: number;
}

export type Image =
  | { readonly type: 'Node'; readonly call: NodeCall }
  | { readonly type: 'Shell'; readonly name: string; readonly pipelines: readonly Pipeline[] }
  | Output;

export type StartError = 'ENOENT' | 'EACCES' | 'EAGAIN' | 'EBADF' | 'EPERM' | 'ENOTDIR';

export function output(members: Partial<Omit<Output, 'type'>> = {}): Output {
  return { type: 'Output', stdout: '', stderr: '', exitCode: 0, delayMs: 0, ...members };
}
