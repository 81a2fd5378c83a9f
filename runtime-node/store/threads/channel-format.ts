/**
 * The wire format of a channel between threads: each frame is a list of instructions for a stack machine.
 *
 * The parts of a value come before the value, so the receiver needs no recursion, and a copy can pause after any instruction.
 * Both ends are in one process and the format is never stored, so it has no version.
 */

export const Op = {
  undefined: 0,
  null: 1,
  false: 2,
  true: 3,
  /** An integer from 0 to 255. */
  byte: 4,
  int32: 5,
  float64: 6,
  /** Followed by the number of bytes, and the bytes. */
  latin1: 7,
  utf16: 8,
  bytes: 9,
  /** Pushes a short string that was defined earlier. Followed by its position in the table of words. */
  word: 10,
  /** Stores the top string of the stack in the table of words. Followed by its position in that table. */
  defineWord: 11,
  /** Converts the decimal string on top of the stack to a bigint. */
  bigint: 12,
  /** Pushes an attachment of the frame, such as a large byte array. Followed by its index. */
  attachment: 13,
  /** Builds an array from the items on the stack. Followed by its length. */
  array: 14,
  /**
   * Builds an object from the field values on the stack. Followed by the position of its shape (list of field names) in the table
   * of shapes.
   */
  object: 15,
  /** Pops an array of field names, and stores it in the table of shapes at the position that follows. */
  defineShape: 16,
  /** Builds an object that has too many fields for a shape. Pops an array of field names, and the values below it. */
  wideObject: 17,
  /** Gives the object on top of the stack the next number, by which `fromMessage` can refer to it until the message ends. */
  keepInMessage: 18,
  fromMessage: 19,
  /** Gives the object on top of the stack the next number, by which `fromCopy` can refer to it until `release`. */
  keepInCopy: 20,
  fromCopy: 21,
  /** Pops the value on top of the stack, and delivers it as a message. */
  endMessage: 22,
  /** Between `beginSlice` and `endSlice`, instructions use the separate stack of the copy that `copyAhead` makes. */
  beginSlice: 23,
  endSlice: 24,
  /** Ends one round of a copy, and drops its root value from the stack. */
  endRound: 25,
  /** Tells the sender of a copy that one slice was decoded. */
  sliceTaken: 26,
  release: 27,
  /** Followed by the number of a copied array, a position in it, and a count. Puts those items on the stack. */
  itemsFromCopy: 28,
} as const;
export type Op = (typeof Op)[keyof typeof Op];

/** The instructions, alone or followed by attachments: large byte arrays, and objects that are not plain data. */
export type Frame = string | readonly [Instructions, ...unknown[]];

/**
 * Instructions shorter than `LARGE_BYTES` are sent as a Latin-1 string, which a `MessagePort` carries in a third of the time of a
 * buffer.
 */
export type Instructions = string | ArrayBuffer;

/**
 * A byte array of at least this length gets a buffer of its own, which is transferred. A shorter array is cheaper to copy into
 * the frame and out again.
 */
export const LARGE_BYTES = 16 << 10;
