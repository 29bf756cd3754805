import json
import signal

from brolga import Broker

print(json.dumps({"pid": Broker().pid}), flush=True)
signal.pause()
