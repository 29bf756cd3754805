import type { ReactNode } from "react";
import { Link } from "wouter";
import type { LearnFacts } from "../../api/types.ts";
import { quoted } from "../../lib/shell.ts";
import { to } from "../../lib/cluster.ts";
import { count, plural } from "../../lib/format.ts";
import { Term } from "../../parts/Term.tsx";
import { PartitionerSteps } from "./PartitionerSteps.tsx";
import { PartitionCounts } from "./PartitionCounts.tsx";

/** The names and settings that the tutorial uses. */
export interface Names {
  cluster: string;
  /** Whether the console can stop brokers. */
  lab: boolean;
  /** Whether the commands run in Docker, in which case the user may not have installed brolga. */
  docker: boolean;
  topic: string;
  group: string;
  key: string;
}

export interface Step {
  id: string;
  title: string;
  /** Returns whether the step is complete. read is true if the topic was read in this browser. */
  done: (f: LearnFacts, read: boolean) => boolean;
  /** Returns the instructions. */
  instructions: (n: Names) => ReactNode;
  command: (n: Names) => string;
  /** Returns an explanation of the result, based on the user's data. */
  explanation: (f: LearnFacts, n: Names) => ReactNode;
}

const produceLink = (n: Names, text: string) => <Link href={`${to.topic(n.cluster, n.topic)}?produce=1`}>{text}</Link>;

const threeBrokers = (n: Names) =>
  n.docker ? (
    <>
      the Compose file <code>docker-compose-multiple-kafka.yml</code>
    </>
  ) : (
    <>
      <code>brolga lab</code> or the three-broker Compose file
    </>
  );

