import { startBroker } from "brolga";

const { pid } = await startBroker();
console.log(JSON.stringify({ pid }));
setInterval(() => {}, 1000);
