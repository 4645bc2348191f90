import { defineConfig } from "@playwright/test";

export default defineConfig({
  reporter: "line",
  // CHROMIUM may name an installed browser. Without it, Playwright uses its own.
  use: { baseURL: process.env.BASE_URL, launchOptions: { executablePath: process.env.CHROMIUM } },
});
