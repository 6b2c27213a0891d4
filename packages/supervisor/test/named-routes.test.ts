import { expect, test } from "vitest";
import { get, setUp } from "./proxy-stage.ts";

test("a real proxy counts a request at the route of its pattern", async () => {
  const { proxy, programPort, call } = await setUp();
  proxy.route({ kind: "forward", ports: [programPort], routes: ["/shop/payment/:token"] });
  await call(get("/shop/payment/secrets")).gets("200 OK");
  await expect.poll(() => proxy.save().routes.map(({ route }) => route)).toEqual(["*", "GET /shop/payment/*"]);
});
