// Takes the pictures of the console in docs/images. Needs `pnpm build` and Chromium.
// With a directory as its argument, it saves every page there instead: light and dark, desktop and phone.
import { join } from "node:path";
import { launchBrowser, PAGES, startShop, startWeb } from "./console-stage.mjs";

const DOCUMENTED = {
  overview: "console.png",
  service: "console-service.png",
  "rollout-rolled-back": "console-rollout.png",
};
const SCREENS = { desktop: { width: 1280, height: 740 }, phone: { width: 390, height: 800 } };
const [directory] = process.argv.slice(2);

const shop = await startShop();
const web = await startWeb(shop, ["1", "2", "3"]);
const browser = await launchBrowser();
const page = await browser.newPage({ viewport: SCREENS.desktop });

async function save(name) {
  if (directory === undefined) {
    if (name in DOCUMENTED)
      await page.screenshot({
        animations: "disabled",
        path: join(import.meta.dirname, "../../../../docs/images", DOCUMENTED[name]),
      });
    return;
  }
  for (const [screen, size] of Object.entries(SCREENS)) {
    await page.setViewportSize(size);
    for (const colorScheme of ["light", "dark"]) {
      await page.emulateMedia({ colorScheme });
      await page.screenshot({
        path: join(directory, `${name}-${screen}-${colorScheme}.png`),
        animations: "disabled",
        fullPage: (await page.locator("dialog").count()) === 0,
      });
    }
  }
  await page.setViewportSize(SCREENS.desktop);
}

async function saveRollouts() {
  await page.goto(`${shop.url(0)}/ui/#/services/web`);
  const good = web.deploy("v2", { message: "Lower the price", soak: 10_000 });
  await page.locator(".stages > li:nth-child(4)", { hasText: /soaking, [3-9] s/ }).waitFor();
  await save("rollout-running");
  await good;
  await page.getByText("All stages have passed").waitFor();
  await save("rollout-done");
  await web.deploy("v3", { message: "Add coupons" });
  await page.getByText("Rolled back in stage").waitFor();
  await page.getByText("still returning").waitFor({ state: "detached" });
  await save("rollout-rolled-back");
  await page.getByRole("button", { name: "Roll back" }).click();
  await page.getByText("is stored as a new version").waitFor();
  await save("rollback");
  await page.keyboard.press("Escape");
}

async function saveRejection() {
  await page.goto(`${shop.url(0)}/ui/#/services/web`);
  web.customers.areBuying = false;
  await web.deploy("v3", { message: "Add coupons", soak: 10_000 });
  await page.getByText("still to come").waitFor();
  await save("bake");
  web.customers.areBuying = true;
  await page.getByText("Rolled back.").waitFor();
  await save("bake-rejected");
}

try {
  await shop.client.transferLeadership();
  await page.goto(`${shop.url(0)}/ui/`);
  await page.getByLabel("Token").fill(shop.secret);
  await save("sign-in");
  await page.keyboard.press("Enter");
  await saveRollouts();
  for (const { name, hash, text } of PAGES) {
    await page.goto(`${shop.url(0)}/ui/${hash}`);
    await page.getByText(text).first().waitFor();
    if (name === "service") await page.getByText("Last changes").waitFor();
    if (name === "overview") await page.getByText("web: Add coupons").waitFor();
    await save(name);
    if (name !== "keys") continue;
    await page.getByRole("button", { name: "Roll back" }).first().press("Enter");
    await save("confirmation");
    await page.keyboard.press("Escape");
  }
  if (directory !== undefined) await saveRejection();
} finally {
  await browser.close();
  await web.end();
  await shop.end();
}
