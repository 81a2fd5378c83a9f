/** The error message for a call that is not simulated. */

import { packageNameIn } from '../loader/names.js';

/** @param frames the stack of the call, with a line break before each frame. */
export function refusalText(call: string, remedy: string, frames: string): string {
  const names = frames.split('\n').slice(1).map(packageNameIn);
  // The packages on the stack, from the one that made the call to the one that the user's code has called.
  const chain = names.slice(0, [...names, undefined].indexOf(undefined));
  const [caller] = chain;
  const outer = chain.at(-1);
  const stubbed = /^[\w/]+(?:\.\w+)+|^\w+$/.exec(call)?.[0];
  const options = [
    ...(stubbed === undefined ? [] : [`{ stubs: { '${stubbed}': () => RESULT } }`]),
    ...(outer === undefined || remedy.includes('replace:')
      ? []
      : [`{ replace: { '${outer}': './stand-in.js' } }`]),
  ];
  const who =
    caller === undefined
      ? ''
      : ` The package ${caller} asks for it${outer === caller ? '' : `, below ${outer}`}.`;
  const how = options.length === 0 ? '' : ` Or give \`program\` the option ${options.join(' or ')}.`;
  return `${call} is not simulated.${who} ${remedy}${how}${frames}`;
}
