/** The form of a token, as clients check it. */

/** The highest `jwt.maxTokenLength` of an access file. */
export const MAX_TOKEN_LENGTH: number = 32_768;

/** Describes the problem with a token that is to be sent in a header; undefined for a valid one. */
export function problemWithToken(token: string): string | undefined {
  return /^[!-~]+$/.test(token) && token.length <= MAX_TOKEN_LENGTH
    ? undefined
    : `a token is one word of printable ASCII, as \`wavetank access token USER\` prints it, or a JWT of up to ${MAX_TOKEN_LENGTH} characters`;
}
