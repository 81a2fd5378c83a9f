/** When a disk counts as full, for the store and for replicated services. */

/** New data is accepted again only at this multiple of the limit, so that one file does not flip the decision back and forth. */
const SPACE_TO_CONTINUE = 1.1;
/** If `minFreeDiskBytes` exceeds this fraction of the disk, it is ignored: it was not meant for such a small disk. */
const LARGEST_PART = 1 / 4;

export function isSpaceLow(
  { freeBytes, totalBytes }: { readonly freeBytes: number; readonly totalBytes: number },
  minFreeDiskBytes: number,
  wasLow: boolean,
): boolean {
  const least = minFreeDiskBytes <= totalBytes * LARGEST_PART ? minFreeDiskBytes : 0;
  return freeBytes < (wasLow ? least * SPACE_TO_CONTINUE : least);
}
