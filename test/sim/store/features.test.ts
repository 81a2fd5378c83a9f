import { describe, expect, it } from 'vitest';
import { nodeId } from '../../../core/machine/units.js';
import { withDefaultTuning } from '../../../core/settings/options.js';
import { nodeOptionsOf as serverOptionsOf } from '../../../runtime-node/store/server-options.js';
import { scenarioOf, type KeyValueScenario } from '../../../sim/index.js';
import { migrateScenario } from '../../../sim/scenario/migrations/migrate.js';
import { nodeOptionsOf } from '../../../sim/store/node-options.js';
import { keyValueRules } from '../../../sim/store/schema.js';
import { WITHOUT_FEATURES } from '../../../sim/store/settings.js';

type Options = Readonly<Record<string, unknown>>;

const SERVED: Options = {
  ...withDefaultTuning(
    serverOptionsOf(
      {
        node: 1,
        partitions: 8,
        peers: new Map(),
        peerAddress: { host: '127.0.0.1', port: 0 },
        memoryBytes: 2 ** 32,
      } as never,
      [1],
    ),
  ),
};

/** These are sizes and tolerances. Any other option that a server sets counts as a feature, and so does a new one. */
const NO_FEATURES = [
  'maxClockDriftPercent',
  'snapshotPercentOfRecords',
  'keepEntries',
  'maxKeepEntries',
  'maxKeepBytes',
  'maxKeyBytesInMemory',
  'maxValueBytesInMemory',
  'ephemeralBytes',
  'sessionValueBytes',
  'placementSettleMs',
  'rangeSplitLoadMinQueueDepth',
  'rangeSplitSettleWindowMs',
  'rangeRetireAfterMs',
];

const isOn = (options: Options, name: string): boolean =>
  options[name] === true ||
  (Number(options[name]) > 0 && options[name] !== (WITHOUT_FEATURES as Options)[name]);

const FEATURES = Object.keys(SERVED).filter(
  (name) => typeof SERVED[name] !== 'object' && isOn(SERVED, name) && !NO_FEATURES.includes(name),
);

function lackedBy(scenario: KeyValueScenario): readonly string[] {
  const options = { ...withDefaultTuning(nodeOptionsOf(scenario, nodeId(1))) };
  const lacked = FEATURES.filter((name) => !isOn(options, name));
  return options.clusterVersion === SERVED.clusterVersion ? lacked : [...lacked, 'clusterVersion'];
}

const LACKED = Array.from({ length: 300 }, (_, i) => lackedBy(scenarioOf('all', i + 1)));

describe('the features of a server', () => {
  it.each([20, 100, 300])('are all on in at least half of the first %i default seeds', (count) => {
    const others = LACKED.slice(0, count).filter((lacked) => lacked.length > 0);

    expect(others.length, others.join('\n')).toBeLessThanOrEqual(count / 2);
  });

  it('are each off in some seeds, if settings or hosts can turn them off', () => {
    const optional = [...Object.keys(WITHOUT_FEATURES), 'checksIdentity'];

    expect(LACKED.slice(0, 100).flat()).toEqual(expect.arrayContaining([...optional, 'clusterVersion']));
  });

  it('are off in a scenario that was saved before they existed', () => {
    const drawn = scenarioOf('storm', 1);
    const node = Object.entries(drawn.settings.node).filter(([name]) => !(name in WITHOUT_FEATURES));
    const saved = { ...drawn, settings: { ...drawn.settings, node: Object.fromEntries(node) as never } };

    expect(lackedBy(drawn)).toEqual([]);
    expect(new Set(lackedBy(migrateScenario(saved, keyValueRules)))).toEqual(
      new Set(Object.keys(WITHOUT_FEATURES)),
    );
  });
});
