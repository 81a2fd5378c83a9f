/** How many files and sockets this process may have open, and how many of them clients may use. */

import { readFileSync } from 'node:fs';

/** The descriptors reserved for the files of the data folder, for the other nodes, and for the process itself. */
const RESERVED = 100;
const RESERVED_SHARE = 0.1;
const FEWEST_CONNECTIONS = 8;

/** The soft limit of the process; infinite if there is none, or if it cannot be determined. */
export function descriptorLimit(): number {
  const limit = fromProc() ?? fromReport();
  return limit === undefined || Number.isNaN(limit) ? Infinity : limit;
}

/** Lowers `maxConnections` to what the given number of file descriptors allows. */
export function connectionsWithin(maxConnections: number, descriptors: number): number {
  if (descriptors === Infinity) return maxConnections;
  const free = Math.floor(descriptors * (1 - RESERVED_SHARE)) - RESERVED;
  return Math.min(maxConnections, Math.max(FEWEST_CONNECTIONS, free));
}

function fromProc(): number | undefined {
  try {
    const found = /^Max open files\s+(\d+|unlimited)/m.exec(readFileSync('/proc/self/limits', 'utf8'));
    return found === null ? undefined : toLimit(found[1]);
  } catch {
    // Only Linux has `/proc`.
    return undefined;
  }
}

function fromReport(): number | undefined {
  const report = process.report.getReport() as unknown as {
    readonly userLimits?: { readonly open_files?: { readonly soft?: number | string } };
  };
  const soft = report.userLimits?.open_files?.soft;
  return soft === undefined ? undefined : toLimit(String(soft));
}

function toLimit(text: string | undefined): number {
  return text === 'unlimited' ? Infinity : Number(text);
}
