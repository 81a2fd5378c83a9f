/** Tracks the open parts of a node, such as its storage and its ports, to close them at a stop or after a failed start. */

/** Parts are closed from the outside in, so that requests in progress can finish. */
const CLOSING_ORDER = [
  'attempts',
  'observers',
  'page',
  'backups',
  'api',
  'host',
  'effect processes',
  'threads',
  'transport',
  'storage',
  'recorder',
  'tracing',
  'security',
] as const;

type PartName = (typeof CLOSING_ORDER)[number];
type Close = () => void | Promise<void>;

export interface OpenParts {
  /** Does nothing without `close`, which suits a part that is switched off. */
  add(name: PartName, close: Close | undefined): void;
  /** Closes each part once. Calling it again is safe. */
  close(): Promise<void>;
}

function createOpenParts(): OpenParts {
  const open: { readonly name: PartName; readonly close: Close }[] = [];
  const closeAll = async (): Promise<void> => {
    for (const name of CLOSING_ORDER) for (const part of open) if (part.name === name) await part.close();
  };
  let closed: Promise<void> | undefined;
  return {
    add: (name, close) => void (close && open.push({ name, close })),
    close: () => (closed ??= closeAll()),
  };
}

/** Returns the result of `start`. If it fails, the parts that it has opened are closed first. */
export async function startParts<Started>(start: (parts: OpenParts) => Promise<Started>): Promise<Started> {
  const parts = createOpenParts();
  try {
    return await start(parts);
  } catch (error) {
    await parts.close();
    throw error;
  }
}
