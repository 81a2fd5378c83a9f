/** Internal modules that the code for files and the code for the network both get in place of the real ones. */

import type { Module } from '../node/refusing.js';
import { imitation, memberOf, withReplaced } from './imitation.js';
import { internals } from './internals.js';

/** The flags that Node's code sees. Those of the real process must not change a run, and unlisted ones are off. */
const FLAGS: Readonly<Record<string, () => unknown>> = {
  '--max-http-header-size': () => 16_384,
  '--network-family-autoselection': () => true,
  '--network-family-autoselection-attempt-timeout': () => (parseInt(process.versions.node) < 25 ? 250 : 500),
  '--tls-cipher-list': () =>
    memberOf(
      'constants',
      internals().internalBinding('constants')['crypto'] as Module,
      'defaultCoreCipherList',
    ),
};

export function optionsModule(id: string): Module {
  return imitation(id, internals().requireBuiltin(id), {
    getOptionValue: (flag: string) => FLAGS[flag]?.(),
    getAllowUnauthorized: () => false,
  });
}

/** A simulated socket or file cannot go to a real thread. */
export function transferModule(id: string): Module {
  return withReplaced(id, internals().requireBuiltin(id), { 'markTransferMode?': () => undefined });
}
