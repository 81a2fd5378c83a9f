/** The values that a browser takes out of an answer's texts: fields of a page, parts of a redirect, and decoded cookies. */

type Pair = readonly [name: string, value: string];

/** The repetitions are bounded, so that a damaged page takes linear time. */
const TAG = /<(input|meta)\s((?:[^<>"']|"[^"]{0,8192}"|'[^']{0,8192}'){0,500})>/gi;
const ATTRIBUTE = /([^\s=/"']+)\s*=\s*(?:"([^"]*)"|'([^']*)'|(\S+))/g;
/** A token in a script or in an attribute, such as `csrfToken: "…"` or `data-csrf="…"`. */
const ASSIGNED_TOKEN = /([cx]srf[\w-]{0,20})["']? ?[:=] ?["']([^\s"'<>]{8,512})["']/gi;
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };
const MAX_FIELDS = 2_000;

/** @param values the values of an answer by their place. The result has further places. */
export function embeddedValues(values: ReadonlyMap<string, unknown>): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  const counts = new Map<string, number>();
  for (const [place, text] of values)
    for (const [name, value] of typeof text === 'string' ? partsOf(place, text) : []) {
      const inner = `${place}.${name}`;
      const count = (counts.get(inner) ?? 0) + 1;
      counts.set(inner, count);
      found.set(count === 1 ? inner : `${inner}.${count}`, value);
    }
  return found;
}

function partsOf(place: string, text: string): readonly Pair[] {
  if (place === 'body') return fieldsOfPage(text).slice(0, MAX_FIELDS);
  if (place === 'headers.location') return partsOfAddress(text);
  return place.startsWith('cookies.') ? [['decoded', unescaped(text) ?? text]] : [];
}

function fieldsOfPage(page: string): readonly Pair[] {
  const fields = [...page.matchAll(TAG)].flatMap(([, tag = '', rest = '']): Pair[] => {
    const { name = '', type = '', value = '', content = '' } = attributesOf(rest);
    if (tag.toLowerCase() === 'meta') return /[cx]srf|token/i.test(name) ? [[name, content]] : [];
    return type.toLowerCase() === 'hidden' ? [[name, value]] : [];
  });
  const assigned = [...page.matchAll(ASSIGNED_TOKEN)].map(([, name = '', value = '']): Pair => [
    name,
    withoutEntities(value),
  ]);
  return [...fields, ...assigned];
}

function attributesOf(text: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    [...text.matchAll(ATTRIBUTE)].map(([, name = '', double, single, bare]) => [
      name.toLowerCase(),
      withoutEntities(double ?? single ?? bare ?? ''),
    ]),
  );
}

function withoutEntities(text: string): string {
  return text.replace(
    /&(?:#(\d{1,6}|[xX][\da-fA-F]{1,5})|(amp|lt|gt|quot|apos));/g,
    (_, code?: string, name?: string) => ENTITIES[name ?? ''] ?? String.fromCodePoint(Number(`0${code}`)),
  );
}

/** The segments of the path by their number from 1, and the parameters of the query. */
function partsOfAddress(address: string): readonly Pair[] {
  const base = 'http://host';
  if (!URL.canParse(address, base)) return [];
  const { pathname, searchParams } = new URL(address, base);
  const segments = pathname.split('/').map((word, place): Pair => [String(place), unescaped(word) ?? word]);
  return [...segments.slice(1), ...searchParams];
}

/** Undefined if the text is not correctly URL-encoded. */
export function unescaped(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
