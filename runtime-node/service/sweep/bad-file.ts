/** A file that the user named cannot be used. The message says why. */
export class BadFile extends Error {}
