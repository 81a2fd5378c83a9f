/** The settings that no longer exist. A node refuses each by its name, because an operator may count on its effect. */

/** By name: what a node always does now. */
const REMOVED_SETTINGS: Readonly<Record<string, string>> = {
  shortCommits: 'a commit always takes as few log entries as it can',
  oneRoundCommits: 'a transaction that writes every key that it has read commits in one round',
  detectLostLocks: 'a transaction that has lost a lock is always aborted at its commit',
};

/** Undefined for any other name. */
export function problemWithRemoved(name: string): string | undefined {
  if (!Object.hasOwn(REMOVED_SETTINGS, name)) return undefined;
  return `the setting ${name} was removed: ${REMOVED_SETTINGS[name]}. Leave it out`;
}

/** One for each removed setting that has a value. */
export function problemsWithRemoved(settings: object): readonly string[] {
  return Object.entries(settings).flatMap(([name, value]) =>
    value === undefined ? [] : (problemWithRemoved(name) ?? []),
  );
}