/** The steps of the tutorial. */
export const steps: Step[] = [
  {
    id: "create",
    title: "Create a topic",
    done: (f) => f.topicExists && f.partitions > 1,
    instructions: (names) => (
      <>
        Create a <Term name="topic">topic</Term> named <code>{names.topic}</code> with 5 <Term name="partition">partitions</Term>. Either{" "}
        <Link href={`${to.cluster(names.cluster, "topics")}?create=1`}>open the form</Link> or run:
      </>
    ),
    command: (n) => `brolga topic create ${quoted(n.topic)} --partitions 5`,
    explanation: (facts, names) =>
      facts.topicExists ? (
        <>
          <p>
            <code>{names.topic}</code> has {plural(facts.partitions, "partition")} with {plural(facts.replicationFactor, "replica")} each.{" "}
            {facts.partitions < 2 && " The next steps need several partitions. Delete the topic and create it again with 5."}
          </p>
          <p>Each partition is a separate log on a broker's disk. A topic is a named set of partitions.</p>
        </>
      ) : (
        <p>This step completes automatically when the topic exists.</p>
      ),
  },
  {
    id: "spread",
    title: "Produce without a key",
    done: (f) => BigInt(f.keyless) >= 10n,
    instructions: (names) => (
      <>
        Send 10 records without a <Term name="key">key</Term>. Either {produceLink(names, "produce here")} with Copies set to 10, or run
        this command and type some lines:
      </>
    ),
    command: (n) => `brolga produce ${quoted(n.topic)}`,
    explanation: (facts) => (
      <>
        <PartitionCounts facts={facts} of="keyless" />
        <p>
          Records without a key are distributed across partitions. The console uses round-robin. The Java client fills a batch for one
          partition before it switches to another, which reduces the number of requests. Its distribution is even over time, but ten records
          may all end up in the same partition.
        </p>
      </>
    ),
  },
  {
    id: "key",
    title: "Produce with a key",
    done: (f) => BigInt(f.withKey) >= 10n,
    instructions: (names) => (
      <>
        Send 10 records with the key <code>{names.key}</code>. Either {produceLink(names, "produce here")} with that key and Copies set to
        10, or run this command and type lines such as <code>{names.key}:hello</code>:
      </>
    ),
    command: (n) => `brolga produce ${quoted(n.topic)} --key-separator :`,
    explanation: (facts, names) => (
      <>
        <PartitionCounts facts={facts} of="withKey" />
        {facts.keyPartitions.length === 1 && <p>All of them are in partition {facts.keyPartitions[0]}. This is no coincidence:</p>}
        <PartitionerSteps math={facts.partitioner} />
        <p>
          A key always has the same hash, so all records for <code>{names.key}</code> go to one partition and stay in order. Use a key when
          order matters per customer, order or device. The trade-off is skew: if half of all records had this key, one partition would
          receive half of the load, regardless of the number of brokers. Changing the partition count also changes the mapping, so new
          records for a key may go to a different partition.
        </p>
      </>
    ),
  },
  {
    id: "read",
    title: "Read from the beginning",
    done: (f, read) => read || f.readers > 0,
    instructions: (names) => (
      <>
        View the <Link href={`${to.topic(names.cluster, names.topic)}?from=oldest`}>records, oldest first</Link>, in the console, or run
        this command:
      </>
    ),
    command: (n) => `brolga consume ${quoted(n.topic)}`,
    explanation: (facts) => (
      <p>
        {facts.topicExists && `The topic has ${plural(facts.records, "record")}. `}Consuming does not remove records: they remain available
        until <Term name="retention">retention</Term> deletes them. Each record has an <Term name="offset">offset</Term> within its
        partition.
      </p>
    ),
  },
  {
    id: "group",
    title: "Read as a group",
    done: (f) => f.groupExists && BigInt(f.groupCommitted) > 0n,
    instructions: (names) => (
      <>
        Start a consumer in the <Term name="group">group</Term> <code>{names.group}</code>, leave it running, and open the group's{" "}
        <Link href={to.group(names.cluster, names.group)}>page</Link>:
      </>
    ),
    command: (n) => `brolga consume ${quoted(n.topic)} --group ${quoted(n.group)} --follow`,
    explanation: (facts, names) =>
      facts.groupExists ? (
        <>
          <p>
            The group is {facts.groupState}, with {plural(facts.groupMembers, "member")}. Its committed offsets in{" "}
            <code>{names.topic}</code> add up to {count(facts.groupCommitted)}, which is the number of records that it has processed.
          </p>
          <p>
            Committed offsets belong to the group, not to a consumer. Run the same command in a second terminal, and the{" "}
            {plural(facts.partitions, "partition")} will be divided between the two consumers. If there are more consumers than partitions,
            the extra consumers are idle.
          </p>
        </>
      ) : (
        <p>The group is created when its first member joins.</p>
      ),
  },
  {
    id: "lag",
    title: "Build up and drain lag",
    done: (f) => BigInt(f.lagWas) > 0n && f.groupExists && BigInt(f.groupLag) === 0n,
    instructions: (names) => (
      <>
        Stop the consumer with Ctrl-C, {produceLink(names, "produce more records")}, and check the{" "}
        <Link href={to.group(names.cluster, names.group)}>lag</Link>. Then restart the consumer with the same group. This command also shows
        the lag:
      </>
    ),
    command: (n) => `brolga group describe ${quoted(n.group)}`,
    explanation: (facts) => (
      <>
        <p>
          <Term name="lag">Lag</Term>{" "}
          {facts.groupLag === "-1" ? "is unknown until the group commits offsets." : `is now ${count(facts.groupLag)}.`}
          {BigInt(facts.lagWas) > 0n && ` The recent maximum was ${count(facts.lagWas)}.`}
        </p>
        <p>
          While no consumer is running, the log end offsets advance but the committed offsets do not. The difference is the lag. A consumer
          that rejoins the group reads exactly those records. A new group has no committed offsets and starts at the end of the log, unless
          it is configured to start at the beginning.
        </p>
      </>
    ),
  },
  {
    id: "failover",
    title: "Stop a broker",
    done: (f) => f.brokers > 1 && f.replicationFactor > 1 && f.brokersOffline > 0 && f.underReplicated > 0,
    instructions: (names) =>
      names.lab ? (
        <>
          <AddReplicas {...names} /> Stop a broker on the <Link href={to.cluster(names.cluster, "lab")}>Lab page</Link>, and describe the
          topic:
        </>
      ) : (
        <>
          This step needs three brokers, as in {threeBrokers(names)}. <AddReplicas {...names} /> Stop a broker, for example with{" "}
          <code>docker compose -f docker-compose-multiple-kafka.yml stop kafka3</code> in the directory of that file, and describe the
          topic:
        </>
      ),
    command: (n) => `brolga topic describe ${quoted(n.topic)}`,
    explanation: (facts, names) => {
      if (facts.brokers + facts.brokersOffline < 2) {
        return (
          <p>
            This cluster has {plural(facts.brokers, "broker")}, so there is no other replica to fail over to. Start three with{" "}
            {threeBrokers(names)} to try this step.
          </p>
        );
      }
      if (facts.brokersOffline === 0 || facts.underReplicated === 0 || facts.replicationFactor < 2) {
        return <p>This step completes when a broker is offline and the topic, which needs several replicas, has lost one of them.</p>;
      }

      return (
        <>
          <p>
            {plural(facts.brokers, "broker")} online, {count(facts.brokersOffline)} offline. The topic has{" "}
            {plural(facts.underReplicated, "under-replicated partition")}.
          </p>
          <p>
            The offline broker was removed from the <Term name="isr">ISR</Term>. Where it was the <Term name="leader">leader</Term>, another
            in-sync replica has taken over. Producers with acks=all continue, and no acknowledged record is lost, because the remaining
            brokers have them all. When the broker returns, it catches up, rejoins the ISR and eventually becomes the preferred leader
            again.
          </p>
        </>
      );
    },
  },
];

/** Creating the topic again would reset the progress. */
function AddReplicas({ cluster, topic }: Names) {
  return (
    <>
      If <code>{topic}</code> has one replica, set its replication factor to 3 with Reassign partitions on the{" "}
      <Link href={to.cluster(cluster, "brokers")}>Brokers page</Link>.
    </>
  );
}
