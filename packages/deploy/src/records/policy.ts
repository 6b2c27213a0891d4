// The rules by which a version is judged. Only whoever deploys can write them.

import { integer, list, object, oneOf, optional, text } from "@dister/model/shape";

/** What the proxies need to judge a version. */
export interface AnalysisPolicy {
  readonly responseTimeoutMs: number;
  readonly failOn: readonly string[];
  readonly expect: readonly string[];
  /** Whether a cookie keeps a page and its requests on one version. */
  readonly hasCookies: boolean;
  /**
   * How many of the browsers that call the program have got their page from it. With `none`, no old process stays after the promotion.
   * With `most`, a browser's request without a cookie comes from a page that is older than the deploy.
   */
  readonly pages: "none" | "some" | "most";
  /** The process types without canaries. They are judged only against the baseline, and have no bake. */
  readonly uncompared?: readonly string[] | undefined;
}

/** The policy after the promotion. */
export interface BakePolicy extends AnalysisPolicy {
  /**
   * - `rollback`: an anomaly starts a comparison with the former version, which can reject the new version.
   * - `warn`: the former version never starts again, and a lasting anomaly becomes an alert.
   * - `off`: nothing is judged. The bake lasts only while old pages are served.
   */
  readonly mode: "rollback" | "warn" | "off";
  /** True if `rollback` becomes `warn` once the processes of the former version have stopped, as after a migration. */
  readonly isFormerFinal?: true | undefined;
  /** The `runId` of the version with which the bake compares, and to which it returns. */
  readonly formerId: string;
  /** A shell command that is run after an automatic rollback or an alert. */
  readonly notify?: string | undefined;
}

const TEXTS = list(text, 100);

export const POLICY_FIELDS = {
  responseTimeoutMs: integer(1),
  failOn: TEXTS,
  expect: TEXTS,
  hasCookies: Boolean,
  pages: oneOf("none", "some", "most"),
  uncompared: optional(TEXTS),
};

export const BAKE_POLICY = object<BakePolicy>({
  ...POLICY_FIELDS,
  mode: oneOf("rollback", "warn", "off"),
  isFormerFinal: optional(oneOf(true)),
  formerId: text,
  notify: optional(text),
});
