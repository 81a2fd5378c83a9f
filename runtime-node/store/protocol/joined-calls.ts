/** The route that takes several calls in one request. Its answer has a line of JSON for each call, in the order in which they end. */

export const JOINED_PATH = '/v1/calls';
export const MAX_JOINED_CALLS = 128;
/** The maximum size of the whole body. */
export const MAX_JOINED_BYTES = 64 << 10;
