/**
 * With this value of the header `Prefer` (RFC 7240), an overloaded node refuses a request at once, because the caller reads
 * `retryAfterMs`. The requests of other callers wait in the node.
 */
export const PROMPT_REFUSAL = 'wait=0';
