/** Makes an attached debugger stop at the next statement that runs in a file of the user. */

import { Session } from 'node:inspector';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { locationsFrom } from '../../adapter/support/code-locations.js';
import { packageFolder } from '../../adapter/support/package-folder.js';

/** Returns a function that undoes it, and says whether the debugger has stopped. A session within the process answers at once. */
export function stopInUserCode(): () => boolean {
  const session = new Session();
  const ours = `${pathToFileURL(join(packageFolder(), 'dist')).href}/`;
  const scripts: string[] = [];
  const breakpoints: string[] = [];
  let hasStopped = false;
  session.connect();
  session.on('Debugger.scriptParsed', ({ params: { url, scriptId } }) => {
    if (url.startsWith('file:') && !url.startsWith(ours) && !url.includes('/node_modules/'))
      scripts.push(scriptId);
  });
  session.on('Debugger.paused', () => {
    hasStopped = true;
    for (const breakpointId of breakpoints.splice(0))
      session.post('Debugger.removeBreakpoint', { breakpointId });
  });
  session.post('Debugger.enable');
  for (const location of scripts.flatMap((scriptId) => locationsFrom(session, { scriptId, lineNumber: 0 })))
    session.post(
      'Debugger.setBreakpoint',
      { location },
      (error, set) => void (error ?? breakpoints.push(set.breakpointId)),
    );
  return () => {
    session.disconnect();
    return hasStopped;
  };
}
