/** The form that a value has in a request file, where `{{` starts a link. */

/** Escapes each `{{` in a text, so that it is not read as a link. */
export function withoutLinks(text: string): string {
  return text.replace(/\{\{+/g, '{{"$&"}}');
}
