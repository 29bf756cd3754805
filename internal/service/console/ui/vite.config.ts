import react from "@vitejs/plugin-react";
import { defineConfig } from "vite";

// Asset URLs are relative to <base href>, which the server sets, so that the console works under any base path.
export default defineConfig({
  base: "./",
  plugins: [react()],
  build: {
    outDir: "dist",
    emptyOutDir: true,
    target: "es2022",
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0, // the CSP forbids data: scripts and styles
    chunkSizeWarningLimit: 400,
  },
  server: { proxy: { "/api": "http://localhost:8080" } },
});
