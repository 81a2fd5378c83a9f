/** Text files as people save them: in UTF-8, or in UTF-16 with a byte order mark. */

import { readFileSync, statSync } from 'node:fs';
import { Transform, type Readable } from 'node:stream';
import { checkTextSize, decoderFor, decodeText } from './decode-text.js';

/**
 * The text of a file, without a byte order mark.
 *
 * @param file a path, or 0 for standard input.
 * @throws Error that names the encoding when it is neither UTF-8 nor UTF-16.
 */
export function readTextFile(file: string | 0, decode: typeof decodeText = decodeText): string {
  const stats = file === 0 ? undefined : statSync(file);
  if (stats?.isDirectory() === true) throw new Error('it is a folder. Name a file');
  checkTextSize(stats?.size ?? 0);
  return decode(readFileSync(file));
}

/**
 * Like `readTextFile`, for input that is used as it arrives. A line is passed on only when it is complete.
 *
 * @param refuse is called with the reason if the text ends early.
 */
export function textStream(input: Readable, refuse: (reason: string) => void): Readable {
  let decode: ReturnType<typeof decoderFor> | undefined;
  let [start, rest] = [Buffer.alloc(0), ''];
  const pass = (piece: Buffer, isLast: boolean): void => {
    if (decode === undefined) start = Buffer.concat([start, piece]);
    if (start.length < 2 && !isLast) return;
    try {
      rest += decode === undefined ? (decode = decoderFor(start))(start, isLast) : decode(piece, isLast);
      const whole = isLast ? rest.length : rest.lastIndexOf('\n') + 1;
      if (whole > 0) text.push(rest.slice(0, whole));
      rest = rest.slice(whole);
    } catch (error) {
      input.unpipe(text).destroy();
      refuse((error as Error).message);
      text.push(null);
    }
  };
  const text: Transform = new Transform({
    transform: (piece: Buffer, _encoding, done) => done(void pass(piece, false)),
    flush: (done) => done(void pass(Buffer.alloc(0), true)),
  });
  return input.pipe(text);
}
