/** Generates the lists of the fields that each REST route reads, from the descriptions that `bodies.test.ts` compares with a node. */

import { describeRoutes, resolved, type Schema } from './schemas.js';

export function routeFieldsFile(): string {
  const descriptions = describeRoutes();
  const fieldsOf = (schema: Schema): object | true => {
    const { properties } = resolved(descriptions, schema);
    if (properties === undefined) return true;
    const entries = Object.entries(properties).map(([name, { items }]) => [
      name,
      items === undefined || fieldsOf(items),
    ]);
    return Object.fromEntries(entries) as object;
  };
  const rows = descriptions.routes.flatMap(({ route, body, query }) => {
    const fields = fieldsOf(body ?? query ?? {});
    return fields === true ? [] : `  '${route}': ${JSON.stringify(fields)},\n`;
  });
  return `/** The fields of each route's body or query. \`npm run reference\` generates this file from the descriptions of the routes. */

/** A list of objects has the fields of its items. */
export interface FieldNames {
  readonly [name: string]: true | FieldNames;
}

export const ROUTE_FIELDS: Readonly<Record<string, FieldNames>> = {
${rows.join('')}};
`;
}
