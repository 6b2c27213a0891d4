/** Whether a service has settings, which keep it registered without instances. */
export function hasSettings({
  protect,
  slowstart,
  forget,
}: Partial<Record<"protect" | "slowstart" | "forget", unknown>>): boolean {
  return (protect ?? slowstart ?? forget) !== undefined;
}
