/** `--accept` of the commands that judge without a sweep. */

import { Option } from 'commander';

export interface AcceptFlag {
  /** In the form of a definition's `accept`. */
  readonly accept?: Readonly<Record<string, string>>;
}

export function acceptOption(about: string): Option {
  return new Option('--accept <name>', `${about}; may be repeated`).argParser(
    (name, earlier: AcceptFlag['accept']) => ({ ...earlier, [name]: 'given to --accept' }),
  );
}
