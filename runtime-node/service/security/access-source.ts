/** The access rules of a running node: read from their file, and audited when they change. */

import { statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

import { readNamedFile } from '../../adapter/tls/server-certificate.js';
import { decodeText } from '../../adapter/support/decode-text.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { parseAccessFile } from './access-file.js';
import { changesBetween, rulesOf, type AccessRules } from './access-rules.js';
import type { Audit } from './audit.js';
import type { JwksSource } from './jwks-source.js';
import { loadJwtKeys } from './jwt-keys.js';
import { reloading, type Reloading } from '../../adapter/tls/reloading.js';

/** @param whyRefused judges each version of the file, also the first. @throws StartRefused */
export function followAccessFile(
  path: string,
  audit: Audit,
  whyRefused?: (rules: AccessRules) => string | undefined,
): Reloading<AccessRules> {
  let source: JwksSource | undefined;
  const rules = reloading([path], (read) => {
    const bytes = readNamedFile(path, '--access-file', read);
    try {
      const file = parseAccessFile(decodeText(bytes));
      const beside = (name: string, field: string): Buffer =>
        readNamedFile(resolve(dirname(path), name), field, read, Error);
      const loaded = rulesOf(file, file.jwt && loadJwtKeys(file.jwt, beside, source));
      const refusal = whyRefused?.(loaded);
      if (refusal !== undefined) throw new Error(refusal);
      if (loaded.jwt?.source !== source) source?.close();
      source = loaded.jwt?.source;
      source?.keepFor(file.jwt?.keepKeysMs);
      return loaded;
    } catch (error) {
      throw new StartRefused(`${path} (--access-file) cannot be used: ${(error as Error).message}.`);
    }
  });
  rules.follow((now, before) => {
    if (now.digest === before.digest && now.jwt?.keysDigest === before.jwt?.keysDigest) return;
    const { lastChange } = now.file;
    // An edit by hand leaves `lastChange` as it was, so it names the author of this change only if its time has changed.
    const by = lastChange?.at === before.file.lastChange?.at ? undefined : lastChange;
    const fields = {
      user: by?.user ?? null,
      from: by?.host ?? null,
      file: path,
      fileOwner: ownerOf(path),
      digest: now.digest,
      ...changesBetween(before, now),
    };
    const who = by === undefined ? 'somebody' : `${by.user} at ${by.host}`;
    audit.record('access-changed', fields, `${who} changed ${path}; the rules ${now.digest} are in force`);
  });
  return rules;
}

function ownerOf(path: string): number | null {
  try {
    return statSync(path).uid;
  } catch {
    return null;
  }
}
