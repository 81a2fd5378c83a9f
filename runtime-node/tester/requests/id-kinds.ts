/**
 * Tells from names what kind of thing an id belongs to. The first user and the first order both have the id 1, so an equal value
 * alone does not show that a request took it from an answer. A kind is the stem of a noun, such as `order`.
 */

/** Words of fields and paths that name no kind. */
const NEUTRAL =
  /^(?:ids?|slug|key|code|number|x|by|api|v\d+|create|new|add|insert|get|list|all|one|search|edit|update|delete|remove|bulk|batch|json|graphql|trpc|parent|from|to|source|target|destination)$/;
/** Fields that can wrap the subject of an answer. */
const ENVELOPE =
  /^(?:\d+|body|headers|data|json|results?|items?|rows?|records?|docs?|edges|nodes?|payload|content)$/;
/** Names of users in their roles, and of the routes that answer with one. */
const USER =
  /^(?:user|author|owner|creator|assignee|member|sender|recipient|receiver|friend|follower|me|auth|register|signup|signin|login)s?$/;

/** The kind that a field or a word of a path names: `order` for `orderId`, `orders` and `createOrder`. */
export function kindOf(name: string): string | undefined {
  const noun = name
    .replace(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .replace(/(sign|log)[ _-](up|in)\b/, '$1$2')
    .split(/[^\p{L}\d]+/u)
    .findLast((word) => /^\D/.test(word) && !NEUTRAL.test(word));
  return USER.test(noun ?? '') ? 'user' : noun?.replace(/(?<=...)(?:ings?|ies?|y|[es]{1,6})$/, '');
}

/** The kinds that a path names, in order. */
export function kindsInPath(path: string): readonly string[] {
  return path
    .replace(/\?.*/s, '')
    .split(/[/.]/)
    .flatMap((word) => (/\d/.test(word) ? [] : (kindOf(word) ?? [])));
}

/**
 * The kinds that the id at a place of an answer can have.
 *
 * @param path the path of the request.
 * @param values all values of the answer by their place.
 */
export function kindsAt(
  place: string,
  path: string,
  values: ReadonlyMap<string, unknown>,
): readonly string[] {
  const fields = place.split('.');
  const named = kindOf(fields.filter((field) => !ENVELOPE.test(field)).join('.'));
  const item = kindOf(fields.slice(1).join('.'));
  // The `items` of an order that has its own id are no orders.
  const isPart = fields.slice(2).some((_, at) => values.has([...fields.slice(0, at + 1), 'id'].join('.')));
  return [item, isPart ? undefined : (named ?? kindsInPath(path).at(-1))].filter(
    (kind) => kind !== undefined,
  );
}
