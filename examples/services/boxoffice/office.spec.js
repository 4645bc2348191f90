import { expect, test } from "@playwright/test";

test("an evening", async ({ page }) => {
  /** @param {string} name */
  const click = (name) => page.getByRole("button", { name }).click();
  const body = page.locator("body");

  await page.goto("/");
  await page.getByLabel("Name").fill("ada");
  await click("Sign up");
  await page.getByLabel("Amount").fill("100");
  await click("Issue");
  await click("Redeem");
  await expect(body).toContainText("a credit of 100");
  await page.getByLabel("Amount").fill("50");
  await click("Issue");
  await page.getByLabel("Seats").fill("8");
  await click("Announce");

  await click("Buy");
  await click("Refund");
  await expect(body).toContainText("a credit of 100");

  await click("Buy");
  await click("Check in");
  await click("Refund");
  await expect(body).toContainText("This ticket has been used.");
});
