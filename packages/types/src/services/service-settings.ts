/** Whether a service has settings, which keep it registered without instances. */
export function hasSettings({
  lastResort,
  slowStartMs,
  forgetMs,
}: Partial<Record<"lastResort" | "slowStartMs" | "forgetMs", unknown>>): boolean {
  return (lastResort ?? slowStartMs ?? forgetMs) !== undefined;
}
