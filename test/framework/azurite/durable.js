// Azurite saves its metadata every five seconds, so unlike Azure it loses acknowledged writes when it is killed.
// This module, which is loaded first, delays the response to each write until the metadata is saved.
const { ServerResponse } = require("node:http");
const { promisify } = require("node:util");
const Loki = require("lokijs");

const databases = new Set();
const { getCollection, saveDatabase } = Loki.prototype;
Loki.prototype.getCollection = function (name) {
  databases.add(this);
  return getCollection.call(this, name);
};

const { end } = ServerResponse.prototype;
ServerResponse.prototype.end = function (...args) {
  if (this.req.method === "GET" || this.req.method === "HEAD") {
    return end.apply(this, args);
  }
  Promise.all([...databases].map((database) => promisify(saveDatabase).call(database))).then(() => end.apply(this, args));
  return this;
};
