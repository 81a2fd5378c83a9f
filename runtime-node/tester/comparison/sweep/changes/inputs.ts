/** The files that a system is made from. For `--since`, their packages belong to the service. */

import type { AnySystem } from '../../../../../sim/system/system.js';
import { clusterOf } from '../../../databases/postgres/program.js';
import { definitions } from '../../../programs/define.js';
import { clientOptionsOf } from '../../../programs/http/clients.js';
import { realPathOf } from '../../../programs/loading-options.js';
import { comparisonOf } from '../../system.js';

export function inputsOf(system: AnySystem): readonly string[] {
  return Object.values(definitions.get(comparisonOf(system) ?? system)?.processes ?? {}).flatMap((host) => {
    const { schema = [], prepare = [] } = clusterOf(host) ?? {};
    return [
      ...[host, ...prepare].map(({ bundle }) => bundle.file),
      ...[clientOptionsOf(host)?.recorded ?? []].flat().map(realPathOf),
      ...schema.flatMap(({ statements }) => statements.map(({ file }) => file)),
    ];
  });
}
