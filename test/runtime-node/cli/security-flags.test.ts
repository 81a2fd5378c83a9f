import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

import { Command } from 'commander';
import { expect, it } from 'vitest';

import { securityFilesOf } from '../../../runtime-node/cli/cluster/security-flags.js';

const FILE = fileURLToPath(import.meta.url);

it.each([
  ['a file', FILE, /^--certs .* is a file: give its folder/],
  ['a folder without the certificate', dirname(FILE), /node-4\.crt \(--certs\)/],
])('--certs with %s is refused under its own name', (_, certs, problem) => {
  expect(() => securityFilesOf({ certs }, 4, new Command())).toThrow(problem);
});
