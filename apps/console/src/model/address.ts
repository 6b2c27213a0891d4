export type Query = Readonly<Record<string, string | undefined>>;

/** A place in the console: `#/page/name?query`. */
export interface Address {
  readonly page: string;
  /** The name of the service on the page of a service; otherwise empty. */
  readonly name: string;
  readonly query: Query;
}

export function parseAddress(hash: string): Address {
  const [, page = "", name = "", search] = /^#\/([^/?]*)\/?([^?]*)(.*)/s.exec(hash) ?? [];
  return {
    page,
    name: new URLSearchParams(`name=${name}`).get("name")!,
    query: Object.fromEntries(new URLSearchParams(search)),
  };
}

/** Builds a link to a page of the console. Empty query parameters are omitted. */
export function hrefOf(path: string, query: Query = {}): string {
  const pairs = Object.entries(query).flatMap(([name, value]) => (value ? [[name, value]] : []));
  const search = new URLSearchParams(pairs).toString().replaceAll("%2F", "/");
  return `#/${encodeURI(path)}${search && `?${search}`}`;
}
