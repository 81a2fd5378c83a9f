/** The form of a token, as clients check it. */

/** What is wrong with a token that is to be sent in a header; undefined for a valid one. */
export function problemWithToken(token: string): string | undefined {
  return /^[!-~]{1,1024}$/.test(token)
    ? undefined
    : 'a token is one word of printable ASCII, as `wavetank access token USER` prints it';
}
