/** Whether a service has settings, which keep it registered without instances. */
export function hasSettings({
  lastResort,
  slowstart,
  forget,
}: Partial<Record<"lastResort" | "slowstart" | "forget", unknown>>): boolean {
  return (lastResort ?? slowstart ?? forget) !== undefined;
}
