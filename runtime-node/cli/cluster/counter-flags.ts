/** The flags that `restore` and `recover` share. */

import { InvalidArgumentError, Option } from 'commander';

import { DEFAULT_SKIP, MAX_SKIP } from '../../../core/backup/sequence-skip.js';
import { MAX_EXPIRES_MS } from '../../../core/operations/key-value-command.js';
import { wholeNumber } from '../shared/arguments.js';

export function skipOption(description: string): Option {
  return new Option('--skip <number>', description).argParser(upTo('--skip', MAX_SKIP)).default(DEFAULT_SKIP);
}

export function lockWaitOption(description: string): Option {
  const text = `${description} (default: the longest lease of up to 10 minutes that is held)`;
  return new Option('--lock-wait <ms>', text).argParser(upTo('--lock-wait', MAX_EXPIRES_MS));
}

function upTo(flag: string, most: number): (text: string) => number {
  return (text) => {
    const number = wholeNumber(flag, 0)(text);
    if (number > most) throw new InvalidArgumentError(`${flag} may be at most ${most}.`);
    return number;
  };
}
