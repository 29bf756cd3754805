"""Produces or consumes with a third-party client of Confluent's REST Proxy until it is killed, and prints each value.

The client's consumer reads the topic whose name is its topic_id followed by -response.
"""

import itertools
import sys
import time

import requests
from kafka_rest import Consumer, Producer

role, url = sys.argv[1:]
producer = Producer(kafka_rest_api_url=url, topic_id="orders-response")
consumer = None
for i in itertools.count():
    try:
        if role == "produce":
            producer.produce([f"python-{i}"], "test")
            print(f"python-{i}", flush=True)
        else:
            consumer = consumer or Consumer(kafka_rest_api_url=url, topic_id="orders", consumer_group="g").create().subscribe()
            for record in consumer.consume_earliest():
                print(record["value"]["payload"], flush=True)
    except requests.RequestException as error:
        print(error, file=sys.stderr, flush=True)
        if error.response is not None and error.response.status_code == 404:
            consumer = None
    time.sleep(0.05)
