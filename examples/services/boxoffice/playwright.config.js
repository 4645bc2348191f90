import { defineConfig } from "@playwright/test";

const minutes = 60_000;

export default defineConfig({
  reporter: "line",
  // The defaults, 30 s and 5 s, are too short for a browser that shares two processors with other tests.
  timeout: 5 * minutes,
  expect: { timeout: 2 * minutes },
  // CHROMIUM may name an installed browser. Without it, Playwright uses its own.
  use: { baseURL: process.env.BASE_URL, launchOptions: { executablePath: process.env.CHROMIUM } },
});
