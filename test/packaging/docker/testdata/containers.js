// Starts the image with the Node.js Testcontainers Kafka module in each mode, produces and
// consumes a record, and prints one line per mode.
const { KafkaContainer } = require("@testcontainers/kafka");
const { GenericContainer, Network } = require("testcontainers");
const { Kafka, logLevel } = require("kafkajs");

async function thereAndBack(mode, container) {
  const started = await container.start();
  const kafka = new Kafka({ brokers: [`${started.getHost()}:${started.getMappedPort(9093)}`], logLevel: logLevel.ERROR });
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic: "t", messages: [{ value: mode }] });
  await producer.disconnect();
  const consumer = kafka.consumer({ groupId: mode });
  await consumer.connect();
  await consumer.subscribe({ topic: "t", fromBeginning: true });
  const value = await new Promise((resolve, reject) => {
    consumer.run({ eachMessage: async ({ message }) => resolve(message.value.toString()) }).catch(reject);
  });
  console.log(mode, value);
  await consumer.disconnect();
  await started.stop();
}

async function main(name) {
  const image = `${name}:7.6.0`;
  await thereAndBack("ZooKeeper", new KafkaContainer(image));
  await thereAndBack("KRaft", new KafkaContainer(image).withKraft());
  await thereAndBack("KRaft-before-7.4", new KafkaContainer(`${name}:7.3.0`).withKraft());
  const network = await new Network().start();
  const zoo = await new GenericContainer(image).withNetwork(network).withNetworkAliases("zoo").withEnvironment({ ZOOKEEPER_CLIENT_PORT: "2181" }).withExposedPorts(2181).start();
  await thereAndBack("ZooKeeper-elsewhere", new KafkaContainer(image).withNetwork(network).withZooKeeper("zoo", 2181));
  await zoo.stop();
  await network.stop();
}

main(process.argv[2]).catch((error) => {
  console.error(error);
  process.exit(1);
});
