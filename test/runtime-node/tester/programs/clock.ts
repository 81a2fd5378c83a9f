/** Time and randomness for a part of the kernel under test. */

import { Alarms } from '../../../../runtime-node/tester/programs/kernel/alarms.js';
import { createRandom } from '../../../../runtime-node/tester/programs/kernel/basics.js';

export class Clock {
  readonly now = { monotonic: 0, wall: 0 };
  readonly alarms = new Alarms();
  readonly random = createRandom(1);

  pass(ms: number, afterAlarm = (): unknown => undefined): void {
    const end = this.now.monotonic + ms;
    while (this.alarms.next() <= end) {
      this.now.monotonic = this.alarms.next();
      this.alarms.takeDue(end)?.fire();
      afterAlarm();
    }
    this.now.monotonic = end;
  }
}
