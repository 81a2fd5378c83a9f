/** The flags that `restore` and `recover` share. */

import { InvalidArgumentError, Option } from 'commander';

import { MAX_EXPIRES_MS } from '../../../core/operations/key-value-command.js';
import { MAX_SKIP } from '../../../core/partition/sequence-skip.js';
import { wholeNumber } from '../shared/arguments.js';

export function skipOption(description: string): Option {
  const text = `${description} (default: a million, and a million for each second of its age)`;
  return new Option('--skip <number>', text).argParser(upTo('--skip', MAX_SKIP));
}

export function lockWaitOption(): Option {
  const text =
    'how long the new cluster grants no lock (default: the longest lease that the old one was asked for)';
  return new Option('--lock-wait <ms>', text).argParser(upTo('--lock-wait', MAX_EXPIRES_MS));
}

function upTo(flag: string, most: number): (text: string) => number {
  return (text) => {
    const number = wholeNumber(flag, 0)(text);
    if (number > most) throw new InvalidArgumentError(`${flag} may be at most ${most}.`);
    return number;
  };
}
