/** Who runs this process, and where: for the audit log. */

import { hostname, userInfo } from 'node:os';

export function systemUser(): { readonly user: string; readonly host: string } {
  try {
    return { user: process.env['SUDO_USER'] ?? userInfo().username, host: hostname() };
  } catch {
    // Containers often run under a uid that has no user name.
    return { user: `uid ${process.getuid?.()}`, host: hostname() };
  }
}
