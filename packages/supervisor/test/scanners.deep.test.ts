import { SeededRng } from "@dister/testing";
import { expect, test } from "vitest";
import { ROUTES_MAX } from "../src/core/counts.ts";
import { SAVED_TABLE } from "../src/internal.ts";
import { CALL, from, visitorStage } from "./visitor-stage.ts";

const SHAPES = ["/W", "/W/W", "/api/W", "/W/12/Ws", "/W/W.js", "/W.php", "/admin/W/W/Ws"];

test.for([
  { status: 404, addressCount: 1, repeats: 1 },
  { status: 404, addressCount: 60_000, repeats: 1 },
  { status: 200, addressCount: 1, repeats: 1 },
  { status: 200, addressCount: 60_000, repeats: 1 },
  { status: 200, addressCount: 1, repeats: 20 },
  { status: 200, addressCount: 60_000, repeats: 3 },
])(
  "a million requests with status $status from $addressCount addresses, $repeats for each path, leave a checkout its row",
  ({ status, addressCount, repeats }) => {
    const { router, send, warm } = visitorStage();
    const rng = new SeededRng(1);
    const among = <T>(items: ArrayLike<T>): T => items[Math.floor(rng.next() * items.length)]!;
    const word = (): string => Array.from({ length: 5 }, () => among("aeiou") + among("bdfgklmnprt")).join("");
    warm("POST /checkout");
    let line = "";
    for (let at = 0; at < 1_000_000; at++) {
      if (at % repeats === 0) line = `${among(["GET", "POST"])} ${among(SHAPES).replaceAll("W", word)}`;
      send(line, [...(at % 2 === 0 ? CALL : []), from(at % addressCount)], status);
    }
    const saved = JSON.stringify(router.save());
    const { routes } = visitorStage(SAVED_TABLE(JSON.parse(saved))).router.save();
    expect(routes.length).toBeLessThanOrEqual(ROUTES_MAX + 1);
    expect(saved.length).toBeLessThan(40_000);
    expect(routes.find(({ route }) => route === "POST /checkout")?.visitors.baseline).toEqual({ callers: 8 });
  },
);
