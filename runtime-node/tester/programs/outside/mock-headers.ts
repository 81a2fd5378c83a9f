/** The headers by which a recorded request brings along what the mocks of its test did. The service's code does not see them. */

/** The key of its answers in `OWN_ANSWERS_FILE`. */
export const ANSWERS_HEADER = 'wavetank-answers';
/** The results of its stubs, as JSON. The comparison takes it for a login. */
export const STUBS_HEADER = 'wavetank-user';
/** A file on the host of each `recordedService`, and of no other. */
export const OWN_ANSWERS_FILE = '/own-answers.json';
