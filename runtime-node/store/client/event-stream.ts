/** Reads server-sent events whose data is one line each. */

/** @returns a function that takes the next chunk of text, and returns the data of the lines that the chunk completes. */
export function createEventReader(): (piece: string) => readonly string[] {
  let begun = '';
  return (piece) => {
    const lines = piece.split('\n');
    lines[0] = begun + lines[0];
    begun = lines.pop() ?? '';
    return lines.filter((line) => line.startsWith(DATA)).map((line) => line.slice(DATA.length).trim());
  };
}

const DATA = 'data:';
