/** Each case misuses a part of the simulator as only a bug of ours could. */

import { afterEach, expect, it } from 'vitest';
import { monotonicMs, wallMs } from '../../../../core/machine/units.js';
import { Disk } from '../../../../runtime-node/tester/databases/disk.js';
import { RECORD } from '../../../../runtime-node/tester/databases/records.js';
import { Scheduler, type Surroundings } from '../../../../runtime-node/tester/databases/scheduler.js';
import { Alarms } from '../../../../runtime-node/tester/programs/kernel/alarms.js';
import type { Connection } from '../../../../runtime-node/tester/programs/kernel/connection.js';
import { WriteBack } from '../../../../runtime-node/tester/programs/kernel/files/write-back.js';
import { Network } from '../../../../runtime-node/tester/programs/kernel/network.js';
import { takeOwnFault } from '../../../../runtime-node/tester/programs/own-fault.js';
import { OWN_FAULT } from '../../../../runtime-node/adapter/support/own-fault.js';
import { createMail, type Sent } from '../../../../sim/schedule/mail.js';
import { failureBy } from '../../../../sim/world/state.js';

const kernel = () => ({
  now: { monotonic: monotonicMs(0), wall: wallMs(0) },
  alarms: new Alarms(),
  random: () => 0,
});
const host = (): Network => new Network(kernel(), 1, ['a', 'b'], () => undefined);
const connect = (network = host()): Connection =>
  network.connect(2, { address: '10.0.0.1', port: 1 }, { address: '10.0.0.2', port: 80 });

const MISTAKES: Readonly<Record<string, () => void>> = {
  'A socket has read 1 of 0 bytes'() {
    const connection = connect();
    connection.unread.push('a');
    connection.read();
  },
  'A connection that is gone sends Close'() {
    const connection = connect();
    connection.reset();
    connection.break('close');
  },
  'A host has two connections'() {
    const network = host();
    connect(network);
    connect(network);
  },
  'The disk has completed write 1': () =>
    new WriteBack(kernel(), { persist: () => undefined, nameOf: () => '' }).completed(1),
  'The disk of a database has completed write 1 of 0': () => new Disk([], 0, () => undefined).completed(1),
  'A database has two processes'() {
    const step: Surroundings['step'] = () => ({ state: '', output: [[RECORD.fork, 0, 0]] });
    new Scheduler({ ...kernel(), step } as unknown as Surroundings, '').run();
  },
  'A schedule repeats a message'() {
    const mail = createMail(2, () => 'Vote', { linksKeepOrder: true });
    const step = {
      type: 'Deliver',
      id: 1,
      atUs: 0,
      node: 2,
      from: 1,
      message: 'Vote',
      sentBy: 0,
      place: 0,
      entropy: 0,
    } as const;
    mail.send(1, 2, {}, 0, 0);
    const sent = mail.deliverable(step, 0)[0] as Sent;
    mail.deliver(step, sent);
    mail.deliver(step, sent);
  },
};

afterEach(() => void takeOwnFault());

it.each(Object.entries(MISTAKES))('is a fault of Wavetank, and no broken property: %s', (text, mistake) => {
  expect(() => failureBy(mistake, 0)).toThrow(`${OWN_FAULT}\n${text}`);
});
