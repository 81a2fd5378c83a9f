/** The variables of the tests that led to servers. They keep their form and their role, and lose their host and their password. */

import type { RecordedDatabase } from '../../requests/recording/database.js';
import type { Project } from '../project.js';
import type { Variables } from '../saved-variables.js';
import { ANY_HOST, KINDS, SERVERS, variablesFor } from '../variables.js';

/** The parameters of a URL that change what statements do. */
const KEPT_PARAMETERS =
  /^(?:schema|currentSchema|search_path|options|connection_limit|pgbouncer|\w+_timeout)$/;

export function addressesOf(
  project: Project,
  variables: Variables,
  recorded: RecordedDatabase | undefined,
): Variables {
  const asTested = {
    ...project,
    own: variables,
    ...(recorded && { tested: { database: recorded.database } }),
  };
  const roles = recorded?.dump?.roles.map(({ name }) => name) ?? [];

  /** A service can have several roles, such as one for its migrations. */
  function withOwnRole(usual: string, given: string): string {
    if (usual === recorded?.database.user && roles.includes(given)) return given;
    if (!SERVERS.postgres.scheme.test(given) || !URL.canParse(given) || !URL.canParse(usual)) return usual;
    const { protocol, username, password, searchParams } = new URL(given);
    return Object.assign(new URL(usual), {
      protocol,
      ...(roles.map(encodeURIComponent).includes(username) && { username }),
      ...(password !== '' && { password: 'postgres' }),
      search: new URLSearchParams(
        [...searchParams].filter(([name]) => KEPT_PARAMETERS.test(name)),
      ).toString(),
    }).href;
  }

  return Object.fromEntries(
    KINDS.flatMap((kind) =>
      Object.entries(variablesFor(asTested, kind, ANY_HOST, Object.keys(variables))),
    ).map(([name, usual]) => [name, /PASS/.test(name) ? usual : withOwnRole(usual, variables[name] ?? '')]),
  );
}
