/** Finds the numbers in JSON that JavaScript would change. */

/** Matches a number or an opening quote in valid JSON. The caller skips each string, so that digits inside strings do not count. */
const STRING_START_OR_NUMBER = /"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;
/** A double represents every decimal number of up to this many digits without loss. */
const SAFE_LENGTH = 15;
/** Programs print a fraction with up to this many digits to mean the nearest double. */
const DOUBLE_DIGITS = 17;

/** The first number that parsing would change; undefined if there is none. */
export function findRoundedNumber(json: string): string | undefined {
  const tokens = new RegExp(STRING_START_OR_NUMBER);
  for (let match = tokens.exec(json); match !== null; match = tokens.exec(json)) {
    const [token] = match;
    if (token === '"') tokens.lastIndex = endOfString(json, tokens.lastIndex);
    else if (isRounded(token)) return token;
  }
  return undefined;
}

function endOfString(json: string, from: number): number {
  let at = from;
  while (at < json.length && json[at] !== '"') at += json[at] === '\\' ? 2 : 1;
  return at + 1;
}

function isRounded(token: string): boolean {
  if (token.length <= SAFE_LENGTH && !/e/i.test(token)) return false;
  const value = Number(token);
  const digits = significantDigits(token);
  if (!Number.isFinite(value) || (value === 0 && digits !== '')) return true;
  if (digits === significantDigits(String(value))) return false;
  return Math.abs(value) > Number.MAX_SAFE_INTEGER || digits.length > DOUBLE_DIGITS;
}

function significantDigits(token: string): string {
  const digits = (token.split(/e/i, 1)[0] as string).replace(/[-.]/g, '');
  let end = digits.length;
  while (digits[end - 1] === '0') end -= 1;
  return digits.slice(0, end).replace(/^0+/, '');
}
