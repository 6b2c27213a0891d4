import { expect, test, vi } from "vitest";
import { refusal, SETTINGS, stalled, version, WrittenShop } from "../../test/written-shop.ts";
import { scale } from "./scale.ts";

const processes = {
  web: { command: "x" },
  mailer: { command: "x" },
  clock: { command: "x", port: 80 },
};
const withThreeTypes = () => new WrittenShop(version(1, { settings: { ...SETTINGS, processes } }));

function scaled(shop: WrittenShop, changes: Parameters<typeof scale>[2], options: Parameters<typeof scale>[3] = {}) {
  return shop.finish(scale(shop.client, "shop", changes, { ...shop.parts, ...options }));
}

test("scaling sets and removes the named counts, keeps the others, and stores its message", async () => {
  const shop = withThreeTypes();
  shop.put("now/scale", { web: 2, mailer: 3, clock: 0 });
  const { counts, warnings } = await scaled(shop, { web: 256, clock: undefined }, { message: "sale" });
  expect(counts).toStrictEqual({ web: 256, mailer: 3 });
  expect([shop.get("now/scale"), warnings]).toEqual([counts, []]);
  expect(shop.writes).toMatchObject([{ then: [{ message: "sale" }] }]);
});

test("a count that somebody else sets at the same moment is not lost", async () => {
  const shop = withThreeTypes();
  shop.beforeFirstWrite = () => shop.put("now/scale", { mailer: 3 });
  await scaled(shop, { web: 2 });
  expect(shop.get("now/scale")).toEqual({ web: 2, mailer: 3 });
});

test("a dry run of scale stores nothing, and warns of the concerned instances that have their own --count", async () => {
  const shop = withThreeTypes();
  shop.list("vm1", { overrides: ["count"] });
  shop.list("vm2", { overrides: ["command"] });
  shop.list("vm3", {}, { state: "absent", lease: undefined });
  shop.list("vm1/mailer", { overrides: ["count"] });
  const result = await scaled(shop, { web: 2 }, { dryRun: true });
  expect(result).toEqual({ counts: { web: 2 }, warnings: [expect.stringMatching(/^--count .* on vm1$/)] });
  expect(shop.writes).toEqual([]);
  expect((await scaled(shop, { web: 2 })).warnings).toEqual(result.warnings);
});

test("scale waits only for the changed types, as long as the stored settings say, and shows its progress", async () => {
  const shop = withThreeTypes();
  shop.list("vm1");
  shop.list("vm1/mailer");
  const onFollowing = vi.fn();
  const { following } = await scaled(shop, { web: 2 }, { onFollowing });
  expect(following).toEqual({ followed: [], waiting: [], behind: [stalled("vm1", 1)] });
  expect(onFollowing).toHaveBeenCalled();
});

test("an instance that disappears during a scale is named", async () => {
  const shop = withThreeTypes();
  shop.list("vm1/mailer");
  shop.loseInstancesAtWrite();
  expect((await scaled(shop, { mailer: 2 })).following?.behind).toMatchObject([{ name: "vm1/mailer" }]);
});

test("a type can be scaled if only an instance or only an earlier count names it", async () => {
  const shop = new WrittenShop();
  await expect(scaled(shop, { web: 1 })).rejects.toMatchObject({
    ...refusal("SERVICE_NOT_FOUND", "neither settings nor an instance"),
    details: { name: "shop" },
  });
  shop.list("vm1/mailer", { scale: 2 });
  shop.put("now/scale", { gone: 1 });
  expect((await scaled(shop, { mailer: 2, gone: undefined })).counts).toEqual({ mailer: 2 });
});

test("an exclusive type can be scaled to one process", async () => {
  expect((await scaled(withThreeTypes(), { clock: 1 })).counts).toEqual({ clock: 1 });
});

test.for([{ web: -1 }, { web: 1.5 }, { web: 1, clock: 2 }, { Odd: 1 }])(
  "the counts %j are refused, even for a type that an instance has registered",
  async (changes) => {
    const shop = withThreeTypes();
    shop.list("vm1/Odd");
    await expect(scaled(shop, changes as never)).rejects.toMatchObject(refusal("INVALID"));
    expect(shop.writes).toEqual([]);
  },
);
