/** Parses the JSON in table rows, Valkey values and HTTP answers without losing digits. */

const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const EXACT_DIGITS = 15;

/** Parses JSON. A number of more than 15 characters becomes a string, because JavaScript could round it. @throws SyntaxError */
export function parseExactly(json: string): unknown {
  return JSON.parse(
    json.replace(TOKENS, (token) =>
      token.startsWith('"') || token.length <= EXACT_DIGITS ? token : `"${token}"`,
    ),
  );
}

/** Parses the text if it is a JSON object or array. Returns any other text unchanged. */
export function structureOf(text: string): unknown {
  try {
    return /^\s*[[{]/.test(text) ? parseExactly(text) : text;
  } catch {
    return text;
  }
}
