/**
 * Decodes the frames of a channel between threads (`channel-format.ts`). It holds the receiver's tables of object shapes and
 * short strings, and the objects that `copyAhead` has sent.
 */

import { LARGE_BYTES, Op, type Frame } from './channel-format.js';
import { collectYoungGeneration } from '../../adapter/support/garbage-collection.js';

/** The copied objects are in arrays of this length, because growing one array of millions would block the thread. */
const CHUNK_BITS = 13;
const CHUNK_LENGTH = 1 << CHUNK_BITS;
/** A minor garbage collection is requested after this many arrays of copied objects, which is about 3 MB (`collectYoungGeneration`). */
const CHUNKS_BETWEEN_COLLECTIONS = 4;
/** V8 keeps a byte array up to this length in its heap, where a loop fills it faster than a call. */
const LONGEST_LOOPED_BYTES = 64;

interface Shape {
  readonly size: number;
  /** Builds an object of this shape from the values on the stack, from the index `at` on. */
  readonly make: (stack: readonly unknown[], at: number) => object;
}

export interface Decoded {
  readonly messages: readonly unknown[];
  /**
   * `slices` is the number of slices of the other thread's copy in this frame. `slicesTaken` is the number of this thread's
   * slices that the frame acknowledges.
   */
  readonly slices: number;
  readonly slicesTaken: number;
}

export class Decoder {
  private readonly shapes: Shape[] = [];
  private readonly words: string[] = [];
  private copied: unknown[][] = [];
  /** The stack of the copy. Between slices, it holds the parts of the objects that are not complete yet. */
  private copyStack = newStack();
  private copyTop = 0;
  private readonly scratch = Buffer.allocUnsafeSlow(LARGE_BYTES);
  private readonly scratchView = new DataView(this.scratch.buffer);

  decode(frame: Frame): Decoded {
    const instructions = typeof frame === 'string' ? frame : frame[0];
    const isText = typeof instructions === 'string';
    const bytes = isText ? this.scratch : Buffer.from(instructions);
    const view = isText ? this.scratchView : new DataView(instructions);
    const size = isText ? bytes.write(instructions, 'latin1') : bytes.length;
    const { shapes, words } = this;
    const messages: unknown[] = [];
    const messageStack = newStack();
    let kept: unknown[] = [];
    let slices = 0;
    let slicesTaken = 0;
    let stack = messageStack;
    let top = 0;
    for (let at = 0; at < size;) {
      const op = bytes[at++] as Op;
      // The cases are number literals, so that V8 compiles a jump table. `satisfies` checks each against its name in `Op`.
      switch (op) {
        case 0 satisfies typeof Op.undefined:
          stack[top++] = undefined;
          break;
        case 1 satisfies typeof Op.null:
          stack[top++] = null;
          break;
        case 2 satisfies typeof Op.false:
          stack[top++] = false;
          break;
        case 3 satisfies typeof Op.true:
          stack[top++] = true;
          break;
        case 4 satisfies typeof Op.byte:
          stack[top++] = bytes[at++];
          break;
        case 5 satisfies typeof Op.int32:
          stack[top++] = view.getInt32(at, true);
          at += 4;
          break;
        case 6 satisfies typeof Op.float64:
          stack[top++] = view.getFloat64(at, true);
          at += 8;
          break;
        case 7 satisfies typeof Op.latin1:
        case 8 satisfies typeof Op.utf16: {
          const end = at + 4 + view.getInt32(at, true);
          stack[top++] = bytes.toString(op === Op.latin1 ? 'latin1' : 'utf16le', at + 4, end);
          at = end;
          break;
        }
        case 9 satisfies typeof Op.bytes: {
          const length = view.getInt32(at, true);
          stack[top++] = copyOf(bytes, at + 4, length);
          at += 4 + length;
          break;
        }
        case 10 satisfies typeof Op.word:
          stack[top++] = words[view.getUint16(at, true)];
          at += 2;
          break;
        case 11 satisfies typeof Op.defineWord:
          stack[top - 1] = words[view.getUint16(at, true)] = interned(stack[top - 1] as string);
          at += 2;
          break;
        case 12 satisfies typeof Op.bigint:
          stack[top - 1] = BigInt(stack[top - 1] as string);
          break;
        case 13 satisfies typeof Op.attachment:
          stack[top++] = (frame as readonly unknown[])[1 + view.getInt32(at, true)];
          at += 4;
          break;
        case 14 satisfies typeof Op.array: {
          const start = top - view.getInt32(at, true);
          stack[start] = stack.slice(start, top);
          top = start + 1;
          at += 4;
          break;
        }
        case 15 satisfies typeof Op.object: {
          const { size, make } = shapes[view.getUint16(at, true)] as Shape;
          const start = top - size;
          stack[start] = make(stack, start);
          top = start + 1;
          at += 2;
          break;
        }
        case 16 satisfies typeof Op.defineShape:
          shapes[view.getUint16(at, true)] = compileShape(stack[--top] as string[]);
          at += 2;
          break;
        case 17 satisfies typeof Op.wideObject: {
          const names = stack[--top] as string[];
          const start = top - names.length;
          stack[start] = wideObject(names, stack, start);
          top = start + 1;
          break;
        }
        case 18 satisfies typeof Op.keepInMessage:
          kept.push(stack[top - 1]);
          break;
        case 19 satisfies typeof Op.fromMessage:
          stack[top++] = kept[view.getInt32(at, true)];
          at += 4;
          break;
        case 20 satisfies typeof Op.keepInCopy:
          this.keep(stack[top - 1]);
          break;
        case 21 satisfies typeof Op.fromCopy:
          stack[top++] = this.kept(view.getInt32(at, true));
          at += 4;
          break;
        case 22 satisfies typeof Op.endMessage:
          messages.push(stack[--top]);
          if (kept.length > 0) kept = [];
          break;
        case 23 satisfies typeof Op.beginSlice:
          stack = this.copyStack;
          top = this.copyTop;
          break;
        case 24 satisfies typeof Op.endSlice:
          this.copyTop = top;
          stack = messageStack;
          top = 0;
          slices += 1;
          break;
        case 25 satisfies typeof Op.endRound:
          top -= 1;
          break;
        case 26 satisfies typeof Op.sliceTaken:
          slicesTaken += 1;
          break;
        case 27 satisfies typeof Op.release:
          this.release();
          break;
        case 28 satisfies typeof Op.itemsFromCopy: {
          const items = this.kept(view.getInt32(at, true)) as readonly unknown[];
          const start = view.getInt32(at + 4, true);
          const end = start + view.getInt32(at + 8, true);
          for (let i = start; i < end; i += 1) stack[top++] = items[i];
          at += 12;
          break;
        }
      }
    }
    return { messages, slices, slicesTaken };
  }

