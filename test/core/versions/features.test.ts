import { expect, it } from 'vitest';
import { CLUSTER_VERSION, PREVIOUS_VERSION } from '../../../core/versions/cluster-version.js';
import { FEATURES } from '../../../core/versions/features.js';

it('a node runs at two cluster versions, and has gates only between those', () => {
  expect(PREVIOUS_VERSION).toBe(CLUSTER_VERSION - 1);
  expect(Object.entries<number>(FEATURES).filter(([, version]) => version !== CLUSTER_VERSION)).toEqual([]);
});
