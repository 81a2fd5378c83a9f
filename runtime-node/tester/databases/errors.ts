/** The errors that keep a database server from starting. */

/** This computer lacks the server, or something that it needs. */
export class Unavailable extends Error {}

/** The first data of a database could not be made. `cause` says why. */
export class NotPrepared extends Error {}
