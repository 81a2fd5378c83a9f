/** The locale of the databases: how texts sort, and which letters have a case. Messages, numbers and times always have the locale C. */

import { realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { reasonOf } from '../../../adapter/support/reason.js';

export interface Locale {
  /** The arguments for `initdb`. */
  readonly words: readonly string[];
  /** Changes when the computer's data for this locale may have changed. */
  readonly identity: string;
  /** Adds the remedy to an error of `initdb`. */
  explain(error: unknown): unknown;
}

const DEFAULT = 'C.UTF-8';
const OF_LIBC = /^(C|POSIX|(C|[a-z]{2,3}(_[A-Z]{2})?)\.(UTF|utf)-?8(@\w+)?)$/;
/** Since this version Postgres has its own tables for the default locale, so they are the same on every computer. */
const BUILT_IN_SINCE = 17;

export function isLocale(value: unknown): boolean {
  if (typeof value !== 'string') return false;
  try {
    // Validate the name here, because ICU accepts any name and silently uses its root collation for an unknown one.
    return (
      OF_LIBC.test(value) || /^und(-|$)/.test(value) || Intl.Collator.supportedLocalesOf(value).length > 0
    );
  } catch {
    return false;
  }
}

export function localeFor(given: string | undefined, server: string, major: number): Locale {
  const name = given ?? DEFAULT;
  const isIcu = !OF_LIBC.test(name);
  const ofLibc = isIcu ? DEFAULT : name;
  const isBuiltIn = /^C\./.test(name) && major >= BUILT_IN_SINCE;
  const files = [
    '/usr/lib/locale/locale-archive',
    `/usr/lib/locale/${ofLibc.replace(/UTF-?8/i, 'utf8')}/LC_CTYPE`,
    // An update of ICU changes one of these paths.
    ...(isIcu ? ['/etc/ld.so.cache', join(realpathSync(server), '../../lib')] : []),
  ];
  return {
    words: [
      `--lc-collate=${ofLibc}`,
      `--lc-ctype=${ofLibc}`,
      ...(isIcu ? ['--locale-provider=icu', `--icu-locale=${name}`] : []),
      ...(isBuiltIn ? ['--locale-provider=builtin', `--builtin-locale=${DEFAULT}`] : []),
    ],
    identity: files.map((file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs).join(),
    explain(error) {
      const reason = reasonOf(error);
      if (reason.includes('ICU is not supported'))
        return new Error(
          `this Postgres was built without ICU, which the locale ${name} needs. Name one such as en_US.UTF-8`,
        );
      if (!reason.includes('invalid locale name')) return error;
      const source = ofLibc.replace(/\.[^@]*/, '');
      const other =
        source === 'C' ? "'C'" : `'${source.replace('_', '-').replace(/@.*/, '')}', which is that of ICU`;
      return new Error(
        `this computer has no locale ${ofLibc}. Make it with \`localedef -i ${source} -f UTF-8 ${ofLibc}\` (Debian: package locales), or give postgres() locale: ${other}`,
      );
    },
  };
}
