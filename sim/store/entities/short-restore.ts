/**
 * Takes a backup just before a timer, a result or a message between entities, and restores it if that has called an effect. The
 * restored entities make the call again, so the user's properties show whether the outside service acts twice.
 */

export interface ShortRestore {
  /** Whether to take a backup before the next message that is not a client's. */
  takesBackup(): boolean;
  /** Whether to restore after such a message has called an effect. */
  restores(): boolean;
}

/** Each backup is a line in a report. */
const MAX_BACKUPS = 16;

/** @param from the number of the first message that may be undone; undefined for a run without this restore. */
export function createShortRestore(from: number = Infinity): ShortRestore {
  let messages = 0;
  let isDone = false;
  const isDue = (): boolean => !isDone && messages >= from && messages < from + MAX_BACKUPS;
  return {
    takesBackup() {
      messages += 1;
      return isDue();
    },
    restores() {
      const restores = isDue();
      isDone ||= restores;
      return restores;
    },
  };
}
