/** The size limits of the files that the page opens. */

export const MAX_FILE_BYTES: number = 256 * 1_048_576;

/** @throws Error with the remedy. */
export function requireSmallEnough(name: string, bytes: number): void {
  if (bytes <= MAX_FILE_BYTES) return;
  throw new Error(
    `Cannot open ${name}: the page takes up to ${MAX_FILE_BYTES / 1_048_576} MiB. Shrink the trace, choose fewer files of the recording, or use "wavetank replay".`,
  );
}
