/**
 * A table of values by token. Tokens are given out in ascending order, and are mostly short-lived.
 *
 * A `Map` would reallocate its internal table again and again, and V8 links each old table to the next. Once one old table is in
 * the old generation, it keeps all later tables and their requests alive until a full collection.
 */

const PAGE_TOKENS = 1_024;

interface Page<Value> {
  readonly values: (Value | undefined)[];
  size: number;
}

export class TokenTable<Value> {
  private readonly pages = new Map<number, Page<Value>>();
  private newestPage = 0;
  size = 0;

  set(token: number, value: Value): void {
    const number = Math.floor(token / PAGE_TOKENS);
    let page = this.pages.get(number);
    if (page === undefined) {
      if (this.pages.get(this.newestPage)?.size === 0) this.pages.delete(this.newestPage);
      page = { values: new Array<Value | undefined>(PAGE_TOKENS), size: 0 };
      this.pages.set(number, page);
      this.newestPage = number;
    }
    page.values[token % PAGE_TOKENS] = value;
    page.size += 1;
    this.size += 1;
  }

  /** Removes the value; undefined if there is none. */
  take(token: number): Value | undefined {
    const number = Math.floor(token / PAGE_TOKENS);
    const page = this.pages.get(number);
    const value = page?.values[token % PAGE_TOKENS];
    if (page === undefined || value === undefined) return undefined;
    page.values[token % PAGE_TOKENS] = undefined;
    page.size -= 1;
    this.size -= 1;
    if (page.size === 0 && number !== this.newestPage) this.pages.delete(number);
    return value;
  }

  takeAll(): readonly Value[] {
    const all = [...this.pages.values()].flatMap(({ values }) =>
      values.filter((value) => value !== undefined),
    );
    this.pages.clear();
    this.size = 0;
    return all;
  }
}