  release(): void {
    this.copied = [];
    this.copyStack = newStack();
    this.copyTop = 0;
  }

  private kept(number: number): unknown {
    return (this.copied[number >>> CHUNK_BITS] as unknown[])[number & (CHUNK_LENGTH - 1)];
  }

  private keep(value: unknown): void {
    const last = this.copied.at(-1);
    if (last !== undefined && last.length < CHUNK_LENGTH) last.push(value);
    else if (this.copied.push([value]) % CHUNKS_BETWEEN_COLLECTIONS === 0) collectYoungGeneration();
  }
}

/**
 * The array starts with `undefined`, so that V8 treats it as an array of any values. In an array of only numbers, V8 would turn
 * integers into doubles.
 */
function newStack(): unknown[] {
  return [undefined];
}

/** Copies the bytes into their own buffer, so that they keep nothing else in memory. */
function copyOf(bytes: Uint8Array, start: number, length: number): Uint8Array {
  if (length > LONGEST_LOOPED_BYTES) return new Uint8Array(new Uint8Array(bytes.buffer, start, length));
  const copy = new Uint8Array(length);
  for (let i = 0; i < length; i += 1) copy[i] = bytes[start + i] as number;
  return copy;
}

/** Returns V8's interned copy of the string, the same that literals and field names use. V8 compares interned strings by address. */
function interned(text: string): string {
  const holder = Object.create(null) as Record<string, true>;
  holder[text] = true;
  return Object.keys(holder)[0] as string;
}

/**
 * Compiles a function that builds objects with these fields as an object literal. That gives them the same V8 hidden class as the
 * literals in `core`. Adding the fields one by one would give them another class, and slow the core's code.
 */
function compileShape(names: readonly string[]): Shape {
  // Quote the names, so that they cannot inject code. `__proto__` needs a computed key, or it would set the prototype.
  const fields = names.map(
    (name, i) => `${name === '__proto__' ? '["__proto__"]' : JSON.stringify(name)}: stack[at + ${i}]`,
  );
  // oxlint-disable-next-line typescript/no-implied-eval -- the names are quoted above.
  const make = new Function('stack', 'at', `return { ${fields.join(', ')} };`) as Shape['make'];
  return { size: names.length, make };
}

function wideObject(names: readonly string[], stack: readonly unknown[], at: number): object {
  return Object.fromEntries(names.map((name, i) => [name, stack[at + i]]));
}
