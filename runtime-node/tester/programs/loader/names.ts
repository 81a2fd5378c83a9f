/** Paths, URLs and package names of modules. A simulated host has the paths of Linux on every system. */

import { fileURLToPath, pathToFileURL } from 'node:url';

export function urlOf(path: string): string {
  return pathToFileURL(path, { windows: false }).href;
}

export function pathOf(name: string | URL): string {
  const text = String(name);
  return text.startsWith('file:') ? fileURLToPath(text, { windows: false }) : text;
}

/** The package that a path, or the path in a line of a stack trace, belongs to. */
export function packageNameIn(text: string): string | undefined {
  return /.*node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/.exec(text)?.[1];
}

export function codedError(code: string, message: string, Class: ErrorConstructor = Error): Error {
  return Object.assign(new Class(message), { code });
}
