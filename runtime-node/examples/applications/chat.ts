/** A chat: a room keeps its last 200 lines, pushes new ones to its subscribers, and is destroyed after 30 days of silence. */

import * as fc from 'fast-check';
import type { EntitySystemOptions } from 'wavetank';
import { defineEntity } from 'wavetank/client';
import { z } from 'zod';

const Post = z.object({ user: z.string().min(1).max(40), text: z.string().min(1).max(500) });
type Line = z.infer<typeof Post>;

const KEPT_LINES = 200;
const IDLE_MS = 30 * 86_400_000;

// Caller and author are drawn apart. With one frequent user, most lines are allowed, so rooms fill up.
const someUser = fc.oneof({ arbitrary: fc.constant('ada'), weight: 19 }, fc.constant('bob'));

export const room = defineEntity<{ lines: Line[] }, Line | 'expire', undefined, Line>({
  name: 'room',
  initial: { lines: [] },
  schema: Post,
  // Without an access file there are no callers, and anybody may use any name.
  authorize: (caller, access) =>
    caller === undefined || access.type !== 'message' || (access.message as Line).user === caller.user,
  // A line may take more than 3 KB as JSON.
  maxBytes: 1 << 20,
  receive(state, message, { now, at, publish, destroy }) {
    if (message === 'expire') return destroy();
    state.lines.push(message);
    if (state.lines.length > KEPT_LINES) state.lines.shift();
    publish(message);
    at(now + IDLE_MS, 'expire', 'idle');
  },
  messages: fc.record({ user: someUser, text: fc.string({ minLength: 1 }) }),
  callers: fc.record({ user: someUser }),
  always: {
    'the newest line is the last': ({ lines }, { message }) =>
      message === 'expire' || lines.at(-1)?.text === message.text,
    'nobody posts as another user': ({ lines }, { caller }) =>
      caller === undefined || lines.at(-1)?.user === caller.user,
    'no more lines are kept than planned': ({ lines }) => lines.length <= KEPT_LINES,
  },
});

// For the simulator, which only the file of the system loads.
export const parts = [room];
export const properties: EntitySystemOptions = {
  eventually: {
    'silent rooms are destroyed': ({ states, hasTimers }) => hasTimers || states(room).size === 0,
  },
};
