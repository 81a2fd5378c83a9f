/**
 * Keeps the bytes of the network frames that arrive before a step of the machine, so that the recorder need not encode their
 * messages again.
 */

import type { RecordedFrame } from '../../../sim/recording/format.js';
import type { AnyEvent } from '../../../sim/trace/any-machine.js';
import type { Codec } from '../host/codec.js';

export interface Frames {
  /** Wraps the transport's codec, to keep the bytes of the frames that it decodes. */
  tap<Message>(codec: Codec<readonly Message[]>): Codec<readonly Message[]>;
  /** The events of one step, with the messages of each frame replaced by the frame's bytes. */
  pack(events: readonly AnyEvent[]): readonly (AnyEvent | RecordedFrame)[];
  /** Forgets the frames so far. `keeps` sets whether the next ones are kept. */
  reset(keeps: boolean): void;
}

export function createFrames(): Frames {
  let frames: { readonly bytes: Uint8Array; readonly messages: readonly unknown[] }[] | undefined;
  return {
    tap: (codec) => ({
      ...codec,
      encode: (messages) => codec.encode(messages),
      decode(bytes) {
        const decoded = codec.decode(bytes);
        if (decoded.ok && decoded.value.length > 0) frames?.push({ bytes, messages: decoded.value });
        return decoded;
      },
    }),
    pack(events) {
      const packed: (AnyEvent | RecordedFrame)[] = [];
      let next = 0;
      for (let i = 0; i < events.length;) {
        const event = events[i] as AnyEvent;
        const frame = frames?.[next];
        const isFrame =
          frame !== undefined && event.type === 'MessageReceived' && event.message === frame.messages[0];
        packed.push(isFrame ? [event.from, frame.bytes] : event);
        i += isFrame ? frame.messages.length : 1;
        if (isFrame) next += 1;
      }
      return packed;
    },
    reset(keeps) {
      frames = keeps ? [] : undefined;
    },
  };
}
