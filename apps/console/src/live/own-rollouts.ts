// The rollouts that this tab runs. The servers take no part in a rollout, so it lasts only as long as the tab is open.

import type { RolloutOptions } from "@dister/client";
import { currentStage } from "@dister/model";
import { signal } from "@preact/signals";
import { hrefOf } from "../model/address.ts";
import { stayAwakeUntil } from "./clock.ts";

/** The rollouts that this tab is running. A failed rollout gets an `error`, and stays in the list until the user dismisses it. */
export const ownRollouts = signal<readonly { readonly service: string; readonly error?: string }[]>([]);

addEventListener("beforeunload", (event) => {
  if (ownRollouts.value.some(({ error }) => error === undefined)) event.preventDefault();
});

/**
 * Starts a rollout in this tab, and opens the page of its service. The rollout continues while the user visits other pages of the
 * console. Resolves when the first stage has begun, and rejects if the rollout is refused before that.
 */
export async function runInTab(
  service: string,
  run: (options: Pick<RolloutOptions, "onProgress">) => Promise<unknown>,
): Promise<void> {
  const own = { service };
  ownRollouts.value = [...ownRollouts.value.filter((one) => one.service !== service || !one.error), own];
  const begun = Promise.withResolvers<void>();
  const running = run({ onProgress: ({ rollout }) => currentStage(rollout) >= 0 && begun.resolve() });
  stayAwakeUntil(Promise.allSettled([running]).then(() => dismissRollout(own)));
  await Promise.race([begun.promise, running]);
  running.catch(({ message }: Error) => {
    ownRollouts.value = [...ownRollouts.value, { service, error: message }];
  });
  location.hash = hrefOf(`services/${service}`);
  scrollTo(0, 0);
}

export function dismissRollout(own: object): void {
  ownRollouts.value = ownRollouts.value.filter((one) => one !== own);
}
