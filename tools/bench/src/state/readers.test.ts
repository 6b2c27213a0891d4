import { expect, onTestFinished, test, vi } from "vitest";
import { Fleet } from "../../../../packages/store/test/fleet.ts";
import { READS, Readers } from "./readers.ts";

test.each(Object.entries(READS))("no whole table is read for %s", async (_name, read) => {
  const readers = await Readers.of(await Fleet.of(30));
  const { store } = readers.fleet;
  onTestFinished(async () => {
    await readers.close();
    await store.close();
  });
  const tables = (["services", "machines", "leases", "locks", "kvPage"] as const).map((name) => vi.spyOn(store, name));
  const scans = [...tables, vi.spyOn(store.access().tokens, "values")];
  await read(readers, 1);
  expect(scans.filter(({ mock }) => mock.calls.length > 0).map((scan) => scan.getMockName())).toEqual([]);
});
