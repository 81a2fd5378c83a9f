/** `mailServer`: the stand-in for a mail provider. */

import type { Program } from '../program.js';
import { checkOptions, standIn, type OutsideServiceOptions } from './stand-in.js';

/**
 * An SMTP server, as a host for `processes`. It listens on the ports 25, 465, 587, 1025 and 2525, with or without TLS, and takes every
 * password. A check's `mails` has each mail that it accepts.
 *
 * @throws TypeError that says what is wrong with an option.
 */
export function mailServer(options: OutsideServiceOptions = {}): Program {
  checkOptions('mailServer', options);
  return standIn('mail-program', options, [25, 465, 587, 1025, 2525]);
}
