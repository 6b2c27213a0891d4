// Takes the pictures of the console in docs/images. Needs `pnpm build` and Chromium.
// With a folder as its argument, it saves every page there instead: light and dark, desktop and phone.
import { join } from "node:path";
import { launchBrowser, PAGES, startCart, startShop } from "./console-stage.mjs";

const DOCUMENTED = { overview: "console.png", service: "console-service.png", "rollout-undone": "console-rollout.png" };
const SCREENS = { desktop: { width: 1280, height: 740 }, phone: { width: 390, height: 800 } };
const [folder] = process.argv.slice(2);

const shop = await startShop();
const cart = await startCart(shop);
const browser = await launchBrowser();
const page = await browser.newPage({ viewport: SCREENS.desktop });

async function save(name) {
  if (folder === undefined) {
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
        path: join(folder, `${name}-${screen}-${colorScheme}.png`),
        animations: "disabled",
        fullPage: true,
      });
    }
  }
  await page.setViewportSize(SCREENS.desktop);
}

async function saveRollouts() {
  await page.goto(`${shop.url(0)}/ui/#/services/cart`);
  const good = cart.roll(20, { message: "Double the database pool", soakMs: 10_000 });
  await page.locator(".stages > li:nth-child(2)", { hasText: /soaking, [3-9] s/ }).waitFor();
  await save("rollout-running");
  await good;
  await save("rollout-done");
  await cart.roll(200, { message: "Raise the database pool to 200" });
  await page.getByText("6 of 6 instances in use").waitFor();
  await page.getByText("Undone in stage").waitFor();
  await page.getByText("still returning").waitFor({ state: "detached" });
  await save("rollout-undone");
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
    if (name === "overview") await page.getByText("cart-3: critical").waitFor();
    await save(name);
    if (name !== "keys") continue;
    await page.getByRole("button", { name: "Roll back" }).first().press("Enter");
    await save("confirmation");
    await page.keyboard.press("Escape");
  }
} finally {
  await browser.close();
  await cart.end();
  await shop.end();
}
