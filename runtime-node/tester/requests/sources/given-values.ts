/** Puts the values of `--variable` into a request from an OpenAPI document, which has no variables of its own. */

import type { RequestLine } from '../format.js';
import { withoutLinks } from '../links.js';
import { isRecord } from '../text.js';
import type { Variables } from './variables.js';

/** A variable replaces each link, header, query parameter and field of the body that has its name. */
export function withGivenValues(request: RequestLine, variables: Variables): RequestLine {
  const { path, headers = {}, body, form, parts } = request;

  function inLinks(text: string, encode = withoutLinks): string {
    return text.replace(/\{\{([^{}]*)\}\}/g, (link, names: string) => {
      const value = names
        .split('|')
        .map((name) => variables.givenValue(name))
        .find((each) => each !== undefined);
      return value === undefined ? link : encode(value);
    });
  }
  function inText(name: string, text: string): string {
    const value = variables.givenValue(name);
    return value === undefined ? inLinks(text) : withoutLinks(value);
  }
  function inTexts(texts: Readonly<Record<string, string>>): Record<string, string> {
    return Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, inText(name, text)]));
  }
  function inData(name: string, data: unknown): unknown {
    if (Array.isArray(data)) return data.map((each) => inData(name, each));
    if (isRecord(data))
      return Object.fromEntries(Object.entries(data).map(([field, each]) => [field, inData(field, each)]));
    const value = variables.givenValue(name);
    // A link ends with its default value. If that is a number, as in `{{id|1}}`, the field is numeric although `data` is a
    // string.
    const isText = typeof data === 'string' && !/\|-?\d+\}\}$/.test(data);
    if (value === undefined) return typeof data === 'string' ? inLinks(data) : data;
    return !isText && /^(?:true|false|-?(?:0|[1-9]\d*)(?:\.\d+)?)$/.test(value)
      ? JSON.parse(value)
      : withoutLinks(value);
  }

  const encode = (value: string): string => encodeURIComponent(value.toWellFormed());
  return {
    ...request,
    path: inLinks(path, encode).replace(/(?<=[?&])([^=&]+)=[^&]*/g, (pair, name: string) => {
      const value = variables.givenValue(name);
      return value === undefined ? pair : `${name}=${encode(value)}`;
    }),
    headers: inTexts(headers),
    ...(body !== undefined && { body: inData('', body) }),
    ...(form !== undefined && { form: inTexts(form) }),
    ...(parts !== undefined && {
      parts: parts.map((part) =>
        part.value === undefined ? part : { ...part, value: inText(part.name, part.value) },
      ),
    }),
  };
}
