import { SeededRng } from "@dister/testing";
import { expect, test } from "vitest";
import { ROUTE } from "../core/counts.ts";
import { RoutePatterns, readRequest } from "./route-patterns.ts";

const PATTERNS = new RoutePatterns([
  "POST /shop/payment",
  "/shop/basket/",
  "/shop/:product/:page",
  "/shop/never/reached",
  "/files/:name.json",
  "/files/*path",
  "/@:user",
  "/кабинет/адреса",
  "/",
  "/broken/(",
]);

test.for([
  ["POST /shop/payment", "POST /shop/payment"],
  ["POST /Shop/p%61yment/?a=b", "POST /shop/payment"],
  ["GET /shop/payment", "GET /shop/*"],
  ["GET /shop/basket", "GET /shop/basket"],
  ["SECRET /shop/basket", "OTHER /shop/basket"],
  ["GET /shop/never/reached", "GET /shop/*/*"],
  ["GET /files/a%2Fb.json", "GET /files/*.json"],
  ["GET /files/a/%zz/c.png", "GET /files/**"],
  ["GET /@alice", "GET /@*"],
  [`GET ${encodeURI("/кабинет/адреса")}`, "GET /кабинет/адреса"],
  ["GET /", "GET /"],
  ["GET /broken/(", "GET /broken/*"],
] as const)("the request %s gets the route %s, and both can be expected", ([request, route]) => {
  const { method, path } = readRequest(request);
  expect(PATTERNS.routeOf(method!, path)).toBe(route);
  for (const given of [request, path, route]) expect(PATTERNS.routesMeantBy(given)).toContain(route);
});

test("a pattern can be expected as it is written", () => {
  expect(PATTERNS.routesMeantBy("GET /files/*path")).toContain("GET /files/**");
  expect(PATTERNS.routesMeantBy("GET /shop/:product/:page")).toEqual(["GET /shop/*/*"]);
});

test("no pattern makes the library throw, and the longest name fits into a report", () => {
  const rng = new SeededRng(1);
  const pieces = [":a", "*a", "/", "/", ...'aé1_.~@$,;=-:*{}()?+!"\\'.split("")];
  const piece = (): string => pieces[Math.floor(rng.next() * pieces.length)]!;
  const texts = Array.from({ length: 5_000 }, () => `/${piece()}${piece()}${piece()}`);
  expect(() => new RoutePatterns(texts)).not.toThrow();
  const longest = "/a".repeat(95);
  expect(ROUTE(new RoutePatterns([longest]).routeOf("OPTIONS", longest))).toBe(`OPTIONS ${longest}`);
});

test.for([
  ["POST /checkout", "POST /checkout", true],
  ["post /checkout", "POST /checkout", true],
  ["checkout", "POST /checkout", true],
  ["checkout", "GET /", false],
  ["GET /checkout", "POST /checkout", false],
  ["/products/12?a=b", "GET /products/*", true],
  ["https://shop.example/products/12", "GET /products/*", true],
  ["GET /products/*", "GET /products/*", true],
  ["POST /cart/add.js", "POST /cart/add.js", true],
  ["/cart", "GET /api/cart", false],
  ["*", "*", false],
] as const)("to expect %s covers the route %s: %s", ([given, route, isCovered]) => {
  expect(new RoutePatterns().routesMeantBy(given).includes(route)).toBe(isCovered);
});
