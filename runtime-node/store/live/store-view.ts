/** What the live page shows of a node of the store. */

import type { NodeOptions } from '../../../core/settings/options.js';
import type { NodeView } from '../../../sim/live/report.js';
import type { DiskSpace } from '../../adapter/storage/disk-space.js';
import type { Links } from '../../service/live/replicas.js';
import type { NodeHost } from '../node-host.js';
import type { ApiBackend } from '../service/backend.js';
import { reportCluster } from './cluster-report.js';
import { followPlacement } from './placement-tables.js';

export interface ViewedStore {
  readonly options: NodeOptions;
  readonly host: NodeHost;
  readonly backend: ApiBackend;
  readonly links: Links;
  readonly diskSpace: () => DiskSpace | undefined;
  readonly types: Record<'entityTypes' | 'workflowTypes', readonly string[]>;
}

export function storeView({
  options,
  host,
  backend,
  links,
  diskSpace,
  types,
}: ViewedStore): (isForPage: boolean) => NodeView {
  const placement = followPlacement(backend);
  return (isForPage) => {
    const state = host.state();
    const cluster = reportCluster(options, {
      state,
      status: backend.status(),
      links,
      placement: placement.report(),
    });
    // Without a page, the cluster is asked only if the history would lack the leaders of some partitions.
    if (isForPage || cluster.otherPartitions.length > 0) placement.renew();
    const disk = diskSpace();
    return {
      ...cluster,
      system: { type: 'store', placement: placement.tables(), ...types },
      disk:
        disk === undefined
          ? null
          : { freeBytes: disk.freeBytes, totalBytes: disk.totalBytes, isLow: state.isDiskLow === true },
    };
  };
}
