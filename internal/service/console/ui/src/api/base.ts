/**
 * The console's base path without a trailing slash, such as "" or "/kafka-ui". The shared worker has no
 * document, so it receives the path as its name.
 */
export const basePath = typeof document === "undefined" ? self.name : new URL(document.baseURI).pathname.replace(/\/$/, "");
