"""Consumes records with librdkafka and commits after each one without waiting.

Prints the seconds that a lone commit takes, and the seconds until all asynchronous commits are confirmed.

commits.py BOOTSTRAP TOPIC COMMITS
"""

import os
import sys
import time

from confluent_kafka import Consumer

TIMEOUT = 60


def fail(message):
    print(message, flush=True)
    os._exit(1)  # closing the consumer would wait for its commits


class Committer:
    def __init__(self, bootstrap, topic):
        self.confirmed, self.deadline = 0, time.monotonic() + TIMEOUT
        # A long fetch on a partition without records would delay those of the others, and dominate a short run.
        self.consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": f"commits-{time.time_ns()}", "log_level": 0,
                                  "auto.offset.reset": "earliest", "enable.auto.commit": False, "on_commit": self.on_commit,
                                  "fetch.wait.max.ms": 10})
        self.consumer.subscribe([topic], on_lost=lambda *_: fail("the consumer lost its assignment"))

    def on_commit(self, error, _):
        if error:
            fail(f"a commit failed: {error}")
        self.confirmed += 1

    def poll(self):
        if time.monotonic() > self.deadline:
            fail(f"only {self.confirmed} commits were confirmed in {TIMEOUT} seconds")
        message = self.consumer.poll(0.001)
        if message is not None and message.error():
            fail(f"a fetch failed: {message.error()}")
        return message

    def next_record(self):
        while (message := self.poll()) is None:
            pass
        return message

    def await_confirmed(self, count):
        while self.confirmed < count:
            self.poll()

    def time_lone_commit(self, message):
        begin = time.monotonic()
        self.consumer.commit(message, asynchronous=False)
        return time.monotonic() - begin

    def time_commits(self, count):
        begin, earlier = time.monotonic(), self.confirmed
        for _ in range(count):
            self.consumer.commit(self.next_record(), asynchronous=True)
        self.await_confirmed(earlier + count)
        return time.monotonic() - begin


if __name__ == "__main__":
    committer = Committer(sys.argv[1], sys.argv[2])
    first = committer.next_record()
    lone = min(committer.time_lone_commit(first) for _ in range(3))
    print(lone, committer.time_commits(int(sys.argv[3])))
    committer.consumer.close()
