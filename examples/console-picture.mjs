// Takes the pictures of the console in docs/images. Needs `pnpm build` and Chromium.
// With a folder as its argument, it saves every page there instead: light and dark, desktop and phone.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { launchBrowser, PAGES, startShop } from "./console-stage.mjs";

const DOCUMENTED = { overview: "console.png", service: "console-service.png" };
const SCREENS = { desktop: { width: 1280, height: 760 }, phone: { width: 390, height: 800 } };
const [folder] = process.argv.slice(2);

const shop = await startShop();
const browser = await launchBrowser();
const page = await browser.newPage({ viewport: SCREENS.desktop });

async function save(name) {
  if (folder === undefined) {
    if (name in DOCUMENTED)
      await page.screenshot({ path: join(import.meta.dirname, "../docs/images", DOCUMENTED[name]) });
    return;
  }
  for (const [screen, size] of Object.entries(SCREENS)) {
    await page.setViewportSize(size);
    for (const colorScheme of ["light", "dark"]) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({
        path: join(folder, `${name}-${screen}-${colorScheme}.png`),
        fullPage: screen === "phone",
      });
    }
  }
  await page.setViewportSize(SCREENS.desktop);
}

try {
  await shop.client.transferLeadership();
  await page.goto(`${shop.url(0)}/ui/`);
  await page.getByLabel("Token").fill(shop.secret);
  await save("sign-in");
  await page.keyboard.press("Enter");
  // Some traffic for the charts.
  for (let order = 0; order < (folder ? 60 : 240); order++) {
    await shop.client.kv.set(`orders/${order}`, "paid");
    await sleep(130 + 70 * Math.sin(order / 12));
  }
  for (const { name, hash, text } of PAGES) {
    await page.goto(`${shop.url(0)}/ui/${hash}`);
    await page.getByText(text).first().waitFor();
    await save(name);
    if (name !== "keys") continue;
    await page.getByRole("button", { name: "Roll back" }).first().press("Enter");
    await save("confirmation");
    await page.keyboard.press("Escape");
  }
} finally {
  await browser.close();
  await shop.end();
}
