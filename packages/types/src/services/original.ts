/**
 * A service in the words of the system of 2018, as `/service` and `dister addservice` take it.
 * @see docs/reference/original.md
 */
export interface ServiceConfig {
  readonly name: string;
  /** The type of the check, such as `tcp`, `web`, `mysql`, or `custom`. */
  readonly type?: string;
  /** The instances, with fields such as `host`, `port`, `url`, `priority`, and `interval`. */
  readonly node: readonly Readonly<Record<string, unknown>>[];
}
