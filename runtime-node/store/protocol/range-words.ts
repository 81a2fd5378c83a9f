/** Ranges, sizes and replicas in words, for the log, the commands and the page. */

import type { ReportedPartition } from './placement-report.js';

/** A key in quotes and on one line, without terminal control characters or bidirectional marks. */
export function keyText(key: string): string {
  return plainText(JSON.stringify(key));
}

/** Escapes the same characters in a node's sentences, which may contain keys. */
export function plainText(text: string): string {
  return text.replace(
    /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** Null and the empty text are open ends. */
export function boundsText(start: string | null, end: string | null): string {
  if (!start) return end ? `the keys before ${keyText(end)}` : 'all keys';
  return `the keys from ${keyText(start)} ${end ? `to ${keyText(end)}` : 'on'}`;
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

export function bytesText(bytes: number): string {
  const power = Math.min(UNITS.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${(bytes / 1_024 ** power).toFixed(power === 0 ? 0 : 1)} ${UNITS[power] as string}`;
}

/** Formats replicas, such as `1, 3, 4 (learner)`. */
export function replicasText({ replicas }: Pick<ReportedPartition, 'replicas'>): string {
  return replicas
    .map(({ nodeId, role }) => (role === 'Voter' ? `${nodeId}` : `${nodeId} (${role.toLowerCase()})`))
    .join(', ');
}
