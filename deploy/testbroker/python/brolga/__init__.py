"""A disposable Kafka-compatible broker for tests.

    with Broker(topics=["orders"]) as broker:
        producer = Producer({"bootstrap.servers": broker.bootstrap_servers})
"""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import tempfile
import threading
from collections.abc import Iterable, Mapping
from typing import Any

__all__ = ["BINARY", "UNLIMITED", "Broker", "BrokerError", "Fault"]

BINARY: str = os.path.join(os.path.dirname(os.path.abspath(__file__)), "bin", "brolga")
"""The path of the brolga executable in this package."""

UNLIMITED: int = -1
"""The count of a fault that applies until it is removed."""

_LOG_BYTES = 64 * 1024
_STOP_SECONDS = 10


class BrokerError(RuntimeError):
    """The broker failed to start, or is no longer running."""


def _topic_spec(name: str, settings: int | Mapping[str, str | int | float | bool]) -> str:
    if not isinstance(settings, Mapping):
        return f"{name}:{settings}"
    return name + "".join(f":{key}={value}" for key, value in settings.items())


class Broker:
    """A running broker with free ports and a temporary directory. It can be used from several threads.

    The constructor returns when the broker is ready. The broker stops and deletes its data at the end of a `with` block, when `stop`
    is called, or when this process ends for any reason.

    Args:
        config: Broker configuration keys, as in server.properties.
        topics: The topics to create: strings such as "orders" or "users:3:1:compact", or a mapping from names to
            numbers of partitions or to settings such as {"partitions": 3, "retention.ms": "7d"}.
        schema_registry: Whether to run a schema registry. A file with schemas always gets one.
        apply: A file for `brolga apply`, whose resources are created.
        nodes: The number of nodes, whose IDs start at 1.
        max_replication_factor: The number of replicas of every topic that asks for more.
        timeout: The number of seconds to wait for the first start.
    """

    bootstrap_servers: str
    schema_registry_url: str | None
    http_proxy_url: str | None
    console_url: str | None
    metrics_url: str | None
    listeners: dict[str, str]
    cluster_id: str
    data_dir: str
    pid: int
    version: str

    def __init__(
        self,
        *,
        config: Mapping[str, str | int | float | bool] | None = None,
        topics: Mapping[str, int | Mapping[str, str | int | float | bool]] | Iterable[str] = (),
        schema_registry: bool = True,
        apply: str | os.PathLike[str] | None = None,
        nodes: int = 1,
        max_replication_factor: int | None = None,
        timeout: float = 120,
    ) -> None:
        if isinstance(topics, str):
            raise TypeError("topics must be a list of names, or a mapping from names to numbers of partitions or to settings")
        if isinstance(topics, Mapping):
            topics = [_topic_spec(name, settings) for name, settings in topics.items()]
        command = [BINARY, "server", "--ephemeral", "--control", f"--nodes={nodes}", *(f"--topic={topic}" for topic in topics)]
        if max_replication_factor is not None:
            command.append(f"--max-replication-factor={max_replication_factor}")
        if not schema_registry:
            command.append("--override=schema.registry.listener=none")
        for key, value in (config or {}).items():
            command.append(f"--override={key}={str(value).lower() if isinstance(value, bool) else value}")
        if apply is not None:
            command.append(f"--apply={os.fspath(apply)}")

        self._lock = threading.RLock()
        self._unanswered = 0
        self._final_log = ""
        self._log = tempfile.TemporaryFile()  # has no name, so it cannot be left behind
        try:
            self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._log)
        except BaseException:
            self._log.close()
            raise
        assert self._process.stdin and self._process.stdout
        self._commands, self._replies = self._process.stdin, self._process.stdout
        _running.add(self)
        try:
            ready = self._await_ready(timeout)
        except BaseException:
            self.stop()
            raise
        self.bootstrap_servers = ready["bootstrapServers"]
        self.schema_registry_url = ready.get("schemaRegistryUrl")
        self.http_proxy_url = ready.get("httpProxyUrl")
        self.console_url = ready.get("consoleUrl")
        self.metrics_url = ready.get("metricsUrl")
        self.listeners = ready["listeners"]
        self.cluster_id = ready["clusterId"]
        self.data_dir = ready["dataDir"]
        self.pid = ready["pid"]
        self.version = ready["version"]

    def inject(
        self,
        api: str,
        *,
        error: str | int | None = None,
        delay_ms: float = 0,
        drop_response: bool = False,
        count: int = 1,
        topic: str | None = None,
        partition: int | None = None,
        client_id: str | None = None,
        group: str | None = None,
    ) -> Fault:
        """Applies a fault to the next `count` requests of an API, such as "Produce", that match all of the given filters.

        `error` is the name or number of a Kafka error to return instead of executing the request. `delay_ms` holds the request first.
        `drop_response` executes it and then closes the connection. Raises ValueError if the fault is invalid or not supported.

        The API "SchemaRegistry" selects the requests to the schema registry, for which `error` is an HTTP status.
        """
        fault = {
            "api": api,
            "error": error,
            "delayMs": delay_ms,
            "dropResponse": drop_response,
            "count": count,
            "topic": topic,
            "partition": partition,
            "clientId": client_id,
            "group": group,
        }
        if count is None:
            raise ValueError("invalid fault: the count must be positive, or UNLIMITED")
        return Fault(self, self._call(op="inject", fault=fault)["id"])

    def clear_faults(self) -> None:
        """Removes all faults."""
        self._call(op="clear")

    def stop_nodes(self, *ids: int) -> None:
        """Shuts down the given nodes, or all nodes. They refuse connections, and keep their ports and their data.

        Raises ValueError if a node is unknown or already stopped.
        """
        self._call(op="stop", nodes=ids)

    def start_nodes(self, *ids: int) -> None:
        """Starts the given nodes, or all nodes, and waits until the cluster is usable. It does not wait while most nodes are stopped."""
        self._call(op="start", nodes=ids)

    def restart_nodes(self, *ids: int) -> None:
        """Stops those of the given nodes, or of all nodes, that are running, and then acts as `start_nodes`."""
        self._call(op="restart", nodes=ids)

    @property
    def log(self) -> str:
        """The most recent warnings and errors of the broker."""
        with self._lock:
            if self._log.closed:
                return self._final_log
            start = max(0, os.fstat(self._log.fileno()).st_size - _LOG_BYTES)
            return os.pread(self._log.fileno(), _LOG_BYTES, start).decode(errors="replace").strip()

    def stop(self) -> None:
        """Stops the broker and deletes its data. Further calls do nothing."""
        self._process.terminate()
        try:
            self._process.wait(_STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
        with self._lock:
            self._final_log = self.log
            for stream in (self._commands, self._replies, self._log):
                with contextlib.suppress(BrokenPipeError):
                    stream.close()
        _running.discard(self)

    def __enter__(self) -> Broker:
        return self

    def __exit__(self, *exception: object) -> None:
        self.stop()

    def _await_ready(self, timeout: float) -> Any:
        lines: list[bytes] = []
        reader = threading.Thread(target=lambda: lines.append(self._replies.readline()), daemon=True)
        reader.start()
        reader.join(timeout)
        if not lines:
            raise BrokerError(f"brolga did not start within {timeout} seconds\n{self.log}".strip())
        if not lines[0]:
            raise self._exit_error()
        return json.loads(lines[0])

    def _exit_error(self) -> BrokerError:
        return BrokerError(f"brolga exited with code {self._process.wait()}\n{self.log}".strip())

    def _call(self, **command: object) -> dict[str, int]:
        line = json.dumps(command).encode() + b"\n"
        with self._lock:
            if self._commands.closed:
                raise BrokerError("the broker has been stopped and its data deleted; for an outage, use stop_nodes instead")
            with contextlib.suppress(BrokenPipeError):  # the read below reports why
                self._commands.write(line)
                self._commands.flush()
            self._unanswered += 1
            while self._unanswered:  # an interrupted call leaves its reply in the pipe
                line = self._replies.readline()
                self._unanswered -= 1
            if not line:
                raise self._exit_error()
        reply: dict[str, Any] = json.loads(line)
        if "error" in reply:
            raise ValueError(reply["error"])
        return reply


# A caller may keep only the address of a broker, which must not stop when the object is collected.
_running: set[Broker] = set()


class Fault:
    """The result of `Broker.inject`. In a `with` statement, the fault is removed at the end of the block."""

    def __init__(self, broker: Broker, fault_id: int) -> None:
        self._broker = broker
        self._id = fault_id

    @property
    def hits(self) -> int:
        """The number of requests that the fault has matched."""
        return self._broker._call(op="status", id=self._id)["hits"]

    @property
    def remaining(self) -> int:
        """The number of requests that the fault will still affect, or UNLIMITED."""
        return self._broker._call(op="status", id=self._id)["remaining"]

    def remove(self) -> None:
        """Ends the fault and releases the requests that it is delaying. Further calls do nothing."""
        with contextlib.suppress(BrokerError):  # the fault has ended with its broker
            self._broker._call(op="remove", id=self._id)

    def __enter__(self) -> Fault:
        return self

    def __exit__(self, *exception: object) -> None:
        self.remove()
